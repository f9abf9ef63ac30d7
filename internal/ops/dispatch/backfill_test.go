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
	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/contract/schedule"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/ops/connect"
	"github.com/solotick/solotick/internal/ops/operator"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func TestTickAtRisk(t *testing.T) {
	due := time.Date(2026, 3, 2, 2, 0, 0, 0, time.UTC)
	yesterday := due.AddDate(0, 0, -1)
	const took = 10 * time.Minute
	times, err := schedule.Parse("cron(0 2 * * ? *)", "")
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		spec job.Spec
		done time.Time
		now  time.Duration // after due
		want time.Time
	}{
		"due during the next rerun": {done: yesterday, now: -took + time.Second, want: due},
		"due after the next rerun":  {done: yesterday, now: -took - time.Second},
		"due during the last rerun": {spec: job.Spec{Policy: job.Wait}, done: yesterday, now: took, want: due},
		"after a failed tick":       {done: yesterday.AddDate(0, 0, -1), want: due},
		"never arrived":             {done: yesterday, now: took + 2*time.Minute},
		"completed":                 {done: due, now: time.Minute},
		"long job":                  {spec: job.Spec{FinishWithin: time.Hour}, done: yesterday},
	} {
		j := catalog.FromManifest(manifest.Job{Spec: c.spec})
		var got time.Time
		if endangersTicks(j, took) {
			got, _ = tickAtRisk(j, times, c.done, due.Add(c.now), took)
		}
		if !got.Equal(c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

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

func hourlyReport() (j catalog.Job) {
	j.Function = "report"
	j.Spec.Name = "report"
	j.Spec.Schedule = "cron(0 * * * ? *)"
	return j
}

func TestBackfillInvokesAgainAfterLostRace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(30 * time.Minute) // no tick is due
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
		time.Sleep(30 * time.Minute) // no tick is due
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
