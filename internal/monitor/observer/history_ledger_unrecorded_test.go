package observer_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton"
)

// The handler returns, but the run cannot record that on its lock. Its event arrives after the next tick's.
func TestUnrecordedCompletionWithLateEventIsNotMissed(t *testing.T) {
	t.Parallel()
	inMonitoring(t, func(f *stepped) {
		j := f.adopt(hourlyCron)
		f.fire(j, 0, nil)
		f.held = true
		until(hour)
		var restore func()
		f.Function("export").Work = func(context.Context, *singleton.Run) error {
			restore = f.DB.Inject(dynamotest.Fault{Operation: "UpdateItem", Kind: dynamotest.FaultFailBefore, Count: -1})
			return nil
		}
		event, err := j.Found.Trigger.Event(time.Now())
		f.Must(err)
		f.Invoke("export", event)
		restore()
		f.fire(j, 2*hour, nil)
		slices.Reverse(f.Held)
		f.flush()
		f.wantMissed(j)
	})
}
