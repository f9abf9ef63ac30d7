package observer_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/contract/describe"
	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/internal/monitor/alert"
	"github.com/solotick/solotick/internal/ops/connect"
	"github.com/solotick/solotick/internal/ops/diagnose"
	"github.com/solotick/solotick/internal/ops/operator"
	"github.com/solotick/solotick/internal/ops/status"
	"github.com/solotick/solotick/internal/ops/why"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/internal/runner/reconcile"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// sharedState is one job of a stack, which the observer and the commands read. The observer sends alerts but
// invokes nothing, so only the test changes the lock.
type sharedState struct {
	*stepped
	job   manifest.Job // call deploy after a change
	first time.Time    // the first tick
}

func newSharedState(steps *stepped, spec job.Spec) *sharedState {
	steps.Helper()
	spec.Name, spec.Timeout, spec.Lease = "report", time.Minute, 30*time.Second
	s := &sharedState{stepped: steps, job: manifest.Job{Spec: spec, Function: "report"}, first: midnight.Add(day)}
	delete(s.Env, describe.Manifest)
	s.RestartObserver()
	s.deploy()
	s.at(-10 * time.Minute)
	s.check()
	s.at(0)
	return s
}

func (s *sharedState) deploy() { s.DeployJob(s.job) }

// at waits until the given time after the first tick.
func (s *sharedState) at(d time.Duration) { time.Sleep(time.Until(s.first.Add(d))) }

func (s *sharedState) run(tick events.Tick, work singleton.Work) {
	_, _ = singleton.Do(s.Context(), s.Locks, s.job.Spec, tick, work, singleton.WithPublisher(s)) // the lock records the outcome
	s.Must(s.DeliverHeld())
}

// deliver waits for a tick and runs it once.
func (s *sharedState) deliver(at time.Duration, work singleton.Work) {
	s.at(at)
	s.run(events.Tick{Time: s.first.Add(at), Source: events.KindSchedule}, work)
}

// retry makes n checks of unfinished work, ten minutes apart. If work is nil, each invocation
// crashes during init.
func (s *sharedState) retry(n int, work singleton.Work) {
	s.Helper()
	for range n {
		time.Sleep(10 * time.Minute)
		for _, tick := range s.attempts() {
			if work != nil {
				s.run(tick, work)
			}
		}
	}
}

// attempts records the attempts that are due, and returns their events.
func (s *sharedState) attempts() (ticks []events.Tick) {
	s.Helper()
	var mu sync.Mutex
	s.Must(reconcile.New(s.Locks, reconcile.InvokerFunc(func(_ context.Context, _ string, tick events.Tick) error {
		mu.Lock()
		defer mu.Unlock()
		ticks = append(ticks, tick)
		return nil
	}), time.Minute).Check(s.Context(), reconcile.JobOf(s.job.Spec), time.Time{}))
	return ticks
}

// hold gives a lock a holder whose last heartbeat is at the given time.
func (s *sharedState) hold(name string, heartbeat time.Time) {
	s.Helper()
	_, err := locktest.SimulateHolder(s.Context(), s.DB.Client(), installation.Name, name, 30*time.Second, "host")
	s.Must(err)
	key, err := s.Locks.Key(name)
	s.Must(err)
	item := s.DB.Item(installation.Name, key)
	item[lockitem.AttrAt] = &types.AttributeValueMemberM{Value: lockkit.Item{"owner": item[lockitem.AttrOwner], "ms": attribute.Number(heartbeat.UnixMilli())}}
	s.Must(s.DB.Put(installation.Name, item))
}

func (s *sharedState) pause(d time.Duration) {
	s.Helper()
	_, err := s.controls.Pause(s.Context(), "report", control.Pause{By: "ana", Why: "repair", Until: time.Now().Add(d)})
	s.Must(err)
}

// inspect runs status and why, and returns their results and their text.
func (s *sharedState) inspect() (_ status.Status, _ why.Diagnosis, text string) {
	s.Helper()
	client, err := operator.OpenStack(s.Context(), connect.Access{Resolved: new(s.Account.Config())}, installation.Name, "ana")
	s.Must(err)
	jobs, err := client.Jobs()
	s.Must(err)
	all, _, err := status.Read(s.Context(), client, jobs)
	s.Must(err)
	diagnosis, err := diagnose.Why(s.Context(), client, "report", "", func(args ...string) string { return "solotick " + strings.Join(args, " ") })
	s.Must(err)
	var out strings.Builder
	status.Print(show.Screen{To: &out}, all)
	diagnosis.Print(show.Screen{To: &out})
	return all[0], diagnosis, out.String()
}

func TestStatusWhyAndObserverAgree(t *testing.T) {
	t.Parallel()
	fails := func(context.Context, *singleton.Run) error { return errors.New("disk full") }
	advances := func(ctx context.Context, run *singleton.Run) error {
		return errors.Join(run.Checkpoint(ctx, run.Cursor+"x"), run.Yield())
	}
	short := job.Spec{Schedule: "cron(0 * * * ? *)"}
	long := job.Spec{Schedule: "cron(0 0 * * ? *)", FinishWithin: time.Hour}
	frequent := job.Spec{Schedule: "cron(0/30 * * * ? *)", FinishWithin: time.Hour}
	split := job.Spec{Schedule: long.Schedule, FinishWithin: time.Hour, Partitions: 2}
	for name, c := range map[string]struct {
		spec   job.Spec
		given  func(s *sharedState)
		alert  alert.State
		state  string
		reason why.Reason
		text   string // in the alert, if there is one, and in the output of the commands
	}{
		"partitions are running, and the CLI's clock is behind": {split, func(s *sharedState) {
			s.deliver(0, nothing)
			s.Account.ClockAhead = 20 * time.Second
			for p := range 2 {
				s.hold(job.PartitionLock("report", p), time.Now().Add(s.Account.ClockAhead))
			}
		}, alert.Healthy, "continuing", why.Continued, "0 of 2 done, 2 running"},
		"adopted function under up misses a tick during a pause": {short, func(s *sharedState) {
			s.job.Function += trigger.LocalAlias
			s.deploy()
			s.deliver(0, nothing)
			s.pause(3 * time.Hour)
			s.at(90 * time.Minute)
		}, alert.Healthy, "paused", why.Paused, "missed ticks will not run automatically"},
		"period ends, and then the stack disables the schedule": {long, func(s *sharedState) {
			s.deliver(0, fails)
			s.retry(7, fails)
			s.job.Disabled = true
			s.deploy()
		}, alert.Overdue, "overdue", why.Overdue, "waits for `solotick resume`"},
		"rate changes ten hours after a tick": {job.Spec{Schedule: "rate(1 day)"}, func(s *sharedState) {
			s.deliver(0, nothing)
			s.at(10 * time.Hour)
			s.job.Spec.Schedule = "rate(12 hours)"
			s.deploy()
			s.check()
			s.at(13 * time.Hour)
		}, alert.Healthy, "idle", why.Completed, "Nothing to do."},
		"schedule changes before the observer's next check": {job.Spec{Schedule: long.Schedule}, func(s *sharedState) {
			s.deliver(0, nothing)
			s.at(10*time.Hour + 30*time.Minute)
			s.job.Spec.Schedule = short.Schedule
			s.deploy()
		}, alert.Healthy, "idle", why.NoTrace, "does not make the job overdue"},
		"tick completes": {short, func(s *sharedState) { s.deliver(0, nothing) }, alert.Healthy, "idle", why.Completed, "Nothing to do."},
		"one run fails":  {short, func(s *sharedState) { s.deliver(0, fails) }, alert.Failing, "idle", why.Failed, "disk full"},
		"failed tick becomes overdue": {short, func(s *sharedState) {
			s.deliver(0, fails)
			s.at(10 * time.Minute)
		}, alert.Overdue, "idle", why.Failed, "disk full"},
		"next run starts after a failed tick": {short, func(s *sharedState) {
			s.deliver(0, fails)
			s.at(time.Hour)
			s.hold("report", time.Now())
		}, alert.Overdue, "running", why.JustDue, "disk full"},
		"first tick is never delivered": {short, func(s *sharedState) { s.at(10 * time.Minute) }, alert.Overdue, "new", why.NoTrace, "never delivered"},
		"rate tick is never delivered": {job.Spec{Schedule: "rate(1 hour)"}, func(s *sharedState) {
			s.deliver(0, nothing)
			s.at(63 * time.Minute)
		}, alert.Overdue, "idle", why.NoTrace, "never delivered"},
		"holder dies": {short, func(s *sharedState) {
			s.deliver(0, nothing)
			s.hold("report", time.Now())
			s.at(2 * time.Minute)
		}, alert.Failing, "dead", why.Completed, "last heartbeat"},
		"holder died before the missed tick": {short, func(s *sharedState) {
			s.deliver(0, nothing)
			s.hold("report", time.Now())
			s.at(70 * time.Minute)
		}, alert.Overdue, "dead", why.NoTrace, "no run has started since it was due"},
		"pause expires after missed ticks": {short, func(s *sharedState) {
			s.deliver(0, nothing)
			s.pause(150 * time.Minute)
			s.at(170 * time.Minute)
		}, alert.Healthy, "idle", why.NoTrace, "does not make the job overdue"},
		"stack disables the schedule": {short, func(s *sharedState) {
			s.job.Disabled = true
			s.deploy()
			s.at(150 * time.Minute)
		}, alert.Healthy, "new", why.Disabled, "disabled in the stack"},
		"schedule is disabled outside a deployment": {long, func(s *sharedState) {
			s.Disable("report")
			s.check()
			s.at(3 * time.Hour)
		}, alert.Disabled, "new", why.Disabled, "was disabled"},
		"schedule is removed": {short, func(s *sharedState) {
			s.DeleteTrigger("report")
			s.check()
			s.at(150 * time.Minute)
		}, alert.Disabled, "new", why.Disabled, "was removed"},
		"two attempts fail": {long, func(s *sharedState) {
			s.deliver(0, fails)
			s.retry(1, fails)
		}, alert.Healthy, "continuing", why.Failed, "disk full"},
		"three attempts fail": {long, func(s *sharedState) {
			s.deliver(0, fails)
			s.retry(2, fails)
		}, alert.Failing, "continuing", why.Failed, "3 attempts made no progress"},
		"partitions crash during init": {split, func(s *sharedState) {
			s.deliver(0, nothing)
			s.retry(3, nil)
		}, alert.Failing, "continuing", why.NoTrace, "partition 0: 3 attempts made no progress"},
		"operator stops the tick": {long, func(s *sharedState) {
			s.deliver(0, advances)
			s.Must(s.controls.StopTick(s.Context(), "report", "ana"))
			s.at(2 * time.Hour)
		}, alert.Overdue, "stopped", why.Stopped, "stopped by ana; it resumes at the next tick"},
		"period ends despite progress": {long, func(s *sharedState) {
			s.deliver(0, advances)
			s.retry(7, advances)
		}, alert.Overdue, "overdue", why.Overdue, "period has ended, and it resumes at the next tick"},
		"cursor never ends": {frequent, func(s *sharedState) {
			for at := time.Duration(0); at <= time.Hour; at += 30 * time.Minute {
				s.deliver(at, advances)
				s.retry(2, advances)
			}
		}, alert.Overdue, "overdue", why.Overdue, "until an operator pauses"},
		"newer ticks replace a failing tick": {frequent, func(s *sharedState) {
			for at := time.Duration(0); at <= time.Hour; at += 30 * time.Minute {
				s.deliver(at, fails)
			}
		}, alert.Overdue, "overdue", why.Overdue, "still retrying"},
		"overdue tick is paused": {long, func(s *sharedState) {
			s.deliver(0, fails)
			s.retry(7, fails)
			s.pause(time.Hour)
		}, alert.Healthy, "paused", why.Paused, "paused by ana"},
		"deployment removes FinishWithin": {long, func(s *sharedState) {
			s.deliver(0, advances)
			s.job.Spec.FinishWithin = 0
			s.deploy()
			s.at(10 * time.Minute)
		}, alert.Overdue, "idle", why.OutOfTime, "did not complete this tick"},
	} {
		t.Run(name, func(t *testing.T) {
			inSteppedStack(t, func(steps *stepped) {
				s := newSharedState(steps, c.spec)
				c.given(s)
				status, diagnosis, text := s.inspect()
				time.Sleep(s.Account.ClockAhead)
				s.check()
				records, err := s.Observer.Alerts.Load(s.Context())
				s.Must(err)
				sent := records["report"]

				want, reason := alert.Healthy, ""
				switch {
				case status.Overdue:
					want, reason = alert.Overdue, status.OverdueCause
				case status.Failure != "":
					want, reason = alert.Failing, status.Failure
				case status.Disabled && !s.job.Disabled:
					want = alert.Disabled
				}
				if sent.State != want || !strings.HasSuffix(sent.Reason, reason) || diagnosis.Failure != status.Failure || diagnosis.OverdueCause != status.OverdueCause {
					s.Errorf("they disagree:\nobserver: %s: %s\nwhy: %q, %q\n%s", sent.State, sent.Reason, diagnosis.Failure, diagnosis.OverdueCause, text)
				}
				if alerted := slices.Contains([]string{"overdue", "failing", "disabled"}, status.Health); alerted != (sent.State != alert.Healthy) || alerted && status.Health != string(sent.State) {
					s.Errorf("health is %s, but the alert state is %q", status.Health, string(sent.State))
				}
				if first := s.first.Format(time.RFC3339); sent.State == alert.Overdue && status.Done.IsZero() && !strings.Contains(sent.Reason, "tick "+first) {
					s.Errorf("the alert does not name the first tick: %s", sent.Reason)
				}
				if sent.State != c.alert || string(status.State) != c.state || diagnosis.Reason != c.reason {
					s.Errorf("alert %q, state %s, reason %s; want %q, %s, %s\n%s", string(sent.State), status.State, diagnosis.Reason, string(c.alert), c.state, c.reason, text)
				}
				if !strings.Contains(text, c.text) || c.alert != alert.Healthy && !strings.Contains(sent.Reason, c.text) {
					s.Errorf("%q is missing:\nobserver: %s\n%s", c.text, sent.Reason, text)
				}
			})
		})
	}
}
