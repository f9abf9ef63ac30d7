package acceptance

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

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

func TestMaskingKeepsFailedItem(t *testing.T) {
	const key = "/files?key=7"
	simulate(t, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Hourly, Runtime: simulation.GoStart})
		f.Work = func(ctx context.Context, run *singleton.Run) error { return failItem(ctx, run, key, errWithPassword) }
		s.PassTicks(f, 2)

		s.Want(exitFailed, "why report", "app:***@db", `(item "`+key+`")`, "--skip-item")
		s.Want(exitOK, "history report --json", key)

		ran := s.Invoke("report", []byte("{}"))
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
