package observer_test

// This file has the faults and the operator's commands of tests in which a stack runs on the
// simulation's clock. Every time.Duration that stands for a time counts from night.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

const (
	jobName      = "report"
	stackCommand = "solotick --stack solotick --region us-east-1" // starts the commands in alerts
)

// function is a job's deployed code and settings.
type function struct {
	spec        job.Spec
	work, final singleton.Work
	ordered     bool // see singleton.WithTickOrder
}

// trouble is a fault that lasts for some time.
type trouble string

// The troubles that need no help from the handler.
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

func (a sentAlert) onlySkips() bool { return strings.HasSuffix(a.subject, "skipped items") }

type stack struct {
	*simulation.Installation
	controls *control.Controls

	mu          sync.Mutex
	troubles    []troubleWindow
	completedAt map[time.Duration]time.Time // by the time of an alert
	intervened  []time.Duration             // when an operator paused or resumed the job, or edited its progress
}

func oneSecond([]byte) []time.Duration { return []time.Duration{time.Second} }

// simulate starts a test just before the last full check that precedes the first tick. The stack has no
// jobs. Events and invocations take a second to arrive, and none is retried.
func simulate(t *testing.T, test func(*stack)) {
	t.Helper()
	options := simulation.Options{Stack: true, Start: night.Add(-overdue.Every - time.Second)}
	simulation.Run(t, options, func(simulated *simulation.Installation) {
		s := &stack{Installation: simulated, controls: control.New(simulated.Locks), completedAt: map[time.Duration]time.Time{}}
		s.Must(dynamotest.CreateTable(s.Context(), s.DB.Client(), "data", "pk", ""))
		s.Transit = oneSecond
		s.OtherObserver = s.observe
		receive := s.Account.OnPublish
		s.Account.OnPublish = func(m accounttest.Message) {
			s.locked(func() { s.completedAt[elapsed()] = s.Completed(jobName) })
			receive(m)
		}
		s.deployedAt(-time.Hour)
		s.suffer(deliveriesLost, -time.Hour, 0)
		test(s)
	})
}

// inStack deploys one job, whose first tick is at night.
func inStack(t *testing.T, fn function, test func(s *stack)) {
	t.Helper()
	fn.spec.Name = jobName
	fn.spec.Timeout = cmp.Or(fn.spec.Timeout, job.DefaultTimeout)
	simulate(t, func(s *stack) {
		s.Must(fn.spec.Validate())
		f := s.Function(jobName)
		f.Work = fn.work
		if fn.spec.Partitions > 0 {
			f.Final = fn.final
		}
		if fn.ordered {
			f.Options = append(f.Options, singleton.WithTickOrder())
		}
		s.checkEvery(overdue.Every)
		if fn.spec.FinishWithin > 0 {
			s.checkEvery(overdue.WorkEvery)
		}
		s.deploy(fn.spec, elapsed())
		test(s)
	})
}

func (s *stack) observe(ctx context.Context, event []byte) error {
	if s.has(observerDown) {
		return nil
	}
	if err := s.Observer.Handle(ctx, event); err != nil {
		s.Note("observer: %v", err)
	}
	return nil
}

func (s *stack) checkEvery(period time.Duration) { s.Edit(func() { s.CheckEvery = period }) }

// deployedAt sets the time at which the manifest was stored. Call it before the first check.
func (s *stack) deployedAt(at time.Duration) {
	s.Edit(func() { s.Account.Cloud.Deployed = func() time.Time { return night.Add(at) } })
}

// deploy deploys the job of inStack. Its schedule keeps the troubles that it has at the given time.
func (s *stack) deploy(spec job.Spec, at time.Duration) {
	s.DeployJob(manifest.Job{Spec: spec, Observer: installation.Observer})
	switch {
	case s.had(scheduleDeleted, at, at):
		s.DeleteTrigger(jobName)
	case s.had(scheduleDisabled, at, at):
		s.Disable(jobName)
	}
}

// deployed returns the current settings of the job of inStack.
func (s *stack) deployed() job.Spec {
	spec := s.Account.Cloud.Manifest().Jobs[0].Spec
	spec.ExpectedInterval = 0 // the manifest derives it; in the job's code, it would limit the first interval
	return spec
}

// suffer schedules a trouble. Its start and end precede a tick or a check of the same instant.
func (s *stack) suffer(what trouble, from, to time.Duration) {
	s.locked(func() { s.troubles = append(s.troubles, troubleWindow{what, from, to}) })
	for _, at := range []time.Duration{from, to} {
		if at <= elapsed() {
			s.apply(what, elapsed())
		} else {
			time.AfterFunc(at-elapsed()-time.Nanosecond, func() { s.apply(what, at) })
		}
	}
}

// apply gives the simulation the state that a trouble has at a time.
func (s *stack) apply(what trouble, at time.Duration) {
	present := s.had(what, at, at)
	switch what {
	case initCrashes:
		f := s.Function(jobName)
		s.Edit(func() { f.Crashes = present })
	case deliveriesLost:
		s.Edit(func() { s.DropTicks = present })
	case scheduleDisabled, scheduleDeleted:
		s.deploy(s.deployed(), at)
	default: // the observer or the handler asks for the trouble
	}
}

func (s *stack) has(what trouble) bool { return s.had(what, elapsed(), elapsed()) }

// had reports whether a trouble is present at any time of an interval.
func (s *stack) had(what trouble, from, to time.Duration) (found bool) {
	s.locked(func() {
		found = slices.ContainsFunc(s.troubles, func(w troubleWindow) bool { return w.trouble == what && w.from <= to && from < w.to })
	})
	return found
}

// runJob invokes a job like `solotick run`, and waits for the result or the function's timeout.
func (s *stack) runJob(name string, tick events.Tick) (singleton.Result, error) {
	out := s.Invoke(name, s.encode(tick))
	return out.Result, out.Err
}

func (s *stack) run(tick events.Tick) (singleton.Result, error) { return s.runJob(jobName, tick) }

// send delivers a tick asynchronously.
func (s *stack) send(tick events.Tick) { s.Send(jobName, s.encode(tick), 0) }

func (s *stack) encode(tick events.Tick) []byte {
	input, err := events.Encode(tick, time.Now())
	if err != nil {
		s.Error(err)
	}
	return input
}

// announce publishes an operator's change to a job if it succeeded, as the CLI does. It returns err.
func (s *stack) announce(name string, action events.Control, err error) error {
	s.Note("OPERATOR %s %s: %v", action, name, err)
	mayHaveApplied := err == nil || errors.Is(err, control.ErrNoAnswer)
	if mayHaveApplied && action != events.ControlStop && action != events.ControlRelease {
		s.locked(func() { s.intervened = append(s.intervened, elapsed()) })
	}
	if err != nil {
		return err
	}

	h := events.Header{Job: name, At: time.Now()}
	if action == events.ControlSkip {
		h.Tick = s.Completed(name)
	}
	return s.Publish(s.Context(), events.ControlChanged{Header: h, Control: action, By: "operator"})
}

func (s *stack) operated(action events.Control, err error) error {
	return s.announce(jobName, action, err)
}

func (s *stack) stopTick() error {
	return s.operated(events.ControlStop, s.controls.StopTick(s.Context(), jobName, "operator"))
}

// pause pauses a job for d, or until it is resumed if d is zero.
func (s *stack) pause(name string, d time.Duration) (control.Pause, error) {
	p := control.Pause{By: "operator", Why: "incident"}
	if d > 0 {
		p.Until = time.Now().Add(d)
	}
	p, err := s.controls.Pause(s.Context(), name, p)
	return p, s.announce(name, events.ControlPause, err)
}

func (s *stack) pauseFor(name string, d time.Duration) error {
	_, err := s.pause(name, d)
	return err
}

func (s *stack) look() control.State { return s.state(jobName) }

func (s *stack) state(name string) control.State {
	s.Helper()
	state, err := s.controls.Look(s.Context(), name)
	s.Must(err)
	return state
}

// invokedSince returns the invocations that arrived at or after a time.
func (s *stack) invokedSince(at time.Duration) []*simulation.Process {
	return slices.DeleteFunc(s.Processes(), func(p *simulation.Process) bool { return arrival(p) < at })
}

func arrival(p *simulation.Process) time.Duration { return p.Arrived.Sub(night) }

func (s *stack) allAlerts() (all []sentAlert) {
	for _, m := range s.Messages() {
		a := sentAlert{at: m.At.Sub(night), subject: m.Subject, text: m.Text}
		s.locked(func() { a.completed = s.completedAt[a.at] })
		all = append(all, a)
	}
	return all
}

// alertsSince omits the alerts that report only skipped items.
func (s *stack) alertsSince(at time.Duration) []sentAlert {
	return slices.DeleteFunc(s.allAlerts(), func(a sentAlert) bool { return a.at < at || a.onlySkips() })
}

func (s *stack) problemsSince(at time.Duration) []sentAlert {
	return slices.DeleteFunc(s.alertsSince(at), sentAlert.recovery)
}

// Completed returns a job's last completed tick, or zero. It sends no request, so no fault affects it.
func (s *stack) Completed(name string) time.Time {
	ms, err := attribute.Integer(s.DB.Item(installation.Name, simulation.LockKey(name))[lockitem.AttrTick])
	if err != nil {
		return time.Time{}
	}
	return time.UnixMilli(ms).UTC()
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
