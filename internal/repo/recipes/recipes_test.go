//go:build unix

package recipes

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

const root = "../../.."

// stub logs its command line, and fails if that line contains $FAIL. As `go install`, it first
// copies itself to $GOBIN, so a failure leaves a file behind, as a killed installation can.
const stub = `#!/bin/sh
line="${0##*/} $*"
case $line in 'go env '* | 'node -p '*) exit 0 ;; esac
echo "${AWS_PROFILE:+as $AWS_PROFILE: }${DYNAMODB_IMPLEMENTATION:+$DYNAMODB_IMPLEMENTATION at $DYNAMODB_ENDPOINT: }$line" >>"$CALLS"
case $line in 'go install '*@*) package=${2%@*}; mkdir -p "$GOBIN" && cp "$0" "$GOBIN/${package##*/}" ;; esac
case $line in *"${FAIL:-no failure}"*) exit 1 ;; *' -version') echo 'DB updated: today' ;; esac
# Like go test, require the directory of -outputdir to exist.
while [ $# -gt 1 ]; do
	if [ "$1" = -outputdir ] && [ ! -d "$2" ]; then exit 1; fi
	shift
done
`

func read(t *testing.T, path ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// freshClone returns a directory with the Makefile and no build output. Its bin directory has the
// only programs that a recipe can run.
func freshClone(t *testing.T) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "my clone")
	for _, file := range [][2]string{
		{"Makefile", read(t, root, "Makefile")},
		{".ci/checks.mk", read(t, root, ".ci/checks.mk")},
		{"infra/go.mod", ""},
		{"integration/go.mod", ""},
		{"package.json", ""},
		{"package-lock.json", ""},
		{"node_modules/.bin/cdk", stub},
		{"bin/git", stub},
		{"bin/go", stub},
		{"bin/gofmt", stub},
		{"bin/make", stub},
		{"bin/node", stub},
		{"bin/docker", stub},
	} {
		path := filepath.Join(dir, file[0])
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(file[1]), 0o755)); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"cp", "date", "getconf", "grep", "mkdir", "mv", "rmdir", "sed"} {
		path, err := exec.LookPath(name)
		if err := errors.Join(err, os.Symlink(path, filepath.Join(dir, "bin", name))); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// runMake runs make in dir, and returns the command lines that the stubs received.
func runMake(t *testing.T, dir, fail, args string) (calls []string, output string, err error) {
	t.Helper()
	log := filepath.Join(dir, "calls")
	if err := os.WriteFile(log, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "make", append([]string{"--old-file=node_modules"}, strings.Fields(args)...)...)
	cmd.Dir, cmd.Env = dir, []string{"PATH=" + filepath.Join(dir, "bin"), "CALLS=" + log, "FAIL=" + fail}
	out, err := cmd.CombinedOutput()
	return slices.Collect(strings.Lines(read(t, log))), string(out), err
}

func TestRecipesCallTheirPrograms(t *testing.T) {
	const (
		up      = "^docker compose up --detach --wait dynamodb\n"
		tests   = "^dynamodb-local at http://127.0.0.1:8000: go -C integration test -tags integration "
		down    = "^docker compose down\n"
		install = "^go install "
	)
	for name, c := range map[string]struct {
		args, fail string
		calls      []string // regular expressions
		fails      bool
	}{
		"DynamoDB Local":                   {args: "integration-dynamodb-local", calls: []string{up, tests, down}},
		"DynamoDB Local with failed tests": {args: "integration-dynamodb-local", fail: "integration test", calls: []string{up, tests, down}, fails: true},
		"DynamoDB Local does not start":    {args: "integration-dynamodb-local", fail: "compose up", calls: []string{up, down}, fails: true},
		"diff":                             {args: "diff STAGE=prod", calls: []string{"^cdk diff -c stage=prod\n"}},
		"deploy":                           {args: "deploy ARCH=amd64 ARGS=--force", calls: []string{"^cdk deploy -c stage=dev -c architecture=x86_64 --force\n"}},
		"deploy keeps the AWS profile":     {args: "deploy AWS_PROFILE=dev", calls: []string{"^as dev: cdk deploy "}},
		"tests drop the AWS profile":       {args: "test soak AWS_PROFILE=dev", calls: []string{"^go test ", "^go -C integration list ", "^go -C integration test ", "^go .*TestSoak"}},
		"failed deployment":                {args: "deploy", fail: "cdk", calls: []string{"^cdk deploy "}, fails: true},
		"destroy":                          {args: "destroy", calls: []string{"^cdk destroy -c stage=dev\n"}},
		"destroy another stage":            {args: "destroy STAGE=prod", fails: true},
		"verification without an account":  {args: "verify-aws", fails: true},
		"verification with an invalid ID":  {args: "verify-aws ACCOUNT=1234", fails: true},
		"vulnerabilities":                  {args: "vulnerabilities VULNDB=file:///db", calls: []string{install, " -version\n", `^govulncheck -db file:///db \./\.\.\.`, " -C infra "}},
		"no vulnerability database":        {args: "vulnerabilities", fail: "-version", calls: []string{install, " -version\n"}, fails: true},
	} {
		t.Run(name, func(t *testing.T) {
			calls, output, err := runMake(t, freshClone(t), c.fail, c.args)
			matches := func(call, want string) bool { return regexp.MustCompile(want).MatchString(call) }
			if (err != nil) != c.fails || !slices.EqualFunc(calls, c.calls, matches) {
				t.Errorf("make %s: got error %v and calls %q, want failure %t and %q\n%s", c.args, err, calls, c.fails, c.calls, output)
			}
		})
	}
}

// A Go command that names a version contacts the module proxy, even if the module is cached.
// Only a failed installation is repeated.
func TestGoToolsAreInstalledOnce(t *testing.T) {
	for _, target := range []string{"lint", "vulnerabilities", "test-debugger"} {
		t.Run(target, func(t *testing.T) {
			dir := freshClone(t)
			if _, output, err := runMake(t, dir, "go install", target); err == nil {
				t.Errorf("make passed although the installation failed:\n%s", output)
			}

			for _, want := range []int{1, 0} {
				calls, output, err := runMake(t, dir, "", target)
				if err != nil {
					t.Fatalf("%v\n%s", err, output)
				}
				if got := strings.Count(strings.Join(calls, ""), "@v"); got != want {
					t.Errorf("got %d downloads, want %d: %q", got, want, calls)
				}
			}
		})
	}
}

func TestDynamoDBLocalReportsMissingDocker(t *testing.T) {
	dir := freshClone(t)
	if err := os.Remove(filepath.Join(dir, "bin", "docker")); err != nil {
		t.Fatal(err)
	}
	if calls, output, err := runMake(t, dir, "", "integration-dynamodb-local"); err == nil || len(calls) > 0 || !strings.Contains(output, "install Docker") {
		t.Errorf("got error %v, calls %q and output:\n%s", err, calls, output)
	}
}

func TestWorkflowsRunExistingTargets(t *testing.T) {
	files, err := filepath.Glob(root + "/.github/workflows/*.yml")
	if err != nil {
		t.Fatal(err)
	}

	makefile := read(t, root, "Makefile") + read(t, root, ".ci/checks.mk")
	withDocker := false
	for _, file := range files {
		var workflow struct {
			Jobs map[string]struct {
				Container any
				Steps     []struct{ Run string }
			}
		}
		if err := yaml.Unmarshal([]byte(read(t, file)), &workflow); err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		for name, job := range workflow.Jobs {
			for _, step := range job.Steps {
				target, isMake := strings.CutPrefix(step.Run, "make ")
				if isMake && !strings.Contains(makefile, "\n"+target+":") {
					t.Errorf("job %s of %s runs the unknown target %s", name, file, target)
				}
				withDocker = withDocker || target == "integration-dynamodb-local" && job.Container == nil
			}
		}
	}
	if !withDocker {
		t.Error("no workflow runs DynamoDB Local outside a container, where Docker is available")
	}
}
