package observer_test

import (
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

// A script that skips and then resumes sends two events, which different instances can receive.
func TestConcurrentEventsKeepEachOthersMonitoringState(t *testing.T) {
	t.Parallel()
	inMonitoring(t, func(f *stepped) {
		j := f.adopt(hourlyCron)
		until(minute)
		f.DB.Inject(dynamotest.Fault{Operation: "PutItem", Kind: dynamotest.FaultDelay, Wait: second, Count: 2, Match: func(r dynamotest.FaultRequest) bool {
			return strings.Contains(string(r.Body), `"watched"`)
		}})
		at := time.Now()
		var instances sync.WaitGroup
		for _, action := range []events.Control{events.ControlSkip, events.ControlResume} {
			instances.Go(func() {
				d := events.ControlChanged{Header: events.Header{Job: j.Spec.Name, At: at}, Control: action}
				if err := f.Observer.OnEvent(f.Context(), events.Envelope{ID: string(action), Detail: d}); err != nil {
					f.Error(err)
				}
			})
		}
		instances.Wait()
		if w, err := f.History.Watched(f.Context(), j.Spec.Name); err != nil || !w.Since.Equal(at) || !w.Edited.Equal(at) {
			f.Errorf("got %+v, %v, want a resume and a skip at %s", w, err, at)
		}
	})
}
