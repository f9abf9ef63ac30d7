package observer_test

import (
	"context"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/ops/dispatch"
)

const constantInput = `{"task":"purge"}`

// outageJobs are hourly jobs whose ticks and events are delivered concurrently, with Lambda's retries. Each
// handler takes ten seconds. The observer's invocations do not run.
type outageJobs struct{ *stepped }

// withOutageJobs starts a test at [midnight], without functions.
func withOutageJobs(t *testing.T, test func(outageJobs)) {
	t.Helper()
	inSteps(t, midnight, func(s *stepped) {
		s.HoldEvents = false
		defer s.Settle()
		test(outageJobs{s})
	})
}

// add deploys an hourly function.
func (a outageJobs) add(name, spec string, timeout int) {
	a.deployHourly(name, spec, true, trigger.InputsVariable+"=["+constantInput+"]")["Timeout"] = timeout
	a.Function(name).Takes = 10 * second
}

func (a outageJobs) at(d time.Duration) { time.Sleep(time.Until(midnight.Add(d))) }

// fire delivers a tick from the function's rule or schedule.
func (a outageJobs) fire(name string, at time.Duration) { a.Fire(name, midnight.Add(at)) }

// takeCalls waits for all invocations and their retries. It returns and resets the handler calls.
func (a outageJobs) takeCalls() map[string]int {
	a.Settle()
	defer a.ResetCalls()
	return a.Calls()
}

// runDue does what `solotick run --due --yes` does. It returns each job's outcome, or the reason that
// it did not run.
func (a outageJobs) runDue(ctx context.Context) map[string]string {
	client, jobs := a.Client()
	all, err := dispatch.DueTicks(ctx, client, jobs)
	a.Must(err)
	result := map[string]string{}
	var ready []dispatch.DueTick
	for _, d := range all {
		if result[d.Name()] = d.Reason; d.Reason == "" {
			ready = append(ready, d)
			delete(result, d.Name())
		}
	}
	for _, d := range dispatch.RunDue(ctx, client, dispatch.RunRequest{By: "ana"}, ready, func(j catalog.Job, ran dispatch.Ran, err error) {
		if result[j.Name()] = ran.Outcome; err != nil {
			result[j.Name()] = err.Error()
		}
	}) {
		result[d.Name()] = d.Reason
	}
	return result
}
