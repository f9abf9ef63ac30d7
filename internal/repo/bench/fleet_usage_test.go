//go:build bench && linux

package bench

import (
	"bytes"
	"fmt"
	"maps"
	"net/http/httptest"
	"slices"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/internal/repo/simulation"
	controls "github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

const (
	day       = 24 * time.Hour
	longPause = 35 * day // fills the ledger of a one-minute function

	observerMB = 256
	coreMB     = 1769 // the memory at which Lambda gives a function one whole core
	// observerCPU is the CPU time that the installation's observer can use before it times out.
	observerCPU = observerTimeout * observerMB / coreMB
)

// The last check was over a week ago, so the observer must record that week's ticks, and a reminder is due.
func TestPausedFleetMemory(t *testing.T) {
	const goalMiB = 220
	jobs := scaled(30, 1)
	f := observeFleet(t, build(t, "cmd/observer"), pausedFleet(t, jobs, longPause, 8*day), health.Paused)

	var peak float64
	for range 3 {
		peak = max(peak, f.memoryMiB(installation.Observer, f.check().Environment, peakKiB))
	}
	if messages := f.simulated.Account.Messages; len(messages) != 1 {
		t.Fatalf("got the alerts %v, want one reminder of the pauses", messages)
	}

	what := fmt.Sprintf("observer's peak memory, with %d one-minute functions paused for 35 days", jobs)
	report(t, row{goalFleet, what, fmt.Sprintf("< %d MiB", goalMiB), fmt.Sprintf("%.0f MiB", peak), check(peak < goalMiB)})
}

func TestObserverCPU(t *testing.T) {
	const goal = 50 * time.Millisecond
	jobs := scaled(30, 1)
	bootstrap := build(t, "cmd/observer")
	paused := func(jobs int, pause time.Duration) observedFleet {
		return observeFleet(t, bootstrap, pausedFleet(t, jobs, pause, overdue.Every), health.Paused)
	}

	const oneDay, manyDays = "1 function paused for a day", "1 function paused for 35 days"
	fleets := map[string]observedFleet{oneDay: paused(1, day), manyDays: paused(1, longPause)}
	fleets[fmt.Sprint(jobs, " functions paused for 35 days")] = paused(jobs, longPause)
	fleets[fmt.Sprint(jobs, " healthy functions")] = observeFleet(t, bootstrap, healthyFleet(t, jobs), health.Healthy)

	names := slices.Sorted(maps.Keys(fleets))
	times := samples(scaled(5, 1), names, func(name string) time.Duration { return fleets[name].checkCPU() })
	for _, name := range names {
		used := time.Duration(median(times[name]))
		measured := fmt.Sprintf("%d ms, %.1f%% of Lambda's limit", used.Milliseconds(), 100*ratio(used, observerCPU))
		report(t, row{goalFleet, "CPU time of a check: " + name, "", measured, control})
	}

	added := time.Duration(median(times[manyDays]) - median(times[oneDay]))
	report(t, row{
		goalFleet, "CPU time that the longer pause adds for 1 function", fmt.Sprintf("≤ %d ms", goal.Milliseconds()),
		fmt.Sprintf("%d ms", added.Milliseconds()), check(added <= goal),
	})
}

// observedFleet runs the observer's executable, in real time, against the account that a simulation has left.
type observedFleet struct {
	*service
	simulated *simulation.Installation
	level     health.Level // of every job
}

func observeFleet(t *testing.T, bootstrap string, simulated *simulation.Installation, level health.Level) observedFleet {
	t.Helper()

	// The simulation has ended, so it must receive no more events or messages.
	simulated.Account.Cloud.Rule = func([]byte) {}
	simulated.Account.OnPublish = nil
	simulated.Account.Messages = nil
	endpoint := httptest.NewServer(simulated.Account)
	t.Cleanup(endpoint.Close)

	env := map[string]string{
		"AWS_ENDPOINT_URL": endpoint.URL, "DYNAMODB_ENDPOINT": endpoint.URL, "AWS_EC2_METADATA_DISABLED": "true",
		"SOLOTICK_LOCK_TABLE": installation.Name, "SOLOTICK_LOCK_SORT_KEY": "sk", "GOMAXPROCS": "2",
	}
	maps.Copy(env, simulated.Env)
	delete(env, "AWS_LAMBDA_FUNCTION_NAME") // Lambda sets it

	s, _ := newService(t)
	if err := s.Create(lambda.Function{Name: installation.Observer, Bootstrap: bootstrap, Env: env, MemoryMB: observerMB, Timeout: observerTimeout}); err != nil {
		t.Fatal(err)
	}
	return observedFleet{s, simulated, level}
}

// check runs a full check.
func (f observedFleet) check() lambda.Result {
	f.t.Helper()
	return f.invoke(installation.Observer, `{"overdue":[]}`)
}

// checkCPU returns the CPU time of a new process that runs one check. The process gets a copy of the table, because
// a repeated check would have no ticks left to record.
func (f observedFleet) checkCPU() time.Duration {
	f.t.Helper()
	db := dynamotest.New()
	for entry := range f.simulated.DB.Keep(nil) {
		if err := db.Replay(entry); err != nil {
			f.t.Fatal(err)
		}
	}
	f.simulated.Account.DB = db

	res := f.check()
	defer f.stop(installation.Observer, res)
	if want := fmt.Appendf(nil, `"health":%q`, f.level); !bytes.Contains(res.Log, want) {
		f.t.Fatalf("got the log:\n%s\nwant %s", res.Log, want)
	}

	return processCPU(f.t, f.pid(installation.Observer, res.Environment))
}

// healthyFleet simulates functions that have completed every tick since the last check, up to the real time.
func healthyFleet(t *testing.T, jobs int) *simulation.Installation {
	t.Helper()
	now := time.Now().UTC().Truncate(time.Minute)
	first := now.Add(-overdue.Every)

	return simulateFleet(t, jobs, first, func(s *simulation.Installation, names []string) {
		for tick := first; !tick.After(now); tick = tick.Add(time.Minute) {
			fireAll(s, names, tick)
		}
	})
}

// pausedFleet simulates functions that are paused after one tick. Both durations count back from the real time.
func pausedFleet(t *testing.T, jobs int, pause, sinceCheck time.Duration) *simulation.Installation {
	t.Helper()
	now := time.Now().UTC().Truncate(time.Minute)
	tick := now.Add(-pause)

	return simulateFleet(t, jobs, tick, func(s *simulation.Installation, names []string) {
		fireAll(s, names, tick)
		for _, name := range names {
			_, err := controls.New(s.Locks).Pause(s.Context(), s.Job(name).Spec.Name, controls.Pause{By: simulation.Operator, Why: "season"})
			s.Must(err)
		}
		s.Must(s.Check())

		for _, ago := range []time.Duration{pause / 2, sinceCheck} { // one check records at most 30 days
			s.Until(now.Add(-ago))
			s.Must(s.Check())
		}
	})
}

// simulateFleet deploys plain one-minute functions just before their first tick, and then calls run.
func simulateFleet(t *testing.T, jobs int, first time.Time, run func(s *simulation.Installation, names []string)) (simulated *simulation.Installation) {
	t.Helper()
	simulation.Run(t, simulation.Options{Start: first.Add(-30 * time.Second), Manual: true}, func(s *simulation.Installation) {
		simulated = s
		var names []string
		for i := range jobs {
			f := s.Deploy(&simulation.Function{Name: fmt.Sprint("poll-", i), Schedule: "cron(* * * * ? *)", Scheduler: true})
			s.EditTrigger(f.Name, func(o accounttest.Object) { o["ScheduleExpressionTimezone"] = "Europe/Berlin" })
			names = append(names, f.Name)
		}
		s.Must(s.Check())

		run(s, names)
	})
	return simulated
}

func fireAll(s *simulation.Installation, names []string, tick time.Time) {
	s.Until(tick)
	for _, name := range names {
		s.Fire(name, tick)
	}
	s.Until(tick.Add(3 * time.Second))
}
