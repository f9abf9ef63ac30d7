package observer_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/lockkit/dynamotest"
)

// recordRequests returns the requests to the lock table that a function causes.
func (f *stepped) recordRequests(during func()) (requests []string) {
	defer f.DB.Inject(dynamotest.Fault{Match: func(r dynamotest.FaultRequest) bool {
		var body any // printed with sorted keys, unlike the SDK's JSON
		if err := json.Unmarshal(r.Body, &body); err != nil {
			f.Error(err)
		}
		requests = append(requests, fmt.Sprintln(r.Operation, body))
		return false
	}})()
	during()
	return requests
}

func TestIdleCheckRepeatsNoRequest(t *testing.T) {
	t.Parallel()
	inMonitoring(t, func(f *stepped) {
		f.fire(f.adopt(nightlyCron), 0, nil)
		f.checkAt(10 * minute)
		for name, check := range map[string]func(){"full check": func() { f.check() }, "check of unfinished ticks": f.CheckUnfinished} {
			requests := f.recordRequests(check)
			distinct := slices.Compact(slices.Sorted(slices.Values(requests)))
			if len(requests) == 0 || len(distinct) != len(requests) {
				f.Errorf("%s:\n%s", name, strings.Join(requests, ""))
			}
		}
	})
}

// The second read shows what another check has published before this check got its turn.
func TestCheckWithAlertReadsIncidentsTwice(t *testing.T) {
	t.Parallel()
	inMonitoring(t, func(f *stepped) {
		f.fire(f.adopt(nightlyCron), 0, errExport)
		reads := 0
		for _, request := range f.recordRequests(func() { f.checkAt(10*minute, "export is overdue") }) {
			if strings.HasPrefix(request, "Query") && strings.Contains(request, "#incidents") {
				reads++
			}
		}
		if open := f.OpenIncidents(); reads != 2 || len(open) != 1 {
			f.Errorf("%d reads and the open incidents %v, want 2 reads and 1 incident", reads, open)
		}
	})
}

// The check learns of the rejection only after its first report, which has queued no event.
func TestRejectedInvocationIsPublishedBySameCheck(t *testing.T) {
	t.Parallel()
	inSteps(t, midnight, func(steps *stepped) {
		s := &neighbors{stepped: steps, runs: map[string][]string{}}
		s.deploy("bad", longSpec, true)
		s.check()
		s.Account.Fail("Invoke", "ResourceConflictException")
		s.enqueue("bad", "bad", midnight)
		s.drain()
		time.Sleep(10 * minute)
		if messages := s.check(); len(messages) != 1 || len(s.OpenIncidents()) != 1 {
			s.Errorf("messages %v and open incidents %v, want one of each", messages, s.OpenIncidents())
		}
	})
}
