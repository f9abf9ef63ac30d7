//go:build runtimes

package runtimes

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/clients"
	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/repo/wrappertest"
	"github.com/solotick/solotick/lockkit/singleton"
)

// exampleFile returns a file of an example. Its paths under /opt point to a copy of the layer.
func exampleFile(t *testing.T, name string) string {
	t.Helper()
	opt := newSAMProject(t, clients.Layer()).dir
	if err := os.Symlink(built.wrapper, filepath.Join(opt, "solotick")); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile("../../examples/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return strings.ReplaceAll(string(text), "/opt/", opt+"/")
}

// checkOncePerTick starts an example's function and delivers a tick twice. The first response
// must match a regular expression.
func checkOncePerTick(t *testing.T, example string, config lambda.Function, response string) {
	t.Helper()
	const event = `{"version": "0", "id": "a", "detail-type": "Scheduled Event", "source": "aws.events", "account": "000000000000", "region": "us-east-1",
		"time": "2025-01-01T02:00:00Z", "resources": ["arn:aws:events:us-east-1:000000000000:rule/nightly"], "detail": {}}`
	root, err := filepath.Abs("../../examples/" + example)
	if err != nil {
		t.Fatal(err)
	}
	config.Root, config.Timeout = root, time.Minute
	config.Env["PATH"] = filepath.Dir(os.Getenv("PYTHON")) + ":/usr/bin:/bin"
	config.Env["AWS_LAMBDA_EXEC_WRAPPER"], config.Env["TMPDIR"] = "/opt/solotick", t.TempDir()
	f := wrappertest.NewSandboxed(t, config)
	if got := string(f.Invoke(event).Payload); !regexp.MustCompile(response).MatchString(got) {
		t.Fatalf("response = %s, want %s\n%s", got, response, f.Printed())
	}
	f.MustSucceed(event, singleton.Duplicate)
}

func TestImageEntryPointRunsOncePerTick(t *testing.T) {
	t.Parallel()
	var command []string
	env := map[string]string{}
	for line := range strings.Lines(exampleFile(t, "image/Dockerfile")) {
		switch instruction, value, _ := strings.Cut(strings.TrimSpace(line), " "); instruction {
		case "ENV":
			name, value, _ := strings.Cut(value, "=")
			env[name] = value
		case "ENTRYPOINT", "CMD":
			var words []string
			if err := json.Unmarshal([]byte(value), &words); err != nil {
				t.Fatal(err)
			}
			command = append(command, words...)
		}
	}
	checkOncePerTick(t, "image", lambda.Function{Bootstrap: command[0], Args: command[1:], Env: env}, `"report for 2025-01-01T02:00:00Z with token \d+"`)
}

func TestOSOnlyBootstrapRunsOncePerTick(t *testing.T) {
	t.Parallel()
	script := exampleFile(t, "os-only/function/bootstrap")
	checkOncePerTick(t, "os-only/function", lambda.Function{Bootstrap: "/bin/sh", Args: []string{"-c", script}, Env: map[string]string{}}, `"reported"`)
}

func TestOSOnlyExampleRunsLocally(t *testing.T) {
	t.Parallel()
	_, command, _ := strings.Cut(exampleFile(t, "os-only/template.yaml"), "#   ")
	command, _, _ = strings.Cut(command, "\n")
	p := newSAMProject(t, nil)
	p.dir, p.env = "../../examples/os-only", append(p.env, "TMPDIR="+p.dir)
	if got, log := p.shell(command, true); got != `"reported"` || !strings.Contains(log, "completed") {
		t.Errorf("response = %s\n%s", got, log)
	}
}
