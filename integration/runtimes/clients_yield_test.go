//go:build runtimes

package runtimes

import (
	"cmp"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/cli"
	"github.com/solotick/solotick/internal/function/runapi"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/singleton"
)

// yieldingJob runs testdata/yielding.* as a long job with the real observer. Virtual time stands still while
// the handler's process runs.
type yieldingJob struct {
	*simulation.Installation
	output   string
	attempts string // how often the handler's retry may call the loop
}

// forEachYieldingJob runs a test for each language and loop, after the job's first tick.
func forEachYieldingJob(t *testing.T, attempts string, test func(*yieldingJob)) {
	t.Helper()
	t.Parallel()
	layer := layerEnviron(t)

	for _, l := range sdks(t) {
		for _, loop := range []string{"pages", "items", "calendar"} {
			t.Run(l.name+"/"+loop, func(t *testing.T) {
				simulation.Run(t, simulation.Options{CLI: runSimulatedCLI}, func(s *simulation.Installation) {
					j := &yieldingJob{Installation: s, output: filepath.Join(s.TempDir(), "output"), attempts: attempts}
					f := s.Deploy(&simulation.Function{Name: "export", Schedule: "cron(0 2/3 * * ? *)", Spec: `{"finishWithin": "1h"}`})
					s.PassTicks(f, 1)

					f.Work = func(ctx context.Context, run *singleton.Run) error {
						return j.callHandler(ctx, run, l, append([]string{"LOOP=" + loop}, layer...))
					}
					s.PassTicks(f, 1)
					s.Pass(20 * time.Minute)
					test(j)
				})
			})
		}
	}
}

func runSimulatedCLI(ctx context.Context, args []string, terminal simulation.Terminal) int {
	env := map[string]string{"USER": simulation.Operator}
	return cli.Run(ctx, args, cli.Console{
		Getenv: func(name string) string { return env[name] }, AWS: &terminal.AWS,
		In: terminal.In, Out: terminal.Out, Err: terminal.Err,
	})
}

func (j *yieldingJob) callHandler(ctx context.Context, run *singleton.Run, l sdk, env []string) error {
	server, err := runapi.Listen(ctx, runapi.Config{Client: j.DB.Client()})
	if err != nil {
		return err
	}
	defer server.Close()

	cmd := exec.CommandContext(ctx, l.interpreter, "testdata/yielding"+strings.Replace(l.suffix, ".mjs", ".cjs", 1))
	cmd.Env = append(append(server.Environ(), env...), "OUTPUT="+j.output, "ATTEMPTS="+j.attempts)
	cmd.Stderr = j.Output()

	end := server.Serve(ctx, run)
	err = cmd.Run()
	return cmp.Or(end(), err)
}

func (j *yieldingJob) wantRows(want string) {
	j.Helper()
	if rows, err := os.ReadFile(j.output); err != nil || string(rows) != want {
		j.Errorf("got the rows %q (%v), want %q", rows, err, want)
	}
}

func TestClientRetryAfterYieldIsReported(t *testing.T) {
	forEachYieldingJob(t, "3", func(j *yieldingJob) {
		j.wantRows("2")
		alert := j.WantMessages("export completed despite an error")
		_, steps, found := strings.Cut(alert, "First deploy the handler without the retry.")
		if !found {
			j.Fatalf("the alert lacks the first step:\n%s", alert)
		}
		j.Want(1, "status export --check", "again after a yield")

		j.attempts = "1"
		rerun := strings.Split(steps, "\n")[1]
		j.Want(0, rerun+" --yes")
		j.Pass(20 * time.Minute)

		j.wantRows("012")
		j.Want(0, "status export --check")
	})
}

func TestClientYieldWithoutRetryIsNotReported(t *testing.T) {
	forEachYieldingJob(t, "1", func(j *yieldingJob) {
		j.wantRows("012")
		j.WantMessages()
		j.Want(0, "status export --check")
	})
}
