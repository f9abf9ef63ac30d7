package dispatch

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton"
)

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
		onRun := func(_ catalog.Job, _ Ran, err error) { runErr = err }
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
