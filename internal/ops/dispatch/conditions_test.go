package dispatch

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/deployed/health"
	"github.com/solotick/solotick/internal/ops/connect"
	"github.com/solotick/solotick/internal/ops/operator"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/control"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// lambdaFunc is a fake Lambda whose invocations have the returned outcome.
type lambdaFunc func() singleton.Outcome

func (f lambdaFunc) Do(*http.Request) (*http.Response, error) {
	body := fmt.Sprintf(`{"outcome":%q}`, f())
	return &http.Response{StatusCode: http.StatusOK, Header: http.Header{}, Body: io.NopCloser(strings.NewReader(body))}, nil
}

func clientWithLambda(t *testing.T, db *dynamotest.DB, function lambdaFunc) *operator.Client {
	t.Helper()
	config := aws.Config{
		Region: "us-east-1", BaseEndpoint: new("http://127.0.0.1:1"), HTTPClient: function,
		Credentials: credentials.NewStaticCredentialsProvider("test", "test", ""),
	}
	conn, err := connect.Access{Resolved: &config}.Connect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	locks, err := lockkit.New(db.Client(), "locks")
	if err != nil {
		t.Fatal(err)
	}
	if err := dynamotest.CreateTable(t.Context(), db.Client(), "locks", "pk", "sk"); err != nil {
		t.Fatal(err)
	}
	return &operator.Client{AWS: conn, Locks: locks, Controls: control.New(locks)}
}

func hourlyReport() (j health.Job) {
	j.Function = "report"
	j.Spec.Name = "report"
	j.Spec.Schedule = "cron(0 * * * ? *)"
	return j
}

func TestBackfillInvokesAgainAfterLostRace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c *operator.Client
		invocations := 0
		c = clientWithLambda(t, dynamotest.New(), func() singleton.Outcome {
			invocations++
			if invocations > 1 {
				return singleton.Completed
			}
			singleton.Do(t.Context(), c.Locks, job.Spec{Name: "report"}, events.Tick{}, func(context.Context, *singleton.Run) error { return nil })
			return singleton.Skipped
		})
		b := Backfill{RunRequest: RunRequest{Job: hourlyReport()}, client: c}
		ran, err := b.Run(t.Context(), time.Now())
		if err != nil || !ran.Done() || !ran.followed || invocations != 2 {
			t.Errorf("%+v after %d invocations: %v", ran, invocations, err)
		}
	})
}

func TestRunDueDoesNotInvokeTickThatFailsSecondCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db := dynamotest.New()
		c := clientWithLambda(t, db, func() singleton.Outcome {
			t.Error("the function was invoked")
			return singleton.Completed
		})
		confirmed := []DueTick{{Job: "report", Tick: time.Now(), job: hourlyReport()}}
		time.Sleep(30 * time.Minute)
		var runErr error
		onRun := func(_ health.Job, _ Ran, err error) { runErr = err }
		if left := RunDue(t.Context(), c, RunRequest{}, confirmed, onRun); len(left) != 1 || left[0].Reason != "unverified" {
			t.Errorf("left = %+v, want an unverified tick", left)
		}
		missing, err := lockkit.New(db.Client(), "missing")
		if err != nil {
			t.Fatal(err)
		}
		c.Controls = control.New(missing)
		RunDue(t.Context(), c, RunRequest{}, confirmed, onRun)
		if runErr == nil {
			t.Error("the unreadable lock was not reported")
		}
	})
}

func TestBackfillReportsTickThatObserverContinued(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tick := time.Now()
		var c *operator.Client
		c = clientWithLambda(t, dynamotest.New(), func() singleton.Outcome {
			singleton.Do(t.Context(), c.Locks, job.Spec{Name: "report"}, events.Tick{Time: tick}, func(context.Context, *singleton.Run) error { return nil })
			return singleton.Continued
		})
		b := Backfill{RunRequest: RunRequest{Job: hourlyReport()}, client: c}
		b.Job.Spec.FinishWithin = time.Hour
		b.FormatCommand = func(args ...string) string { return strings.Join(args, " ") }
		if ran, err := b.Run(t.Context(), tick); err != nil || !ran.Done() || !ran.Followed() {
			t.Errorf("%+v: %v", ran, err)
		}
	})
}

func TestBackfillInterruptedAfterLostRaceReportsNoServiceError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c *operator.Client
		c = clientWithLambda(t, dynamotest.New(), func() singleton.Outcome {
			singleton.Do(t.Context(), c.Locks, job.Spec{Name: "report"}, events.Tick{}, func(context.Context, *singleton.Run) error { return nil })
			return singleton.Skipped
		})
		ctx, cancel := context.WithTimeout(t.Context(), time.Second/2)
		defer cancel()
		b := Backfill{RunRequest: RunRequest{Job: hourlyReport()}, client: c}
		_, err := b.Run(ctx, time.Now())
		if !errors.Is(err, context.DeadlineExceeded) || errors.Unwrap(err) != nil {
			t.Errorf("error = %v, want only the context's error", err)
		}
	})
}
