package change

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/shell"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/monitor/discovery"
	"github.com/solotick/solotick/internal/ops/connect"
	"github.com/solotick/solotick/internal/ops/operator"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func clientOf(t *testing.T, db *dynamotest.DB) *operator.Client {
	t.Helper()
	config := aws.Config{
		Region: "us-east-1", BaseEndpoint: new("http://127.0.0.1:1"),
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

func TestPauseIsRejectedOnlyIfAllTriggersBypassLock(t *testing.T) {
	for _, c := range []struct {
		name, after string
		triggers    int
		rejected    bool
	}{
		{"trigger without a lock", "", 1, true},
		{"upstream job", "import", 1, false},
		{"no trigger", "", 0, false},
	} {
		found := &discovery.AdoptedJob{Spec: job.Spec{After: c.after}, Function: &discovery.Function{Triggers: make([]discovery.Trigger, c.triggers)}}
		if err := checkPausable(catalog.Job{Found: found}); (err != nil) != c.rejected {
			t.Errorf("%s: error = %v, want rejected = %t", c.name, err, c.rejected)
		}
	}
}

func TestStartFromReadsOldJobAgainAfterConfirmation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clientOf(t, dynamotest.New())
		runOld := func(string) error {
			time.Sleep(time.Hour)
			_, err := singleton.Do(t.Context(), c.Locks, job.Spec{Name: "old"}, events.Tick{Time: time.Now()}, func(context.Context, *singleton.Run) error { return nil })
			return err
		}
		seen, err := c.Look(t.Context(), "new")
		if err := errors.Join(err, runOld("")); err != nil {
			t.Fatal(err)
		}
		_, err = StartFrom(t.Context(), c, Edit{Job: catalog.FromTable("new"), Seen: seen, FormatCommand: shell.Solotick{}.Command, Confirm: runOld}, c, "old")
		if err == nil || !strings.Contains(err.Error(), "ran again") {
			t.Errorf("after another run of the old job: %v", err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		interrupt := func(string) error {
			cancel()
			return nil
		}
		_, err = StartFrom(ctx, c, Edit{Job: catalog.FromTable("new"), Seen: seen, FormatCommand: shell.Solotick{}.Command, Confirm: interrupt}, c, "old")
		if !errors.Is(err, context.Canceled) {
			t.Errorf("after a failed read: %v", err)
		}
	})
}

// A table without a sort key cannot store a closure, but its jobs record their reruns.
func TestCloseDismissesRerunWithoutRecords(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clientOf(t, dynamotest.New())
		var e Edit
		e.Job.Spec = job.Spec{Name: "report"}
		e.Confirm = func(string) error { return nil }

		tick := time.Now()
		run := func(event events.Tick, result error) {
			_, err := singleton.Do(t.Context(), c.Locks, e.Job.Spec, event, func(context.Context, *singleton.Run) error { return result })
			if !errors.Is(err, result) {
				t.Fatalf("got %v, want %v", err, result)
			}
		}
		look := func() control.State {
			s, err := c.Look(t.Context(), "report")
			if err != nil {
				t.Fatal(err)
			}
			return s
		}
		run(events.Tick{Time: tick}, nil)
		run(events.Tick{Time: tick, Source: events.KindManual, Force: true, Rerun: "r1"}, errors.New("status 503"))

		e.Seen = look()
		if _, err := Close(t.Context(), c, e, tick, tick); err != nil {
			t.Fatal(err)
		}
		if r := look().Rerun; r != nil {
			t.Errorf("the rerun remains: %+v", r)
		}
	})
}
