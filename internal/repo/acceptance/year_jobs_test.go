//go:build year

package acceptance

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/solotick/solotick/internal/repo/runtest"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/singleton"
)

const (
	yearLongSpec  = `{"finishWithin":"1h"}`
	yearAfterSpec = `{"finishWithin":"1h","after":"import"}`
)

// yearSchedule is a cron schedule. It does not use package schedule, so it can find that package's bugs.
type yearSchedule struct {
	everyHours   int // if set, replaces hour
	hour, minute int
	weekday      int            // 1 is Sunday, as on AWS; 0 is every day
	monthDay     int            // 0 is every day
	zone         *time.Location // nil is UTC
}

func (s yearSchedule) expression() string {
	switch {
	case s.everyHours > 0:
		return fmt.Sprintf("cron(%d 0/%d * * ? *)", s.minute, s.everyHours)
	case s.weekday > 0:
		return fmt.Sprintf("cron(%d %d ? * %d *)", s.minute, s.hour, s.weekday)
	case s.monthDay > 0:
		return fmt.Sprintf("cron(%d %d %d * ? *)", s.minute, s.hour, s.monthDay)
	default:
		return fmt.Sprintf("cron(%d %d * * ? *)", s.minute, s.hour)
	}
}

// isDue reports whether a step has a tick. A skipped local time is not due, and a repeated time is due once.
func (s yearSchedule) isDue(step time.Time) bool {
	local := step.UTC()
	if s.zone != nil {
		local = step.In(s.zone)
	}
	switch {
	case local.Minute() != s.minute:
		return false
	case s.everyHours > 0:
		return local.Hour()%s.everyHours == 0
	case s.weekday > 0 && int(local.Weekday())+1 != s.weekday:
		return false
	case s.monthDay > 0 && local.Day() != s.monthDay:
		return false
	default:
		repeated := local.Add(-time.Hour).Hour() == local.Hour()
		return local.Hour() == s.hour && !repeated
	}
}

// next returns the first due time after now.
func (s yearSchedule) next() time.Time {
	step := time.Now().Truncate(yearStep).Add(yearStep)
	for !s.isDue(step) {
		step = step.Add(yearStep)
	}
	return step
}

// yearJob is a function, its trigger, and the record of the work that it did.
type yearJob struct {
	function   *simulation.Function
	schedule   yearSchedule
	trigger    string // empty if the job runs after another job
	catchesUp  bool   // a run also does the work of the ticks that the job missed
	inPipeline bool
	lockSince  time.Time // when a rename gave the job its lock, or zero

	triggerOff bool
	dropsTicks bool // the trigger is enabled, but delivers nothing
	bypassed   bool // the function runs without the lock
	paused     bool
	retired    bool
	fault      *yearFault

	mu        sync.Mutex // guards the fields that the handler uses
	random    *rand.Rand
	failure   error // if set, the result of every run
	completed bool  // the job has completed a tick under its current lock
	ticks     []*yearTick
}

type yearTick struct {
	due      time.Time
	effects  int  // how often the tick's work was done
	excused  bool // the work may remain undone
	unusual  bool // the job was stopped or had a fault
	bypassed bool // the function ran without the lock
}

func (j *yearJob) isLong() bool  { return j.function.Spec == yearLongSpec }
func (j *yearJob) isPlain() bool { return !j.catchesUp }

// work is the job's handler. It fails 3% of the first attempts, which start in the first minute of their tick.
// A new job has no such failures, because a job without a completed tick pages without waiting for retries.
func (j *yearJob) work(_ context.Context, run *singleton.Run) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.failure != nil {
		return j.failure
	}
	oldTick := run != nil && time.Since(run.Tick) >= yearStep // an operator's rerun can start in any minute
	firstAttempt := time.Now().Minute()%10 == 0 && !oldTick
	if firstAttempt && j.completed && j.random.IntN(100) < 3 {
		return simulation.ErrDown
	}
	j.completed = true
	switch {
	case run == nil: // the function runs without solotick
		j.doLatestTick(time.Now())
	case j.catchesUp:
		j.doTicks(runtest.Since(run), run.Tick)
	default:
		j.doLatestTick(run.Tick)
	}
	return nil
}

func (j *yearJob) doLatestTick(until time.Time) {
	for _, tick := range slices.Backward(j.ticks) {
		if !tick.due.After(until) {
			tick.effects++
			return
		}
	}
}

func (j *yearJob) doTicks(since, until time.Time) {
	for _, tick := range j.ticks {
		if tick.due.After(since) && !tick.due.After(until) {
			tick.effects++
		}
	}
}

func (j *yearJob) setFailure(err error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.failure = err
}

// changeLock records that the job's lock has a new name, and so no completed tick.
func (j *yearJob) changeLock() {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.completed = false
	j.lockSince = time.Now()
}

// recordDue adds a tick. A plain function may drop the tick if it is paused or retired, or its trigger is off.
func (j *yearJob) recordDue(due time.Time) {
	j.mu.Lock()
	defer j.mu.Unlock()
	stopped := j.triggerOff || j.paused || j.retired
	j.ticks = append(j.ticks, &yearTick{due: due, excused: stopped && j.isPlain(), unusual: stopped || j.fault != nil, bypassed: j.bypassed})
}

// ticksWith returns the due times of the ticks that match.
func (j *yearJob) ticksWith(match func(*yearTick) bool) []time.Time {
	j.mu.Lock()
	defer j.mu.Unlock()
	var dues []time.Time
	for _, tick := range j.ticks {
		if match(tick) {
			dues = append(dues, tick.due)
		}
	}
	return dues
}

// lostTicks returns the ticks whose work is still undone after Lambda's retries.
func (j *yearJob) lostTicks() []time.Time {
	return j.ticksWith(func(tick *yearTick) bool {
		return tick.effects == 0 && !tick.excused && time.Since(tick.due) > 9*time.Minute
	})
}

// addJobs deploys the 30 functions.
func (y *year) addJobs() {
	type function = simulation.Function
	berlin := yearSchedule{hour: 2, minute: 30, zone: y.zone("Europe/Berlin")}
	newYork := yearSchedule{hour: 1, minute: 30, zone: y.zone("America/New_York")}
	nightly := yearSchedule{hour: 2}

	y.addJob(yearSchedule{everyHours: 1}, function{Name: "hourly"})
	y.addJob(yearSchedule{everyHours: 6}, function{Name: "six-alias", Alias: "live"})
	y.addJob(yearSchedule{everyHours: 6, minute: 30}, function{Name: "six-go", Runtime: simulation.GoStart})
	y.addJob(berlin, function{Name: "berlin", Scheduler: true})
	y.addJob(newYork, function{Name: "newyork", Scheduler: true})
	y.addJob(berlin, function{Name: "berlin-long", Scheduler: true, Spec: yearLongSpec})
	y.addJob(nightly, function{Name: "import", Spec: yearLongSpec}).inPipeline = true
	y.addJob(nightly, function{Name: "after", Spec: yearAfterSpec}).inPipeline = true
	y.addJob(nightly, function{Name: "daily-go", Runtime: simulation.GoStart})
	y.addJob(yearSchedule{hour: 6}, function{Name: "daily-wrap", Runtime: simulation.GoWrap})
	for i, hour := range []int{2, 6, 2, 18, 2, 6, 2, 18, 2, 6, 2} {
		y.addJob(yearSchedule{hour: hour}, numberedFunction("daily", i))
	}
	for i := range 6 {
		y.addJob(yearSchedule{hour: 6, weekday: 1 + i}, numberedFunction("weekly", i))
	}
	for i, day := range []int{1, 15, 1} {
		y.addJob(yearSchedule{hour: 2, monthDay: day}, numberedFunction("monthly", i))
	}
}

// numberedFunction returns a plain function. Every second function has an alias, and every third uses Scheduler.
func numberedFunction(prefix string, number int) simulation.Function {
	function := simulation.Function{Name: fmt.Sprint(prefix, number), Scheduler: number%3 == 0}
	if number%2 == 1 {
		function.Alias = "live"
	}
	return function
}

func (y *year) zone(name string) *time.Location {
	zone, err := time.LoadLocation(name)
	y.Must(err)
	return zone
}

func (y *year) addJob(schedule yearSchedule, function simulation.Function) *yearJob {
	j := &yearJob{
		function:  &function,
		schedule:  schedule,
		catchesUp: function.Runtime == simulation.GoStart || function.Spec != "",
		random:    y.newRandom(),
	}
	function.Takes = 15 * time.Second
	function.Work = j.work
	if j.isPlain() { // it never asks for its interval, so even a rename needs no start
		function.Variables = []string{deployedDefault}
	}
	y.Deploy(j.function)
	if function.Spec != yearAfterSpec {
		j.trigger = function.Name
		y.createTrigger(j)
	}
	y.jobs = append(y.jobs, j)
	return j
}

func (y *year) createTrigger(j *yearJob) {
	y.Account.Edit(func() {
		if !j.function.Scheduler {
			y.Account.Rule(j.trigger, j.schedule.expression(), j.function.Target(), "")
			return
		}
		schedule := y.Account.Schedule(j.trigger, j.schedule.expression(), j.function.Target(), "")
		if j.schedule.zone != nil {
			schedule["ScheduleExpressionTimezone"] = j.schedule.zone.String()
		}
	})
}

func (y *year) filterJobs(match func(*yearJob) bool) []*yearJob {
	var jobs []*yearJob
	for _, j := range y.jobs {
		if match(j) {
			jobs = append(jobs, j)
		}
	}
	return jobs
}

// findJob returns the job with one of the names, or nil.
func (y *year) findJob(names ...string) *yearJob {
	for _, j := range y.jobs {
		if slices.Contains(names, j.function.Name) {
			return j
		}
	}
	return nil
}

// pickJob returns a random job that matches, runs normally and is not in the pipeline.
func (y *year) pickJob(match func(*yearJob) bool) *yearJob {
	y.Helper()
	jobs := y.filterJobs(func(j *yearJob) bool {
		runsNormally := !j.retired && !j.paused && j.fault == nil
		return runsNormally && !j.inPipeline && match(j)
	})
	if len(jobs) == 0 {
		y.Fatalf("no job fits the action at %s", time.Now())
	}
	return jobs[y.random.IntN(len(jobs))]
}
