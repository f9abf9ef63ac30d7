package acceptance

// This file draws and causes the incidents of TestAdviceProperties.

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/ops/operator"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/singleton"
)

// An incidentPlan is one job, the faults that it suffers, and how its operator responds.
type incidentPlan struct {
	Kind      string
	Schedule  string
	Scheduler bool
	Alias     bool
	Stack     bool // the job is in a project stack
	Faults    []plannedFault
	Late      bool // the operator first looks after the next tick
	Alerts    bool // the operator starts with the commands in the alerts
	Fleet     bool // the operator prefers run --due to the command for one tick
	Slow      bool // a healthy run needs over half of its timeout

	AlertAfter time.Duration // 0 for the default rule
	Err        error         // of a failing handler
}

// A plannedFault lasts for some ticks. The operator may then apply one of the runbook's procedures.
type plannedFault struct {
	Cause string
	Ticks int
	Lasts bool // the fault also lasts until the pager must have reported it
	Then  string
}

func pick[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

func drawIncident(seed uint64) incidentPlan {
	r := rand.New(rand.NewPCG(seed, 1))
	p := incidentPlan{
		Kind:      pick(r, "plain", "plain", "plain", "wrapped Go", "Go", "long", "long Go", "partitioned", "after"),
		Schedule:  pick(r, simulation.EveryMinute, simulation.FiveMinutes, simulation.Hourly, simulation.Hourly, simulation.Hourly, simulation.Nightly, simulation.Nightly, simulation.Monthly),
		Scheduler: r.IntN(3) == 0,
		Alias:     r.IntN(4) == 0,
		Late:      r.IntN(2) == 0,
		Alerts:    r.IntN(2) == 0,
		Err:       simulation.LongError(seed),
	}
	causes := []string{
		"fail", "fail", "fail", "fail once", "fail once", "kill", "timeout", "init", "outage", "outage", "undelivered",
		"pause", "disable", "delete", "lost events", "bypass", "none",
	}
	if p.Alias && p.Kind != "after" {
		causes = append(causes, "rollback", "rollback")
	}
	procedures := []string{"", "", "", "", "toggle", "deploy", "pause", "reschedule", "repair", "skip", "disappear", "due"}
	if p.catchesUp() {
		causes = append(causes, "bad item", "bad item", "ignore", "ignore", "return early")
	}
	for range 1 + r.IntN(4)/3 {
		p.Faults = append(p.Faults, plannedFault{Cause: pick(r, causes...), Ticks: 1 + r.IntN(3), Lasts: r.IntN(2) == 0, Then: pick(r, procedures...)})
	}
	p.Fleet = r.IntN(2) == 0
	p.AlertAfter = pick(r, 0, 0, 0, 5*time.Minute, 45*time.Minute)
	// A job that catches up can need two handler calls in one invocation, and a slow rerun does not fit into a minute.
	p.Slow = r.IntN(2) == 0 && !p.catchesUp() && p.Schedule != simulation.EveryMinute
	return p
}

// drawStackIncident returns a plan for a Go job in a project stack. It omits the plans in which the job runs
// without the lock, because their procedures are for adopted functions.
func drawStackIncident(seed uint64) incidentPlan {
	bypasses := func(f plannedFault) bool {
		return slices.Contains(unlocked, f.Cause) || slices.Contains(unlocked, f.Then)
	}

	r := rand.New(rand.NewPCG(seed, 2))
	p := drawIncident(r.Uint64())
	for !p.catchesUp() || slices.ContainsFunc(p.Faults, bypasses) {
		p = drawIncident(r.Uint64())
	}

	kinds := []string{"Go", "long Go", "Go with retries", "after", "partitioned"}
	p.Kind = kinds[seed%uint64(len(kinds))]
	p.Stack = true
	p.Scheduler = true
	p.Alias = false
	return p
}

func (p incidentPlan) catchesUp() bool { return p.Kind != "plain" && p.Kind != "wrapped Go" }

// An incident is a plan in progress.
type incident struct {
	*simulation.Installation
	plan   incidentPlan
	job    *simulation.Function
	source *simulation.Function // has the trigger; it differs from job only for after
	grace  time.Duration        // from a due time until its tick is overdue
	client *operator.Client
	lock   string // the name of the job's lock

	periods []faultPeriod
	unseen  []faultPeriod // due times that no check saw overdue before a completion whose event was lost
	// restarted has the half-done ticks that lost their cursor, and those whose retries bypassed the lock.
	// The manual warns that they start over.
	restarted []simulation.Due
	forgotten []time.Time // see [onCall.mayBeForgotten]
}

// unlocked lists the causes and procedures during which the function runs without the lock.
var unlocked = []string{"bypass", "disappear", "rollback"}

// A faultPeriod is the time during which a cause or procedure applied.
type faultPeriod struct {
	name     string
	from, to time.Time
	// doneBefore and doneAfter are the last completed tick at each end.
	doneBefore, doneAfter time.Time
}

// includes also accepts a due time whose run or retry the period may have affected.
func (p faultPeriod) includes(due time.Time) bool {
	return due.After(p.from.Add(-time.Minute)) && !due.After(p.to)
}

func newIncident(s *simulation.Installation, p incidentPlan) *incident {
	f := &simulation.Function{Name: "report", Schedule: p.Schedule, Scheduler: p.Scheduler, FailAt: 1, Err: p.Err}
	i := &incident{Installation: s, plan: p, job: f, source: f}
	if p.catchesUp() {
		f.Items = 3
	}
	if p.Slow {
		f.Timeout = time.Minute
		f.Takes = 32 * time.Second // the run ends before second 40, when the test audits it
	}
	switch p.Kind {
	case "wrapped Go":
		f.Runtime = simulation.GoWrap
	case "Go":
		f.Runtime = simulation.GoStart
	case "Go with retries":
		f.Runtime, f.Spec = simulation.GoStart, `{"retries":2}`
	case "long":
		f.Spec = longSpec
	case "long Go":
		f.Runtime, f.Spec = simulation.GoStart, longSpec
	case "partitioned":
		f.Spec = `{"finishWithin":"1h","partitions":2}`
	case "after":
		i.source = &simulation.Function{Name: "import", Spec: longSpec, Schedule: p.Schedule, Scheduler: p.Scheduler}
		f.Spec, f.Schedule = `{"finishWithin":"1h","after":"import"}`, ""
	}
	if p.Alias && p.Kind != "after" { // the observer invokes $LATEST
		f.Alias = "live"
	}
	if p.AlertAfter > 0 {
		f.Variables = alertAfter(p.AlertAfter.String())
	}
	if p.Stack {
		f.Runtime = simulation.GoStack
		i.source.Runtime = simulation.GoStack
	}

	if i.source != f {
		s.Deploy(i.source)
	}
	s.Deploy(f)

	client, jobs := s.Client("report")
	i.client, i.lock = client, jobs[0].Spec.Name
	graceOf := func(name string) time.Duration {
		j := s.Job(name)
		return max(j.RetryWindow, j.Spec.FinishWithin)
	}
	i.grace = graceOf("report")
	if i.source != f {
		i.grace += graceOf("import")
	}
	return i
}

// during records the period of an action.
func (i *incident) during(name string, action func()) {
	p := faultPeriod{name: name, from: time.Now(), doneBefore: i.lastCompleted()}
	i.Note("%s", name)
	action()
	p.to = time.Now()
	p.doneAfter = i.lastCompleted()
	i.periods = append(i.periods, p)
}

// lastCompleted returns the completed tick on the job's lock item.
func (i *incident) lastCompleted() time.Time {
	lock, err := i.client.Look(i.Context(), i.lock)
	i.Must(err)
	return lock.Tick
}

// dueDuring reports whether a time is within a period with one of the names.
func (i *incident) dueDuring(at time.Time, names ...string) bool {
	return i.anyPeriod(func(p faultPeriod) bool { return p.includes(at) }, names...)
}

// anyPeriod reports whether a period with one of the names satisfies a condition.
func (i *incident) anyPeriod(condition func(faultPeriod) bool, names ...string) bool {
	return slices.ContainsFunc(i.periods, func(p faultPeriod) bool { return slices.Contains(names, p.name) && condition(p) })
}

// runDue runs a command that has --due. It answers no to the second question if the function has run
// without the lock, as that question asks.
func (i *incident) runDue(command string) simulation.Output {
	if i.anyPeriod(func(faultPeriod) bool { return true }, unlocked...) {
		command += " --yes" // answers only the first question with yes
	}
	return i.Want(exitOK, command)
}

func (i *incident) inject(fault plannedFault) {
	watch := i.watchPager(fault.Cause)
	i.during(fault.Cause, func() {
		i.cause(fault.Cause, func() {
			if fault.Lasts {
				watch.awaitDeadline()
			}
			i.Until(later(time.Now(), watch.afterTicks(fault.Ticks)))
			watch.check()
		})
	})
	if fault.Then != "" {
		i.during(fault.Then, func() { i.procedure(fault.Then) })
	}
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// cause applies a fault while wait runs.
func (i *incident) cause(name string, wait func()) {
	f := i.job
	while := func(flag *bool) {
		*flag = true
		wait()
		*flag = false
	}
	switch name {
	case "none":
	case "fail":
		while(&f.Fails)
	case "fail once":
		f.FailingAttempts = 1
		wait()
		f.FailingAttempts = 0
	case "init":
		while(&f.Crashes)
	case "undelivered":
		while(&i.DropTicks)
	case "ignore":
		while(&f.IgnoresError)
	case "kill":
		i.replaceHandler(simulation.ErrKilled, wait)
	case "return early": // a guard skips the loop that a failed run has started
		i.Until(i.NextDue(f, time.Now()).Add(-time.Minute))
		f.Fails = true
		i.Pass(time.Minute)
		f.Fails = false
		i.replaceHandler(nil, i.untilCompleted)
	case "timeout":
		usual := f.Takes
		f.Takes = time.Minute
		wait()
		f.Takes = usual
	case "bad item":
		f.BadItem = func(item int) bool { return item == 1 }
		wait()
		f.BadItem = nil
	case "lost events":
		i.Copies = simulation.LoseEvents
		began := time.Now()
		while(&f.Fails)
		i.noteUnseen(began)
		i.PassTicks(f, 1)
		i.Copies = nil
	case "outage":
		end := i.TableOutage()
		wait()
		end()
	default:
		i.operate(name, wait)
	}
}

// noteUnseen records the ticks of a fault that has just ended, if the next completion precedes the first
// check that would see them overdue.
func (i *incident) noteUnseen(began time.Time) {
	now := time.Now()
	completion := later(now, i.NextDue(i.job, now).Add(-time.Minute)) // at the earliest
	lastCheck := completion.Truncate(overdue.Every)
	i.unseen = append(i.unseen, faultPeriod{from: later(began, lastCheck.Add(time.Minute-i.grace)), to: now})
}

// operate applies a change of an operator or a deployment while wait runs.
func (i *incident) operate(name string, wait func()) {
	f := i.job
	switch name {
	case "pause":
		i.Want(exitOK, "pause report --reason repair")
		wait()
		i.Want(exitOK, "resume report")
	case "disable":
		i.Disable(i.source.Name)
		wait()
		i.Enable(i.source.Name)
	case "delete":
		i.DeleteTrigger(i.source.Name)
		wait()
		i.Deploy(i.source)
	case "rollback":
		i.noteRestarts()
		i.notePendingRetries()
		i.RollBackAlias(f)
		wait()
		i.endBypass()
	case "bypass":
		i.noteRestarts()
		i.notePendingRetries()
		i.beginBypass()
		wait()
		i.endBypass()
	default:
		i.Fatalf("unknown cause %q", name)
	}
}

func (i *incident) replaceHandler(result error, wait func()) {
	i.job.Work = func(context.Context, *singleton.Run) error { return result }
	wait()
	i.job.Work = nil
}

// untilCompleted waits for the retries of a failed tick, but not for the next tick. A handler that returned
// early in that tick would start no loop, which is indistinguishable from having no work.
func (i *incident) untilCompleted() {
	limit := i.NextDue(i.job, time.Now()).Add(-time.Minute)
	if retried := time.Now().Add(5 * time.Minute); retried.Before(limit) {
		limit = retried
	}
	i.Until(limit)
}

// procedure does what an operator or a deployment may do right after a fault.
func (i *incident) procedure(name string) {
	repair := func() { i.Pass(12 * time.Minute) }
	switch name {
	case "toggle":
		i.operate("disable", repair)
	case "pause":
		i.operate("pause", repair)
	case "disappear":
		i.operate("bypass", repair)
	case "deploy":
		i.Deploy(i.job)
	case "reschedule":
		i.Reschedule(i.source, movedSchedule(i.source.Schedule))
		repair() // the observer sees the schedule
	case "repair":
		i.repairLock()
	case "skip": // fails if no tick is unfinished
		i.Shell("progress report --skip --reason 'the source data is lost'")
	case "due":
		i.runDue("run --due")
	default:
		i.Fatalf("unknown procedure %q", name)
	}
}

// movedSchedule returns another schedule with a similar period.
func movedSchedule(expression string) string {
	for _, pair := range [][2]string{
		{simulation.EveryMinute, "cron(0/2 * * * ? *)"},
		{simulation.FiveMinutes, "cron(2/5 * * * ? *)"},
		{simulation.Hourly, "cron(45 * * * ? *)"},
		{simulation.Nightly, "cron(0 1 * * ? *)"},
		{simulation.Monthly, "cron(0 1 3 * ? *)"},
	} {
		if at := slices.Index(pair[:], expression); at >= 0 {
			return pair[1-at]
		}
	}
	return expression
}
