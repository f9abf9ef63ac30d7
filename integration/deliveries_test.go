//go:build integration

package integration

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	local "github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/lockkit/singleton"
)

// checkRuns checks how many runs committed their write.
func (s *service) checkRuns(want int) {
	s.t.Helper()
	if got := counted(s.t, s.url, s.table, "runs"); got != want {
		s.t.Errorf("%d runs committed, want %d", got, want)
	}
}

// outcomes returns the sorted outcomes of all logged runs.
func (s *service) outcomes() (all []string) {
	s.t.Helper()
	for _, e := range s.eventsOf(local.EventEnded) {
		all = append(all, s.outcome(e.RequestID))
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// The server may close idle connections while Lambda freezes a process between invocations.
// The next tick must still run promptly in the same process.
func TestFrozenEnvironmentRecoversFromDeadConnections(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]func(*proxy){"closed": (*proxy).closeAll, "reset": (*proxy).resetAll, "forgotten": (*proxy).blackHoleAll} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var w *proxy
			s := newService(t, "commits", nil, func(f *local.Function) {
				w = newProxy(t, f.Env[endpointEnv])
				f.Env[endpointEnv] = w.url
			})
			s.mustComplete(s.deliver())
			fault(w)
			time.Sleep(lease) // the environment is frozen during this time
			s.due(time.Now())
			next := s.deliver()
			if res := s.mustComplete(next); next.Environment != firstEnvironment || res.Takeover != nil {
				t.Errorf("in %s: %+v", next.Environment, res)
			}
			s.checkRuns(2)
		})
	}
}

// At its timeout, Lambda kills a run without warning, so the lock stays held. The next
// delivery takes over.
func TestTakeoverAfterTimeout(t *testing.T) {
	t.Parallel()
	s := newService(t, "commits after cancellation", (*service).freeze)
	first := s.deliver()
	if first.FunctionError != local.ErrorTimeout || s.outcome(first.RequestID) != "" {
		t.Errorf("%s: %s; outcome %q", first.FunctionError, first.ErrorMessage, s.outcome(first.RequestID))
	}
	if res := s.mustComplete(s.deliver()); res.Takeover == nil || res.Takeover.RequestID != first.RequestID {
		t.Errorf("took over from %+v, not from request %s", res.Takeover, first.RequestID)
	}
	s.checkRuns(1)
}

// A run is frozen for longer than its lease and resumes after a takeover. It must end with the
// outcome "lost", and its commit must be rejected.
func TestThawedRunCannotCommit(t *testing.T) {
	t.Parallel()
	frozen := make(chan struct{})
	s := newService(t, "commits after cancellation",
		func(s *service, environment string) { s.freeze(environment); close(frozen) },
		func(f *local.Function) { f.IgnoreTimeout = true })
	awaitFirst := s.startRun(frozen)

	second, err := s.invoke(s.tick)
	if err != nil {
		t.Fatal(err)
	}
	if res := s.mustComplete(second); res.Takeover == nil {
		t.Errorf("got %+v, want a takeover", res)
	}

	if err := s.Thaw(firstEnvironment); err != nil {
		t.Fatal(err)
	}
	first := awaitFirst()
	s.waitIdle()
	if outcome := s.outcome(first.RequestID); outcome != "lost" || first.FunctionError == "" {
		t.Errorf("thawed run: %s: %s; outcome %q", first.FunctionError, first.ErrorMessage, outcome)
	}
	s.checkRuns(1)
}

func TestEnvironmentIsReusedAfterSkippedRun(t *testing.T) {
	t.Parallel()
	working := make(chan struct{})
	s := newService(t, "waits for cancellation", func(*service, string) { close(working) })
	awaitFirst := s.startRun(working)

	s.due(time.Now())
	skipped, err := s.invoke(s.tick)
	if err != nil {
		t.Fatal(err)
	}
	var res singleton.Result
	if err := json.Unmarshal(skipped.Payload, &res); err != nil || res.Outcome != singleton.Skipped || skipped.Environment == firstEnvironment {
		t.Fatalf("%v, in %s: %+v, want skipped in a separate environment", err, skipped.Environment, res)
	}

	awaitFirst() // the run hits its deadline and releases the lock
	s.kill(firstEnvironment)
	s.waitIdle()
	s.due(time.Now())
	next := s.deliver()
	if s.mustComplete(next); next.Environment != skipped.Environment {
		t.Errorf("ran in %s, want %s, whose run was skipped", next.Environment, skipped.Environment)
	}
}

// At-least-once delivery can produce both concurrent and late duplicates.
func TestDuplicateDeliveriesRunOnce(t *testing.T) {
	t.Parallel()
	s := newService(t, "commits", nil)
	if _, err := s.InvokeAsync(testJob.Name, s.tick, 6); err != nil {
		t.Fatal(err)
	}
	s.waitIdle()
	s.checkRuns(1)
	var res singleton.Result
	if late := s.deliver(); json.Unmarshal(late.Payload, &res) != nil || res.Outcome != singleton.Duplicate || int64(res.Requests) > 1+timeoutsIn(late.Duration, testJob.Lease) {
		t.Errorf("late delivery: %s, want a duplicate that costs one request", late.Payload)
	}
	s.checkRuns(1)
	if got := s.outcomes(); !slices.Equal(got, []string{"completed", "duplicate"}) {
		t.Errorf("outcomes = %q", got)
	}
}

func TestLambdaRetryCompletesFailedTick(t *testing.T) {
	t.Parallel()
	s := newService(t, "fails", nil, func(f *local.Function) { f.Retries, f.RetryDelays = 2, []time.Duration{100 * time.Millisecond} })
	if _, err := s.InvokeAsync(testJob.Name, s.tick, 1); err != nil {
		t.Fatal(err)
	}
	s.waitIdle()
	s.checkRuns(1)
	ended := s.eventsOf(local.EventEnded)
	if len(ended) != 2 || ended[0].Result.FunctionError == "" || ended[1].Result.FunctionError != "" || ended[1].RequestID != ended[0].RequestID {
		t.Errorf("%d attempts: %+v", len(ended), ended)
	}
}

// A long job is canceled in time to release the lock before the deadline. The process
// survives, and the next delivery runs immediately.
func TestLongJobReleasesBeforeDeadline(t *testing.T) {
	t.Parallel()
	s := newService(t, "waits for cancellation", nil)
	first := s.deliver()
	if first.FunctionError == "" || first.FunctionError == local.ErrorTimeout || first.Duration >= testJob.Timeout || s.outcome(first.RequestID) != "out_of_time" {
		t.Errorf("ended after %s with %s: %s; outcome %q", first.Duration, first.FunctionError, first.ErrorMessage, s.outcome(first.RequestID))
	}
	if held := state(t, s.url, s.table, testJob.Name); held.Held {
		t.Errorf("still held: %+v", held)
	}
	second := s.deliver()
	if res := s.mustComplete(second); second.Environment != firstEnvironment || res.Takeover != nil || res.WaitedMS >= stableLease.Milliseconds()/2 {
		t.Errorf("in %s: %+v", second.Environment, res)
	}
}

// A process that dies during a run leaves its lock held. The next delivery takes over after
// one lease and reports the previous holder. None of these cases sends a signal that the
// process could handle.
func TestTakeoverAfterProcessDies(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		work    string
		onStart func(*service, string)
		exit    string // exit status of the process
		message string // function error reported by Lambda
		prints  string
		outcome string // logged outcome, if the run logged one
	}{
		"kill -9": {
			work: "waits for cancellation", onStart: (*service).kill, exit: "signal: killed", message: "killed",
		},
		"panic in a background goroutine": {
			work: "panics in a goroutine", exit: "exit status 2", message: "exit status 2", prints: "panic: out of sight",
		},
		"handler ignores cancellation": {
			work: "ignores its context", exit: "exit status 1", message: "ignores its context", outcome: "out_of_time",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newService(t, c.work, c.onStart)
			first := s.deliver()
			ended := time.Now()
			if first.FunctionError == "" || first.FunctionError == local.ErrorTimeout || !strings.Contains(first.ErrorMessage, c.message) || s.outcome(first.RequestID) != c.outcome || !s.printed(c.prints) {
				t.Errorf("%s: %s; outcome %q", first.FunctionError, first.ErrorMessage, s.outcome(first.RequestID))
			}
			if exited := s.eventsOf(local.EventExited); len(exited) != 1 || exited[0].Reason != c.exit {
				t.Errorf("exited %+v, want %s", exited, c.exit)
			}
			if held := state(t, s.url, s.table, testJob.Name); !held.Held {
				t.Errorf("released: %+v", held)
			}
			second := s.deliver()
			res := s.mustComplete(second)
			if res.Takeover == nil || res.Takeover.RequestID != first.RequestID || res.Takeover.Token >= res.Token || second.Environment == first.Environment {
				t.Errorf("%+v, takeover %+v; the dead run was request %s", res, res.Takeover, first.RequestID)
			}
			// The takeover must wait until the lease expires. Holders renew three times per lease,
			// so at least two thirds of the lease remained when the process died.
			if took := time.Since(ended); took < stableLease*2/3 {
				t.Errorf("takeover %s after the process died, too early for a lease of %s", took, stableLease)
			}
			if waited := time.Duration(res.WaitedMS) * time.Millisecond; waited > testJob.TakeoverWait() {
				t.Errorf("waited %s, longer than lease and margin", waited)
			}
		})
	}
}

// A handler panic reaches Lambda with its stack trace, and the lock is released immediately.
func TestHandlerPanicIsReportedAndReleasesLock(t *testing.T) {
	t.Parallel()
	s := newService(t, "panics", nil)
	first := s.deliver()
	var report struct{ StackTrace []any }
	if err := json.Unmarshal(first.Payload, &report); err != nil || len(report.StackTrace) == 0 || !strings.Contains(first.ErrorMessage, "out of luck") {
		t.Errorf("%v, %s: %s, payload %s", err, first.FunctionError, first.ErrorMessage, first.Payload)
	}
	if s.outcome(first.RequestID) != "failed" || !s.printed("integration.init") {
		t.Errorf("outcome %q; want a log line with the handler's stack trace", s.outcome(first.RequestID))
	}
	if held := state(t, s.url, s.table, testJob.Name); held.Held {
		t.Errorf("still held: %+v", held)
	}
	second := s.deliver()
	if res := s.mustComplete(second); res.Takeover != nil || res.WaitedMS >= stableLease.Milliseconds()/2 || second.Environment == first.Environment {
		t.Errorf("in %s: %+v", second.Environment, res)
	}
}
