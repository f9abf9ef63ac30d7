package acceptance

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/singleton"
)

var errWithPassword = errors.New("command '['pg_dump', 'postgres://app:hunter2@db/shop']' returned non-zero exit status 1")

// broadcast returns the lock table's content, the alerts and the observer's log.
func broadcast(s *simulation.Installation) string {
	s.Helper()
	table, err := s.DB.Client().Scan(s.Context(), &dynamodb.ScanInput{TableName: new(s.Locks.Table())})
	s.Must(err)
	text, err := json.Marshal([]any{table.Items, s.Messages(), s.Alerts(), s.ObserverLog()})
	s.Must(err)
	return string(text)
}

// failItem runs a loop over one item, whose handler returns err.
func failItem(ctx context.Context, run *singleton.Run, key string, err error) error {
	return singleton.Items(ctx, run, singleton.Loop[string]{
		List: func(_ context.Context, after string) ([]string, bool, error) {
			if after != "" {
				return nil, false, nil
			}
			return []string{key}, false, nil
		},
		Key:    func(item string) string { return item },
		Handle: func(context.Context, string, string) error { return err },
	})
}

func TestPasswordInErrorIsNotBroadcast(t *testing.T) {
	for name, work := range map[string]singleton.Work{
		"returned": func(context.Context, *singleton.Run) error { return errWithPassword },
		"skipped": func(ctx context.Context, run *singleton.Run) error {
			return failItem(ctx, run, "a", singleton.Skip(errWithPassword))
		},
		"ignored": func(ctx context.Context, run *singleton.Run) error {
			_ = failItem(ctx, run, "a", errWithPassword)
			return nil
		},
		"after a commit": func(ctx context.Context, run *singleton.Run) error {
			return errors.Join(run.Commit(ctx), errWithPassword)
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(s *simulation.Installation) {
				f := s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Hourly, Work: work})
				s.PassTicks(f, 2)
				s.Shell("solotick run report")

				text := broadcast(s)
				if n := strings.Count(text, "hunter2"); n > 0 {
					s.Errorf("the password appears %d times", n)
				}
				if !strings.Contains(text, "postgres://app:***@db/shop") {
					s.Error("the masked URL does not appear")
				}
			})
		})
	}
}

// Lambda returns the original error to the operator's commands, which do not have the function's variables.
func TestSecretVariableReachesNoReport(t *testing.T) {
	const secret = "Made-up-password-7"
	fail := func(context.Context, *singleton.Run) error { return errors.New("false -p" + secret + " failed") }

	for name, c := range map[string]struct {
		function simulation.Function
		want     string
	}{
		"layer":        {simulation.Function{Runtime: simulation.Layer}, "false -p*** failed"},
		"Wrap":         {simulation.Function{Runtime: simulation.GoWrap}, "false -p*** failed"},
		"stack":        {simulation.Function{Runtime: simulation.GoStack}, "false -p*** failed"},
		"without lock": {simulation.Function{Runtime: simulation.GoWrap, Bypass: true}, "only the function's log"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("DB_PASSWORD", "") // restores the variable
			test := func(s *simulation.Installation, f *simulation.Function) {
				// The simulation has one environment, so the variable is set only while the function runs.
				f.Work = func(ctx context.Context, run *singleton.Run) error {
					s.Must(os.Setenv("DB_PASSWORD", secret)) //nolint:usetesting // it is unset after each invocation
					return fail(ctx, run)
				}
				s.Invoked = func() { s.Must(os.Unsetenv("DB_PASSWORD")) }
				s.PassTicks(f, 2)

				reports := s.Shell("solotick why " + f.Name).Stdout
				s.Shell("solotick run " + f.Name)
				s.Pass(time.Minute)
				for _, command := range []string{"status", "why", "history"} {
					reports += s.Shell("solotick "+command+" "+f.Name).Stdout + s.Shell("solotick "+command+" "+f.Name+" --json").Stdout
				}

				if n := strings.Count(reports+broadcast(s), secret); n > 0 {
					s.Errorf("the secret appears %d times: %s", n, reports)
				}
				if !strings.Contains(reports, c.want) {
					s.Errorf("no report has %q: %s", c.want, reports)
				}
			}

			options := simulation.Options{CLI: simulatedCLI}
			if c.function.Runtime == simulation.GoStack {
				options = simulation.Options{CLI: stackCLI, Stack: true}
			}
			simulation.Run(t, options, func(s *simulation.Installation) {
				f := c.function
				f.Name, f.Schedule = "report", simulation.Hourly
				test(s, s.Deploy(&f))
			})
		})
	}
}

func TestMaskingKeepsFailedItem(t *testing.T) {
	const key = "/files?key=7"
	simulate(t, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Hourly, Runtime: simulation.GoStart})
		f.Work = func(ctx context.Context, run *singleton.Run) error { return failItem(ctx, run, key, errWithPassword) }
		s.PassTicks(f, 2)

		s.Want(exitFailed, "why report", "app:***@db", `(item "`+key+`")`, "--skip-item")
		s.Want(exitOK, "history report --json", key)

		ran := s.Invoke("report", []byte(`{"tick": "2000-01-03T03:00:00Z"}`))
		if !strings.Contains(fmt.Sprint(ran.Err), errWithPassword.Error()) {
			s.Errorf("the returned error changed: %v", ran.Err)
		}
		if !strings.Contains(ran.Result.Error, "app:***@db") {
			s.Errorf("Result.Error is not masked: %s", ran.Result.Error)
		}
	})
}

func TestAlertNamesDeniedAction(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Hourly})
		f.Work = func(context.Context, *singleton.Run) error {
			return errors.New("AccessDeniedException: User: arn:aws:sts::123456789012:assumed-role/report-role/report is not authorized to perform: dynamodb:UpdateItem " +
				"on resource: arn:aws:dynamodb:us-east-1:123456789012:table/orders because no identity-based policy allows the dynamodb:UpdateItem action")
		}
		s.PassTicks(f, 3)

		if alerts := fmt.Sprint(s.Alerts()); !strings.Contains(alerts, "not authorized to perform: dynamodb:UpdateItem") {
			s.Errorf("no alert names the denied action: %s", alerts)
		}
	})
}
