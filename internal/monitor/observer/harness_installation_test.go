package observer_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/monitor/discovery"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/ops/diagnose"
	"github.com/solotick/solotick/internal/ops/status"
	"github.com/solotick/solotick/internal/ops/why"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// The tests of this external package run on the simulation.

const (
	nightlyCron = simulation.Nightly
	hourlyCron  = simulation.Hourly
	second      = time.Second
	minute      = time.Minute
	hour        = time.Hour
	day         = simulation.Day
)

var (
	night     = simulation.Night
	midnight  = time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)
	errExport = errors.New("export failed")
)

func elapsed() time.Duration { return time.Since(night) }

func until(at time.Duration) { time.Sleep(at - elapsed()) }

func pick[T any](r *rand.Rand, values ...T) T { return values[r.IntN(len(values))] }

// joinArgs formats a command without quotes. It omits an empty job name.
func joinArgs(args ...string) string {
	return strings.Join(strings.Fields(strings.Join(args, " ")), " ")
}

// stepped is an installation in which only the test's goroutine delivers ticks, events, checks and the
// observer's invocations. Nothing is retried.
type stepped struct {
	*simulation.Installation
	controls *control.Controls
	queue    []invocation // accepted by Lambda, until drain runs them
	held     bool         // invoke leaves the run's events on the bus
}

type invocation struct {
	target  string
	payload []byte
}

// inSteps starts a test at a time.
func inSteps(t *testing.T, start time.Time, test func(*stepped)) {
	t.Helper()
	withOptions(t, simulation.Options{Start: start, Manual: true}, test)
}

func withOptions(t *testing.T, options simulation.Options, test func(*stepped)) {
	t.Helper()
	simulation.Run(t, options, func(installed *simulation.Installation) {
		s := &stepped{Installation: installed, controls: control.New(installed.Locks)}
		s.HoldEvents = true
		s.Intercept = func(target string, payload []byte) bool {
			s.queue = append(s.queue, invocation{target: target, payload: payload})
			return true
		}
		test(s)
	})
}

// inMonitoring starts a test ten minutes before [night].
func inMonitoring(t *testing.T, test func(*stepped)) {
	t.Helper()
	inSteps(t, night.Add(-10*minute), test)
}

// inAccount starts a test at [midnight].
func inAccount(t *testing.T, test func(*stepped)) {
	t.Helper()
	inSteps(t, midnight, test)
}

// inSteppedStack starts a test at [midnight], in a stack with the given jobs.
func inSteppedStack(t *testing.T, test func(*stepped), specs ...job.Spec) {
	t.Helper()
	withOptions(t, simulation.Options{Start: midnight, Manual: true, Stack: true}, func(s *stepped) {
		for _, spec := range specs {
			s.DeployJob(manifest.Job{Spec: spec})
		}
		test(s)
	})
}

// enqueue queues a rule's default event for a function.
func (f *stepped) enqueue(target, rule string, fired time.Time) {
	f.Helper()
	event, err := trigger.Source{ARN: "arn:aws:events:us-east-1:000000000000:rule/" + rule}.Event(fired)
	f.Must(err)
	f.queue = append(f.queue, invocation{target: target, payload: event})
}

// drain runs the queued invocations and those that follow. Any error of the observer fails the test.
func (f *stepped) drain() (results []simulation.Invocation) {
	f.Helper()
	for ; len(f.queue) > 0; f.queue = f.queue[1:] {
		next := f.queue[0]
		if len(results) == 100 {
			f.Fatalf("the invocations do not end: %s %s", next.target, next.payload)
		}
		results = append(results, f.Invoke(next.target, next.payload))
		f.Must(f.DeliverHeld())
	}
	return results
}

func (f *stepped) job(name string) catalog.Job {
	f.Helper()
	j := f.Job(name)
	if j.Problem != "" {
		f.Fatal(j.Problem)
	}
	return j
}

// flush delivers the events on the bus. An event that the observer cannot store stays there.
func (f *stepped) flush() { _ = f.DeliverHeld() }

// invoke runs the function with its trigger's event for a tick. The handler returns result.
func (f *stepped) invoke(j catalog.Job, tick events.Tick, result error) singleton.Outcome {
	f.Helper()
	payload, err := j.Found.Trigger.Event(tick.Time)
	if tick.Source == events.KindManual {
		payload, err = j.Found.Payload(tick)
	}
	f.Must(err)
	target := j.Found.Function.Target()
	f.Function(target).Work = func(context.Context, *singleton.Run) error { return result }
	out := f.Invoke(target, payload)
	if !f.held {
		f.flush()
	}
	return out.Result.Outcome
}

// check runs a full check, and returns its messages.
func (f *stepped) check() []simulation.Message {
	f.Helper()
	f.TakeMessages()
	f.Must(f.Check())
	return f.TakeMessages()
}

// checkAt runs a full check at a time, compares the subjects of its messages, and returns their text.
func (f *stepped) checkAt(at time.Duration, want ...string) (text string) {
	f.Helper()
	until(at)
	f.TakeMessages()
	f.Must(f.Check())
	return f.WantMessages(want...)
}

// poll is like checkAfter, but also compares the subjects of the check's messages. It returns their text.
func (f *stepped) poll(after time.Duration, want ...string) string {
	f.Helper()
	f.checkAfter(after)
	return f.WantMessages(want...)
}

// checkAfter waits, runs a full check and returns its messages. If the account denies an operation, the
// check must fail and must not log its summary.
func (f *stepped) checkAfter(after time.Duration) []simulation.Message {
	f.Helper()
	time.Sleep(after)
	f.TakeMessages()
	f.TakeObserverLog()
	began := time.Now()
	err := f.Check()
	allowed := f.Account.Deny == ""
	if (err == nil) != allowed || strings.Contains(f.ObserverLog(), "jobs looked after") != allowed {
		f.Fatalf("error %v, log %s", err, f.ObserverLog())
	}
	if took := time.Since(began); took > 2*minute {
		f.Errorf("the check took %s of its 5 minutes", took)
	}
	f.wantNoLeak()
	return f.Messages()
}

// run runs a tick of a job without invoking a function or publishing events. The handler returns result.
func (f *stepped) run(spec job.Spec, tick events.Tick, result error) singleton.Outcome {
	f.Helper()
	res, err := singleton.Do(f.Context(), f.Locks, spec, tick, func(context.Context, *singleton.Run) error { return result })
	if !errors.Is(err, result) {
		f.Fatal(res, err)
	}
	return res.Outcome
}

// complete completes a scheduled tick of the current time.
func (f *stepped) complete(spec job.Spec) {
	f.Helper()
	if outcome := f.run(spec, events.Tick{Time: time.Now().Truncate(second), Source: events.KindSchedule}, nil); outcome != singleton.Completed {
		f.Fatal(outcome)
	}
}

// fail runs a tick of the current time, which fails with "disk full".
func (f *stepped) fail(spec job.Spec) {
	f.Helper()
	f.run(spec, tickNow(), errors.New("disk full"))
}

func tickNow() events.Tick { return events.Tick{Time: time.Now().Truncate(second)} }

// wantNoLeak fails the test if an alert, a log line, an item or an error has the value of a variable.
func (f *stepped) wantNoLeak() {
	f.Helper()
	table, err := f.DB.Client().Scan(f.Context(), &dynamodb.ScanInput{TableName: new(installation.Name)})
	f.Must(err)
	stored, err := json.Marshal(table.Items)
	f.Must(err)
	all := fmt.Sprint(string(stored), f.ObserverLog(), f.Messages(), f.TakeObserverErrors())
	if at := strings.Index(all, accounttest.Secret); at >= 0 {
		f.Errorf("a variable leaked: %s", all[max(0, at-300):at+len(accounttest.Secret)])
	}
}

// adopt adds an adopted function with a rule, lets the observer find it, and returns its job.
func (f *stepped) adopt(expression string, variables ...string) catalog.Job {
	f.Helper()
	f.Account.Adopted("export", variables...)
	f.Account.Rule("due", expression, "export", "")
	f.check()
	return f.job("export")
}

// fire waits for a time, and delivers it as a tick of the job's trigger.
func (f *stepped) fire(j catalog.Job, at time.Duration, result error) {
	f.Helper()
	until(at)
	f.invoke(j, events.Tick{Time: night.Add(at)}, result)
}

func (f *stepped) runManually(j catalog.Job, tick time.Time, force bool, result error) singleton.Outcome {
	f.Helper()
	return f.invoke(j, events.Tick{Time: tick, Source: events.KindManual, Force: force}, result)
}

func (f *stepped) announce(j catalog.Job, action events.Control, tick time.Time) {
	f.Helper()
	f.Must(f.Publish(f.Context(), events.ControlChanged{Header: events.Header{Job: j.Spec.Name, Tick: tick, At: time.Now()}, Control: action, By: "ana"}))
	if !f.held {
		f.flush()
	}
}

// pause pauses the job for d, or until resume is called if d is zero.
func (f *stepped) pause(j catalog.Job, d time.Duration) (resume func()) {
	f.Helper()
	p := control.Pause{By: "ana", Why: "repair"}
	if d > 0 {
		p.Until = time.Now().Add(d)
	}
	p, err := f.controls.Pause(f.Context(), j.Spec.Name, p)
	f.Must(err)
	f.announce(j, events.ControlPause, time.Time{})
	return func() {
		f.Must(f.controls.Resume(f.Context(), j.Spec.Name, p.ID))
		f.announce(j, events.ControlResume, time.Time{})
	}
}

func (f *stepped) skip(j catalog.Job, tick time.Duration) {
	f.Helper()
	seen, err := f.controls.Look(f.Context(), j.Spec.Name)
	f.Must(err)
	_, err = f.controls.Skip(f.Context(), seen, night.Add(tick))
	f.Must(err)
	f.announce(j, events.ControlSkip, night.Add(tick))
}

// status returns the result of `solotick status` for a job, and its text.
func (f *stepped) status(j catalog.Job) (status.Status, string) {
	f.Helper()
	c, jobs := f.Client(j.Name())
	all, _, err := status.Read(f.Context(), c, jobs)
	f.Must(err)
	var out strings.Builder
	status.Print(show.Screen{To: &out}, all)
	return all[0], out.String()
}

// why returns the result of `solotick why` for a job, and its text.
func (f *stepped) why(j catalog.Job, at string) (why.Diagnosis, string) {
	f.Helper()
	c, _ := f.Client(discovery.FunctionName(j.Name()))
	d, err := diagnose.Why(f.Context(), c, j.Spec.Name, at, func(args ...string) string { return "solotick " + joinArgs(args...) })
	f.Must(err)
	var out strings.Builder
	d.Print(show.Screen{To: &out})
	return d, out.String()
}

// wantMissed compares the job's missed ticks with entries such as "24h0m0s failed" or "1h0m0s+2".
// The number counts the further ticks of a range.
func (f *stepped) wantMissed(j catalog.Job, want ...string) {
	f.Helper()
	status, text := f.status(j)
	var got []string
	for _, m := range status.Missed {
		entry := m.First.Sub(night).String()
		if m.Count > 1 {
			entry += fmt.Sprint("+", m.Count-1)
		}
		got = append(got, strings.TrimSpace(entry+" "+m.Cause))
	}
	if !slices.Equal(got, want) {
		f.Fatalf("at %s: got the missed ticks %q, want %q\n%s", elapsed(), got, want, text)
	}
}

// forget makes the monitoring state look as if an earlier release had written it.
func (f *stepped) forget(j catalog.Job) {
	f.Helper()
	w, err := f.History.Watched(f.Context(), j.Spec.Name)
	f.Must(err)
	f.Must(f.History.Watch(f.Context(), j.Spec.Name, history.Watched{Fingerprint: w.Fingerprint, Changed: w.Changed, Since: w.Since}))
}

func (f *stepped) contains(text string, words ...string) {
	f.Helper()
	for _, word := range words {
		if !strings.Contains(text, word) {
			f.Errorf("%q is missing from:\n%s", word, text)
		}
	}
}
