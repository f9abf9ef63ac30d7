//go:build runtimes

package runtimes

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// samProject is a directory with a template, in which a user types commands.
type samProject struct {
	t   *testing.T
	dir string
	env []string
}

func newSAMProject(t *testing.T, files map[string]string) samProject {
	t.Helper()
	p := samProject{t: t, dir: t.TempDir()}
	path := []string{filepath.Dir(built.command), filepath.Dir(os.Getenv("PYTHON")), filepath.Dir(os.Getenv("NODE")), "/usr/bin", "/bin"}
	p.env = []string{"PATH=" + strings.Join(path, ":"), "HOME=" + t.TempDir(), "AWS_EC2_METADATA_DISABLED=true"}
	for name, text := range files {
		name = filepath.Join(p.dir, name)
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return p
}

// shell runs a command line in the project's directory. It expects exit code 0 if succeeds is true,
// and a failure otherwise.
func (p samProject) shell(line string, succeeds bool) (stdout, stderr string) {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.t.Context(), 5*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "/bin/sh", "-c", "exec "+line)
	var log strings.Builder
	cmd.Dir, cmd.Env, cmd.Stderr = p.dir, p.env, &log
	cmd.Cancel, cmd.WaitDelay = func() error { return cmd.Process.Signal(os.Interrupt) }, 15*time.Second
	out, err := cmd.Output()
	if (err == nil) != succeeds {
		p.t.Fatalf("%s: error %v\n%s%s", line, err, out, &log)
	}
	return strings.TrimSpace(string(out)), log.String()
}

// samFunction returns a template with the function Job and additional properties.
func samFunction(properties string) string {
	return `
Globals: {Function: {Runtime: python3.12, Handler: app.handler, Timeout: 60}}
Resources:
  Job:
    Type: AWS::Serverless::Function
    Properties: {` + properties + "}\n"
}

// hourly returns a SAM Events property with one hourly schedule, which also has the given
// properties.
func hourly(properties string) string {
	return `Events: {Hourly: {Type: Schedule, Properties: {Schedule: "cron(0 * * * ? *)", ` + properties + `}}}`
}

// schedulerResource returns a schedule resource.
func schedulerResource(id, expression, target string) string {
	return fmt.Sprintf("  %s: {Type: AWS::Scheduler::Schedule, Properties: {ScheduleExpression: %s, Target: {%s}}}\n", id, expression, target)
}

// pythonReturning returns a module whose handler returns an expression.
func pythonReturning(expression string) string {
	return "import os\nfrom typing import Any\n\ndef handler(event: Any, context: Any) -> Any:\n    return " + expression + "\n"
}
