package coldstart_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/function/coldstart"
	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

const s = time.Second

func TestFit(t *testing.T) {
	spec := job.Spec{Name: "a", WorkTime: 18 * s}.WithDefaults() // needs 60 seconds
	for name, c := range map[string]struct{ left, initTime, lease, margin time.Duration }{
		"init before the invocation": {60*s - time.Millisecond, 9 * s, 30 * s, 10 * s},
		"timeout too short":          {55 * s, 4 * s, 30 * s, 10 * s},
		"margin absorbs the init":    {55 * s, 5 * s, 30 * s, 5 * s},
		"lease absorbs the rest":     {40 * s, 20 * s, 19 * s, s},
		"no time for the handler":    {21 * s, 39 * s, 30 * s, 10 * s},
	} {
		want := spec
		want.Lease, want.ContendMargin = c.lease, c.margin
		if got, shortened := coldstart.Fit(spec, c.left, c.initTime); got != want || shortened != (want != spec) {
			t.Errorf("%s: got %+v, %t; want %+v, %t", name, got, shortened, want, want != spec)
		}
	}
}

// connection is one process's connection to DynamoDB.
type connection struct {
	db      *dynamotest.DB
	crashed atomic.Bool
}

func (c *connection) Do(r *http.Request) (*http.Response, error) {
	if c.crashed.Load() {
		return nil, errors.New("crashed")
	}
	return c.db.Do(r)
}

func TestRetryWithSlowInitTakesOver(t *testing.T) {
	for _, c := range []struct {
		settings                      job.Spec // without a Name, the function keeps its own triggers
		timeout, firstInit, retryInit time.Duration
	}{
		{job.Spec{Name: "a"}, 43 * s, 0, 9 * s},
		{job.Spec{Name: "a"}, 43 * s, 25 * s, 25 * s},
		{job.Spec{Name: "a", Policy: job.Wait, WorkTime: 18 * s}, 60 * s, 0, 9 * s},
		{job.Spec{Name: "a", Policy: job.Wait, WorkTime: 18 * s}, 60 * s, 25 * s, 25 * s},
		{job.Spec{}, 10 * s, 0, 4 * s},
		{job.Spec{}, 30 * s, 0, 9 * s},
		{job.Spec{}, 30 * s, 25 * s, 25 * s},
		{job.Spec{}, 60 * s, 0, 30 * s},
		{job.Spec{Lease: 30 * s}, 45 * s, 0, 9 * s},
		{job.Spec{Lease: 30 * s}, 45 * s, 25 * s, 25 * s},
	} {
		t.Run(fmt.Sprint(c.settings.Name, c.timeout, c.firstInit, c.retryInit), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				db, tick := dynamotest.New(), events.Tick{Time: time.Now()}
				if err := dynamotest.CreateTable(t.Context(), db.Client(), "locks", "pk", "sk"); err != nil {
					t.Fatal(err)
				}
				invoke := func(initTime time.Duration, crash bool) (singleton.Result, error) {
					left, conn := c.timeout-initTime-time.Millisecond, &connection{db: db}
					locks, err := lockkit.New(dynamodb.New(db.Client().Options(), func(o *dynamodb.Options) { o.HTTPClient = conn }), "locks")
					spec, _ := coldstart.Fit(c.settings, left, initTime)
					if config := (trigger.Config{Settings: c.settings}); err == nil && !config.Named() {
						spec, err = config.SpecWithin("a", left, initTime)
					}
					if err != nil {
						t.Fatal(err)
					}
					ctx, cancel := context.WithTimeout(t.Context(), left)
					defer cancel()
					return singleton.Do(ctx, locks, spec, tick, func(context.Context, *singleton.Run) error {
						conn.crashed.Store(crash)
						return nil
					})
				}
				if res, err := invoke(c.firstInit, true); res.Token == 0 {
					t.Fatalf("first attempt: got %+v, %v; want a fencing token", res, err)
				}
				if res, err := invoke(c.retryInit, false); err != nil || !res.Marked || res.Takeover == nil {
					t.Errorf("retry: got %+v, %v; want a takeover that completes the tick", res, err)
				}
			})
		})
	}
}
