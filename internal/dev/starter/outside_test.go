//go:build starter

package starter

import (
	"bufio"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// typed are the lines of the first block of commands in a section of the README.
func typed(t *testing.T, section string) []string {
	t.Helper()
	text, err := os.ReadFile("../../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	_, rest, found := strings.Cut(string(text), "\n## "+section+"\n")
	_, block, has := strings.Cut(rest, "\n```\n")
	block, _, ends := strings.Cut(block, "\n```\n")
	if !found || !has || !ends {
		t.Fatalf("the README has no commands in the section %q", section)
	}
	return strings.Split(block, "\n")
}

// user is somebody at a shell who knows the README and has no clone.
type user struct {
	*testing.T
	folder string
	env    []string
}

func newUser(t *testing.T, env []string) *user {
	t.Helper()
	bin := t.TempDir()
	u := &user{T: t, folder: t.TempDir()}
	others := regexp.MustCompile(`^(AWS_|DYNAMODB_|MAKE|MFLAGS|ARGS=)`) // the emulator's, and those of `make test-starter`
	u.env = slices.DeleteFunc(os.Environ(), others.MatchString)
	u.env = append(u.env, "GOBIN="+bin, "PATH="+bin+":"+os.Getenv("PATH"), "GOFLAGS=-modcacherw", "CDK_DISABLE_CLI_TELEMETRY=true")
	u.env = append(u.env, env...)
	return u
}

// types a line, and goes on in the folder to which it leads.
func (u *user) types(line string) string {
	u.Helper()
	began := time.Now()
	where := filepath.Join(u.TempDir(), "where")
	said := output(u.T, u.folder, append(u.env, "WHERE="+where), "bash", "-c", "set -e\n"+line+"\npwd >$WHERE")
	at, err := os.ReadFile(where)
	if err != nil {
		u.Fatal(err)
	}
	u.folder = strings.TrimSpace(string(at))
	u.Logf("$ %s  (%.1fs)\n%s", line, time.Since(began).Seconds(), said)
	return said
}

// watches `solotick up` until a tick is completed, which the operator's commands tell.
func (u *user) watches() {
	u.Helper()
	up := exec.CommandContext(u.Context(), "bash", "-c", "exec solotick up")
	up.Dir, up.Env, up.Stderr = u.folder, u.env, os.Stderr
	said, err := up.StdoutPipe()
	if err != nil {
		u.Fatal(err)
	}
	up.Cancel = func() error { return up.Process.Signal(os.Interrupt) } // it ends the functions then
	if err := up.Start(); err != nil {
		u.Fatal(err)
	}
	ended := sync.OnceValue(up.Wait)
	u.Cleanup(func() { _ = ended() }) // after a fault
	lines := bufio.NewScanner(said)
	page := ""
	for page == "" && lines.Scan() {
		page, _ = strings.CutPrefix(lines.Text(), "ready: ")
	}
	drained := make(chan struct{})
	go func() {
		defer close(drained)
		for lines.Scan() {
		}
	}()
	here := user{T: u.T, folder: u.folder, env: append(slices.Clip(u.env), "AWS_ENDPOINT_URL="+page, "AWS_EC2_METADATA_DISABLED=true", "SOLOTICK_STACK=local")}
	here.asks()
	if err := up.Process.Signal(os.Interrupt); err != nil {
		u.Fatal(err)
	}
	<-drained
	if err := ended(); err != nil {
		u.Errorf("solotick up ended with %v", err)
	}
}

// asks the operator's questions, as soon as the history has a completed run.
func (u *user) asks() {
	u.Helper()
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(200 * time.Millisecond) {
		if said := output(u.T, u.folder, u.env, "bash", "-c", "solotick history letters"); strings.Contains(said, "completed") {
			break
		} else if time.Now().After(deadline) {
			u.Fatalf("the history says after a minute:\n%s", said)
		}
	}
	for command, says := range map[string]string{"status": "run before            completed", "why letters": "It did run"} {
		if said := u.types("solotick " + command); !strings.Contains(said, says) {
			u.Errorf("solotick %s does not say %q", command, says)
		}
	}
}

// The README's way from nothing to a deployed job, typed as it stands there by somebody who
// has Go, Node and an account, and gets solotick as everybody does.
func TestTheWayOfTheReadme(t *testing.T) {
	clone, tree := published(t)
	release := "v0.99.0-tree" + tree // one for both, so that Go compiles it once
	for _, from := range []struct {
		name string
		env  func(t *testing.T, clone, release string) []string
	}{
		{"from the repository", fromGit},
		{"from a module proxy", fromProxy},
	} {
		t.Run(from.name, func(t *testing.T) {
			t.Cleanup(forgetting(t, release))
			u := newUser(t, from.env(t, clone, release))
			for _, line := range typed(t, "Write a job") {
				switch {
				case strings.HasPrefix(line, "solotick up"):
					u.watches()
				case strings.HasPrefix(line, "go test"):
					command, _, _ := strings.Cut(line, " #")
					if said := u.types(command + " -v"); !strings.Contains(said, "the process dies after it, the tick is delivered again") {
						t.Error("the test does not crash the job")
					}
				default:
					u.types(line)
				}
			}
			if got := u.types("solotick version"); !strings.Contains(got, release) {
				t.Errorf("expected %s", release)
			}
			if from.name == "from the repository" {
				return // the way goes on in the same way
			}
			u.deploys()
		})
	}
}

// deploys to the emulator, whose variables the test has.
func (u *user) deploys() {
	u.Helper()
	for _, v := range os.Environ() {
		if strings.HasPrefix(v, "AWS_") {
			u.env = append(u.env, v)
		}
	}
	// Its functions run on this machine, and nobody is there to approve of the roles.
	u.env = append(u.env, "MAKEFLAGS=ARCH="+runtime.GOARCH, "CDK_REQUIRE_APPROVAL=never", "SOLOTICK_STACK=letters")
	for _, line := range typed(u.T, "Deploy it") {
		u.types(line)
	}
	text, err := os.ReadFile(filepath.Join(u.folder, "infra", "cdk.out", "letters.template.json"))
	if err != nil {
		u.Fatal(err)
	}
	var template struct {
		Resources map[string]struct{ Type string }
	}
	if err := json.Unmarshal(text, &template); err != nil {
		u.Fatal(err)
	}
	count := map[string]int{}
	for _, r := range template.Resources {
		count[r.Type]++
	}
	for kind, want := range map[string]int{
		"AWS::Lambda::Function": 2, "AWS::Scheduler::Schedule": 2, "AWS::CloudWatch::Alarm": 8, "AWS::SQS::Queue": 3, "AWS::DynamoDB::GlobalTable": 1, "AWS::SSM::Parameter": 1,
	} {
		if count[kind] != want {
			u.Errorf("the template has %d of %s, expected %d", count[kind], kind, want)
		}
	}
	u.types("solotick run letters --yes")
	u.asks()
	if said := u.types("solotick check"); !strings.Contains(said, "held") { // its exit code tells what is broken
		u.Error("the check has held nothing")
	}
}
