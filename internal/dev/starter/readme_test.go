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

	"github.com/solotick/solotick/internal/repo/readme"
	"github.com/solotick/solotick/internal/shell"
)

const (
	frontPage = "../../../README.md"
	tutorial  = "../../../docs/getting-started.md"
)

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
	others := regexp.MustCompile(`^(AWS_|DYNAMODB_|SOLOTICK_|GIT_CONFIG_|MAKE|MFLAGS|ARGS=)`) // set by the emulator, the developer and make
	u.env = slices.DeleteFunc(os.Environ(), others.MatchString)
	u.env = append(u.env, "GOBIN="+bin, "PATH="+bin+":"+os.Getenv("PATH"), "GOFLAGS=-modcacherw", "CDK_DISABLE_CLI_TELEMETRY=true")
	u.env = append(u.env, "AWS_ACCESS_KEY_ID=local", "AWS_SECRET_ACCESS_KEY=local", "AWS_EC2_METADATA_DISABLED=true", "CDK_NOTICES=false", "CDK_DISABLE_VERSION_CHECK=1")
	u.env = append(u.env, env...)
	return u
}

// sh runs a shell line and returns its output. A change of directory persists. The umask is as
// strict as on a hardened machine.
func (u *user) sh(line string) string {
	u.Helper()
	began := time.Now()
	where := filepath.Join(u.TempDir(), "where")
	out := output(u.T, u.dir, append(u.env, "WHERE="+where), "bash", "-c", "set -e\numask 077\n"+line+"\npwd >$WHERE")
	at, err := os.ReadFile(where)
	if err != nil {
		u.Fatal(err)
	}
	u.dir = strings.TrimSpace(string(at))
	u.Logf("$ %s  (%.1fs)\n%s", line, time.Since(began).Seconds(), out)
	return out
}

// behindProxy returns the same session with an HTTP proxy that refuses connections. Go still
// downloads modules, because it uses HTTPS.
func (u *user) behindProxy() *user {
	proxy := httptest.NewServer(http.NotFoundHandler())
	proxy.Close()

	env := append(slices.Clip(u.env), "HTTP_PROXY="+proxy.URL, "http_proxy="+proxy.URL, "NO_PROXY=", "no_proxy=")
	return &user{T: u.T, dir: u.dir, env: env}
}

// saveHandler saves the tutorial's slow handler.
func (u *user) saveHandler() {
	u.Helper()
	const path = "functions/letters/main.go"
	if err := os.WriteFile(filepath.Join(u.dir, path), []byte(readme.Block(u, tutorial, "file: "+path)+"\n"), 0o600); err != nil {
		u.Fatal(err)
	}
}

// runUp runs a `solotick up` command, kills the first run, and operates the job after it has
// recovered.
func (u *user) runUp(command string) {
	u.Helper()
	up := exec.CommandContext(u.Context(), "bash", "-c", "exec "+command)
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
	await := func(prefix string) string {
		for lines.Scan() {
			if rest, found := strings.CutPrefix(lines.Text(), prefix); found {
				return rest
			}
		}
		u.Fatalf("solotick up exited before it printed %q: %v", prefix, ended())
		return ""
	}
	page, logs := await("ready: "), await("note: Job logs are in ")
	drained := make(chan struct{})
	go func() {
		defer close(drained)
		for lines.Scan() {
		}
	}()
	here := user{T: u.T, dir: u.dir, env: append(slices.Clip(u.env), "AWS_ENDPOINT_URL="+page, "SOLOTICK_STACK=local")}
	killed := u.awaitRuns(logs, 1)[0]
	u.sh("kill -9 " + killed[2]) // as the web UI's Kill button does
	if next := u.awaitRuns(logs, 2)[1]; next[1] != killed[1] {
		u.Errorf("the next run has the tick %s, want %s", next[1], killed[1])
	}
	here.checkStatus()
	u.sh(strings.ReplaceAll(readme.Block(u, tutorial, "commands: operate"), "ADDRESS", page))
	if err := up.Process.Signal(os.Interrupt); err != nil {
		u.Fatal(err)
	}
	<-drained
	if err := ended(); err != nil {
		u.Errorf("solotick up ended with %v", err)
	}
}

// working matches the tick and the PID in a log line of the tutorial's handler.
var working = regexp.MustCompile(`working.*tick\W+([^\s"]+).*pid\W+(\d+)`)

// awaitRuns waits until the handler has started n times, and returns the matches of working.
func (u *user) awaitRuns(logs string, n int) [][]string {
	u.Helper()
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(100 * time.Millisecond) {
		text, err := os.ReadFile(filepath.Join(logs, "letters.log"))
		if runs := working.FindAllStringSubmatch(string(text), -1); len(runs) >= n {
			return runs
		} else if time.Now().After(deadline) {
			u.Fatalf("the handler did not start %d times: %v\n%s", n, err, text)
		}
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

// follow runs a page's block of commands and checks their output.
func (u *user) follow(page, block string) {
	u.Helper()
	for _, command := range readme.Commands(u, page, block) {
		switch command {
		case "make demo":
			u.subtest(command, func(u *user) {
				if out := u.sh(command); !strings.HasSuffix(out, "\nverdict: ok\n") || strings.Count(out, "\n") > 35 {
					u.Error("want one screen that ends with verdict: ok")
				}
			})
		case "make test":
			u.subtest(command, func(u *user) { u.sh(command) })
		case "go test ./...":
			if out := u.sh(command + " -v"); !strings.Contains(out, "the process dies after it, the tick is delivered again") {
				u.Error("the test does not crash the job")
			}
		case "solotick --stack letters check":
			if out := u.sh(command); !strings.Contains(out, "held") { // a failed check sets the exit code
				u.Error("no check passed")
			}
		default:
			u.sh(command)
		}
	}
}

// The README's commands work in a fresh clone, although the module cannot be downloaded. The user's
// settings differ from CI's, but only in ways that keep Go's build cache valid. GOTOOLCHAIN is inherited.
func TestQuickStart(t *testing.T) {
	origin, _ := published(t)
	u := newUser(t, []string{"TZ=Asia/Kolkata"})
	u.sh(shell.Line("git", "clone", "--quiet", "--config", "core.autocrlf=true", origin) + " && cd solotick")
	clone := u.dir
	if offset := u.sh("date +%z"); offset != "+0530\n" {
		t.Fatalf("got the UTC offset %q, want +0530: install tzdata", offset)
	}

	u.behindProxy().follow(frontPage, "quick start")
	u.follow(frontPage, "install")
	u.follow(tutorial, "create")
	u.subtest("daily recipe", (*user).followDailyRecipe)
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

// A published release can be installed without a clone, and its new project survives a kill and
// deploys.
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
			u.follow(tutorial, "create")
			if got := u.sh("solotick version"); !strings.Contains(got, release) {
				t.Errorf("want %s", release)
			}
			if from.name == "from the repository" {
				return // the rest is the same in both cases
			}
			u.saveHandler()
			u.runUp(readme.Block(t, tutorial, "commands: up"))
			u.deploy()
		})
	}
}

// deploy runs the tutorial's deployment commands against the AWS emulator.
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
	u.follow(tutorial, "deploy")
	u.checkTemplate()
	u.checkStatus()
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
