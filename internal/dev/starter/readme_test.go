//go:build starter

package starter

import (
	"bufio"
	"encoding/json"
	"net/http"
	"net/http/httptest"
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

	"github.com/solotick/solotick/internal/shell"
)

// readmeCommands returns the lines of the README block that follows <!-- commands: NAME -->.
func readmeCommands(t *testing.T, name string) []string {
	t.Helper()
	text, err := os.ReadFile("../../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	_, block, found := strings.Cut(string(text), "<!-- commands: "+name+" -->\n```sh\n")
	block, _, ends := strings.Cut(block, "\n```\n")
	if !found || !ends {
		t.Fatalf("the README has no command block %q", name)
	}
	return strings.Split(block, "\n")
}

// user is a shell session with a private GOBIN and dummy AWS credentials.
type user struct {
	*testing.T
	dir string
	env []string
}

func newUser(t *testing.T, env []string) *user {
	t.Helper()
	bin := t.TempDir()
	u := &user{T: t, dir: t.TempDir()}
	others := regexp.MustCompile(`^(AWS_|DYNAMODB_|GIT_CONFIG_|MAKE|MFLAGS|ARGS=)`) // set by the emulator and by make
	u.env = slices.DeleteFunc(os.Environ(), others.MatchString)
	u.env = append(u.env, "GOBIN="+bin, "PATH="+bin+":"+os.Getenv("PATH"), "GOFLAGS=-modcacherw", "CDK_DISABLE_CLI_TELEMETRY=true")
	u.env = append(u.env, "AWS_ACCESS_KEY_ID=local", "AWS_SECRET_ACCESS_KEY=local", "AWS_EC2_METADATA_DISABLED=true", "CDK_NOTICES=false", "CDK_DISABLE_VERSION_CHECK=1")
	u.env = append(u.env, env...)
	return u
}

// sh runs a shell line and returns its output. A change of directory persists.
func (u *user) sh(line string) string {
	u.Helper()
	began := time.Now()
	where := filepath.Join(u.TempDir(), "where")
	out := output(u.T, u.dir, append(u.env, "WHERE="+where), "bash", "-c", "set -e\n"+line+"\npwd >$WHERE")
	at, err := os.ReadFile(where)
	if err != nil {
		u.Fatal(err)
	}
	u.dir = strings.TrimSpace(string(at))
	u.Logf("$ %s  (%.1fs)\n%s", line, time.Since(began).Seconds(), out)
	return out
}

// runUp runs `solotick up` until a tick completes.
func (u *user) runUp() {
	u.Helper()
	up := exec.CommandContext(u.Context(), "bash", "-c", "exec solotick up")
	up.Dir, up.Env, up.Stderr = u.dir, u.env, os.Stderr
	out, err := up.StdoutPipe()
	if err != nil {
		u.Fatal(err)
	}
	up.Cancel = func() error { return up.Process.Signal(os.Interrupt) } // lets up stop its functions
	if err := up.Start(); err != nil {
		u.Fatal(err)
	}
	ended := sync.OnceValue(up.Wait)
	u.Cleanup(func() { _ = ended() }) // in case the test fails early
	lines := bufio.NewScanner(out)
	page := ""
	for page == "" && lines.Scan() {
		if url, ready := strings.CutPrefix(lines.Text(), "ready: "); ready {
			page = url
		}
	}
	if page == "" {
		u.Fatalf("solotick up exited before it was ready: %v", ended())
	}
	drained := make(chan struct{})
	go func() {
		defer close(drained)
		for lines.Scan() {
		}
	}()
	here := user{T: u.T, dir: u.dir, env: append(slices.Clip(u.env), "AWS_ENDPOINT_URL="+page, "AWS_EC2_METADATA_DISABLED=true", "SOLOTICK_STACK=local")}
	here.checkStatus()
	if err := up.Process.Signal(os.Interrupt); err != nil {
		u.Fatal(err)
	}
	<-drained
	if err := ended(); err != nil {
		u.Errorf("solotick up ended with %v", err)
	}
}

// checkStatus waits for a completed run in the history, and then checks status and why.
func (u *user) checkStatus() {
	u.Helper()
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(200 * time.Millisecond) {
		if out := output(u.T, u.dir, u.env, "bash", "-c", "solotick history letters"); strings.Contains(out, "completed") {
			break
		} else if time.Now().After(deadline) {
			u.Fatalf("no completed run in the history after a minute:\n%s", out)
		}
	}
	for command, want := range map[string]string{"status": "previous run  completed", "why letters": "was completed"} {
		if out := u.sh("solotick " + command); !strings.Contains(out, want) {
			u.Errorf("output of solotick %s does not contain %q", command, want)
		}
	}
}

// subtest runs f in the same directory and environment. Use -skip to omit a slow subtest.
func (u *user) subtest(name string, f func(*user)) {
	u.Run(name, func(t *testing.T) { f(&user{T: t, dir: u.dir, env: slices.Clip(u.env)}) })
}

// runReadme runs a block of README commands and checks their output.
func (u *user) runReadme(block string) {
	u.Helper()
	for _, line := range readmeCommands(u.T, block) {
		command, _, _ := strings.Cut(line, " #")
		switch command = strings.TrimSpace(command); command {
		case "make demo":
			u.subtest(command, func(u *user) {
				if out := u.sh(line); !strings.HasSuffix(out, "\nverdict: ok\n") || strings.Count(out, "\n") > 35 {
					u.Error("want one screen that ends with verdict: ok")
				}
			})
		case "make test":
			u.subtest(command, func(u *user) {
				u.env = append(u.env, "ARGS=-v") // CI looks for skipped tests in the log
				u.sh(line)
			})
		case "go test ./...":
			if out := u.sh(command + " -v"); !strings.Contains(out, "the process dies after it, the tick is delivered again") {
				u.Error("the test does not crash the job")
			}
		case "solotick up":
			u.runUp()
		default:
			u.sh(line)
		}
	}
}

// The README's commands work in a fresh clone, although the module cannot be downloaded.
func TestQuickStart(t *testing.T) {
	origin, _ := published(t)
	u := newUser(t, nil)
	u.sh(shell.Line("git", "clone", "--quiet", origin) + " && cd solotick")
	clone := u.dir
	for _, block := range []string{"quick start", "install", "new project"} {
		u.runReadme(block)
	}
	u.subtest("make synth", func(u *user) {
		noAccount := httptest.NewServer(http.NotFoundHandler()) // the CDK looks up the default account
		defer noAccount.Close()
		u.env = append(u.env, "AWS_ENDPOINT_URL="+noAccount.URL, "AWS_REGION=us-east-1")
		u.sh("make synth ARGS='--quiet --no-notices'")
		u.checkTemplate()
	})
	if changed := output(t, clone, nil, "git", "status", "--porcelain"); changed != "" {
		t.Errorf("the commands modified the clone:\n%s", changed)
	}
}

// A published release can be installed without a clone, and its new project deploys.
func TestPublishedRelease(t *testing.T) {
	clone, tree := published(t)
	release := "v0.99.0-tree" + tree // shared by both cases, so that Go compiles it once
	for _, from := range []struct {
		name string
		env  func(t *testing.T, clone, release string) []string
	}{
		{"from the repository", fromGit},
		{"from a module proxy", fromProxy},
	} {
		t.Run(from.name, func(t *testing.T) {
			t.Cleanup(cacheCleanup(t, release))
			u := newUser(t, from.env(t, clone, release))
			u.sh("go install github.com/solotick/solotick/cmd/solotick@latest")
			u.runReadme("new project")
			if got := u.sh("solotick version"); !strings.Contains(got, release) {
				t.Errorf("want %s", release)
			}
			if from.name == "from the repository" {
				return // deployment is the same in both cases
			}
			u.deploy()
		})
	}
}

// deploy runs the README's deployment commands against the AWS emulator.
func (u *user) deploy() {
	u.Helper()
	for _, v := range os.Environ() {
		if strings.HasPrefix(v, "AWS_") {
			u.env = append(u.env, v)
		}
	}
	// Build for the host's architecture, because the AWS emulator runs functions locally.
	// Disable the CDK's approval prompts, which the test cannot answer.
	u.env = append(u.env, "MAKEFLAGS=ARCH="+runtime.GOARCH, "CDK_REQUIRE_APPROVAL=never", "SOLOTICK_STACK=letters")
	u.runReadme("deploy")
	u.checkTemplate()
	u.sh("solotick run letters --tick now --yes")
	u.checkStatus()
	if out := u.sh("solotick check"); !strings.Contains(out, "held") { // a failed check sets the exit code
		u.Error("no check passed")
	}
}

func (u *user) checkTemplate() {
	u.Helper()
	text, err := os.ReadFile(filepath.Join(u.dir, "infra", "cdk.out", "letters.template.json"))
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
		"AWS::Lambda::Function": 2, "AWS::Scheduler::Schedule": 2, "AWS::CloudWatch::Alarm": 2, "AWS::SQS::Queue": 3, "AWS::DynamoDB::GlobalTable": 1, "AWS::SSM::Parameter": 1,
	} {
		if count[kind] != want {
			u.Errorf("the template has %d of %s, want %d", count[kind], kind, want)
		}
	}
}
