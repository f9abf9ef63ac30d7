package observer

// This file simulates a deployed stack on virtual time. The job's runner, the observer and the
// alerts are real. Scheduler, Lambda, EventBridge, SNS and Parameter Store come from package
// accounttest.

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/deployed/installation"
	"github.com/solotick/solotick/internal/deployed/wiring"
	"github.com/solotick/solotick/internal/describe"
	"github.com/solotick/solotick/internal/overdue"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/internal/schedule"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/control"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/manifest"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

const (
	jobName = "report"
	day     = 24 * time.Hour
)

// night is the first tick. Every time.Duration that stands for a time counts from it.
var night = time.Date(2000, 1, 3, 2, 0, 0, 0, time.UTC)

func elapsed() time.Duration { return time.Since(night) }

func until(at time.Duration) { time.Sleep(at - elapsed()) }

// function is a job's deployed code and settings.
type function struct {
	spec        job.Spec
	work, final singleton.Work
	ordered     bool // see singleton.WithTickOrder
}

// trouble is a fault that lasts for some time.
type trouble string

// The troubles that the stack simulates by itself.
const (
	initCrashes      trouble = "init crashes"
	scheduleDisabled trouble = "schedule disabled" // in Scheduler, without a deployment
	scheduleDeleted  trouble = "schedule deleted"
	deliveriesLost   trouble = "deliveries lost"
	observerDown     trouble = "observer down"
)

type troubleWindow struct {
	trouble  trouble
	from, to time.Duration
}

type sentAlert struct {
	at            time.Duration
	subject, text string
	completed     time.Time // the last completed tick at that time
}

func (a sentAlert) String() string {
	line, _, _ := strings.Cut(a.text, "\n")
	return fmt.Sprintf("%s %q", a.at.Round(time.Second), line)
}

func (a sentAlert) recovery() bool { return strings.HasSuffix(a.subject, "recovered") }

type stack struct {
	*singletontest.World
	operator *control.Controls
	observer *Observer
	running  sync.WaitGroup

	mu sync.Mutex
	fn function
	// transit returns the delay of each copy of an event or asynchronous invocation.
	transit     func(salt int) []time.Duration
	troubles    []troubleWindow
	invocations []*invocation
	alerts      []sentAlert
	skipAlerts  []sentAlert // alerts that report only skipped items
	trace       []string
	intervened  []time.Duration // when an operator paused or resumed the job, or edited its progress
	over        bool
}

// simulate creates a stack without jobs, and starts the test ten minutes before the first tick.
// Events and invocations take a second to arrive. The context is canceled when the test returns. A
// failed test logs the stack's trace.
func simulate(t *testing.T, test func(context.Context, *stack)) {
	t.Helper()
	singletontest.Test(t, func(w *singletontest.World) {
		s := &stack{World: w, operator: control.New(w.Process().Locks())}
		s.transit = func(int) []time.Duration { return []time.Duration{time.Second} }
		w.CreateTable("data", "pk", "")
		until(-10 * time.Minute)
		ctx, cancel := context.WithCancel(w.T.Context())
		w.T.Cleanup(s.running.Wait) // killed invocations return only after the world has ended
		defer func() {
			cancel()
			s.locked(func() {
				if s.over = true; w.T.Failed() {
					w.T.Logf("trace:\n%s", strings.Join(s.trace[max(0, len(s.trace)-1000):], "\n"))
				}
			})
		}()
		test(ctx, s)
	})
}

// inStack deploys a function with shared monitoring.
func inStack(t *testing.T, fn function, test func(s *stack)) {
	t.Helper()
	fn.spec.Name, fn.spec.Timeout = jobName, cmp.Or(fn.spec.Timeout, job.DefaultTimeout)
	due, err := schedule.Parse(fn.spec.Schedule, "")
	if err = errors.Join(err, fn.spec.Validate()); err != nil {
		t.Fatal(err)
	}
	simulate(t, func(ctx context.Context, s *stack) {
		s.fn = fn
		s.startObserver(s.newAccount(func() []manifest.Job { //nolint:contextcheck // an invocation outlives its request
			return []manifest.Job{{Spec: s.deployed().spec, Function: "function", Schedule: "schedule", Observer: "observer"}}
		}))
		s.running.Go(func() { s.scheduleChecks(ctx) })
		s.running.Go(func() {
			for at := night; sleep(ctx, time.Until(at)) == nil; at = due.From(night).Next(at) {
				if !s.has(scheduleDisabled) && !s.has(scheduleDeleted) && !s.has(deliveriesLost) {
					s.invokeLater(s.encode(singletontest.At(at))) //nolint:contextcheck // an invocation outlives its request
				}
			}
		})
		test(s)
	})
}

// startObserver creates the observer. The account serves its requests to all services except DynamoDB.
func (s *stack) startObserver(account *accounttest.Account) {
	app := &wiring.App{Locks: s.Process().Locks(), PartitionKey: "pk", SortKey: "sk", Logger: slog.New(slog.DiscardHandler), AWS: account.Config()}
	env := map[string]string{installation.TopicVariable: "topic", "AWS_LAMBDA_FUNCTION_NAME": "observer", describe.Manifest: "/solotick/test/jobs"}
	o, err := New(func(name string) string { return env[name] }, app, s.Client())
	s.must(err)
	s.observer = o
}

// scheduleChecks is the observer's schedule. Each check starts 20 seconds after it is due.
func (s *stack) scheduleChecks(ctx context.Context) {
	every := overdue.Every
	if s.deployed().spec.FinishWithin > 0 {
		every = overdue.WorkEvery
	}
	for at := time.Now(); sleep(ctx, time.Until(at)+20*time.Second) == nil; at = at.Add(every) {
		input, _ := json.Marshal(overdue.Input{
			Jobs: []overdue.JobEntry{overdue.NewJob(s.deployed().spec, 0, false)}, Schedules: map[string]string{jobName: "schedule"}, Time: at.UTC().Format(time.RFC3339),
		})
		s.running.Go(func() { s.observe(input) }) //nolint:contextcheck // a check finishes even if the schedule ends
	}
}

func (s *stack) observe(input []byte) {
	if s.has(observerDown) {
		return
	}
	if err := s.observer.Handle(s.T.Context(), input); err != nil {
		s.tracef("observer: %v", err)
	}
}

// newAccount returns an account whose manifest lists the given jobs, and which records alerts.
func (s *stack) newAccount(jobs func() []manifest.Job) *accounttest.Account {
	a := accounttest.New()
	a.Cloud.Manifest = func() manifest.Manifest { return manifest.Manifest{Table: manifest.Table{Name: "locks"}, Jobs: jobs()} }
	a.Cloud.Deployed = func() time.Time { return night.Add(-time.Hour) }
	a.OnInvoke = func(_ string, input []byte) { s.invokeLater(input) }
	a.OnPublish = s.recordAlert
	a.Drift = func(j *manifest.Job) {
		if j.Disabled = s.has(scheduleDisabled); s.has(scheduleDeleted) {
			j.Schedule = ""
		}
	}
	return a
}

func (s *stack) recordAlert(m accounttest.Message) {
	a := sentAlert{elapsed(), m.Subject, m.Text, s.Completed(jobName)}
	s.locked(func() {
		if strings.HasSuffix(a.subject, "skipped items") {
			s.skipAlerts = append(s.skipAlerts, a)
		} else {
			s.alerts = append(s.alerts, a)
		}
	})
	s.tracef("ALERT %s", a)
}

func (s *stack) transmit(salt int, receive func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.over {
		return
	}
	for _, delay := range s.transit(salt) {
		s.running.Go(func() {
			if sleep(s.T.Context(), delay) == nil {
				receive()
			}
		})
	}
}

// announce publishes an operator's change to a job if it succeeded, as the CLI does. It returns err.
func (s *stack) announce(name string, action events.Control, err error) error {
	if s.tracef("OPERATOR %s %s: %v", action, name, err); err != nil {
		return err
	}
	h := events.Header{Job: name, At: time.Now()}
	if action == events.ControlSkip {
		h.Tick = s.Completed(name)
	}
	if action != events.ControlStop && action != events.ControlRelease {
		s.locked(func() { s.intervened = append(s.intervened, elapsed()) })
	}
	return s.publish(s.T.Context(), events.ControlChanged{Header: h, Control: action, By: "operator"})
}

func (s *stack) operated(action events.Control, err error) error {
	return s.announce(jobName, action, err)
}

func (s *stack) stopTick() error {
	return s.operated(events.ControlStop, s.operator.StopTick(s.T.Context(), jobName, "operator"))
}

// pause pauses the job for d, or until it is resumed if d is zero.
func (s *stack) pause(d time.Duration) (control.Pause, error) {
	p := control.Pause{By: "operator", Why: "incident"}
	if d > 0 {
		p.Until = time.Now().Add(d)
	}
	p, err := s.operator.Pause(s.T.Context(), jobName, p)
	return p, s.operated(events.ControlPause, err)
}

func (s *stack) look() control.State { return s.state(jobName) }

func (s *stack) state(name string) control.State {
	s.T.Helper()
	state, err := s.operator.Look(s.T.Context(), name)
	s.must(err)
	return state
}

// suffer schedules a trouble.
func (s *stack) suffer(what trouble, from, to time.Duration) {
	s.locked(func() { s.troubles = append(s.troubles, troubleWindow{what, from, to}) })
}

func (s *stack) has(what trouble) bool { return s.had(what, elapsed()) }

// had reports whether a trouble was present at any time since the given time.
func (s *stack) had(what trouble, since time.Duration) (found bool) {
	now := elapsed()
	s.locked(func() {
		found = slices.ContainsFunc(s.troubles, func(w troubleWindow) bool { return w.trouble == what && w.from <= now && since < w.to })
	})
	return found
}

func (s *stack) deployed() (fn function) {
	s.locked(func() { fn = s.fn })
	return fn
}

// invokedSince returns the invocations that arrived at or after a time.
func (s *stack) invokedSince(at time.Duration) (list []*invocation) {
	s.locked(func() { list = slices.Clone(s.invocations) })
	return slices.DeleteFunc(list, func(i *invocation) bool { return i.arrived < at })
}

func (s *stack) alertsSince(at time.Duration) (list []sentAlert) {
	s.locked(func() { list = slices.Clone(s.alerts) })
	return slices.DeleteFunc(list, func(a sentAlert) bool { return a.at < at })
}

func (s *stack) problemsSince(at time.Duration) []sentAlert {
	return slices.DeleteFunc(s.alertsSince(at), sentAlert.recovery)
}

// completed reports whether a tick or a later tick is completed.
func (s *stack) completed(tick time.Duration) bool {
	return !s.Completed(jobName).Before(night.Add(tick))
}

// completes waits until a tick is completed, and reports false if the deadline comes first.
func (s *stack) completes(tick, deadline time.Duration) bool {
	return eventually(deadline, func() bool { return s.completed(tick) })
}

func eventually(deadline time.Duration, done func() bool) bool {
	for ; !done(); time.Sleep(time.Second) {
		if elapsed() >= deadline {
			return false
		}
	}
	return true
}

func (s *stack) locked(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
}

func (s *stack) tracef(format string, args ...any) {
	line := fmt.Sprintf("%s %s", elapsed().Round(time.Millisecond), fmt.Sprintf(format, args...))
	s.locked(func() { s.trace = append(s.trace, line) })
}

func (s *stack) must(err error) {
	s.T.Helper()
	if err != nil {
		s.T.Fatal(err)
	}
}
