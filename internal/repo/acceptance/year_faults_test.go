//go:build year

package acceptance

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/solotick/solotick/internal/monitor/alert"
	"github.com/solotick/solotick/internal/repo/simulation"
)

// yearFault is a problem that must page the operator.
type yearFault struct {
	kind            yearFaultKind
	job             *yearJob
	repair          func()
	paged, repaired bool
}

func (f *yearFault) String() string {
	return fmt.Sprintf("%s, %s, %s", f.job.function.Name, f.job.schedule.expression(), f.kind.name)
}

type yearFaultKind struct {
	name      string
	inject    func(*yearJob) (repair func())
	plainOnly bool
	aliasOnly bool
	needsTick bool // the observer cannot see the fault before the next tick
	inTrigger bool // the repair restores the trigger, which must end the incident
}

// planFaults plans a fault every four days. The first three weeks and the last days have none.
func (y *year) planFaults() {
	down := yearFaultKind{name: "downstream down", inject: y.failRuns, needsTick: true}
	crash := yearFaultKind{name: "bad deployment", inject: y.deployCrash, needsTick: true}
	kinds := []yearFaultKind{
		down,
		crash,
		down,
		{name: "killed", inject: y.killRuns, needsTick: true},
		{name: "undelivered", inject: y.dropTicks, plainOnly: true, needsTick: true},
		{name: "trigger disabled", inject: y.disableTrigger, inTrigger: true},
		down,
		crash,
		{name: "trigger deleted", inject: y.deleteTrigger, plainOnly: true, inTrigger: true},
		{name: "alias without solotick", inject: y.bypassAlias, plainOnly: true, aliasOnly: true, inTrigger: true},
		{name: "invalid settings", inject: y.deployInvalidSpec, plainOnly: true},
	}
	next := y.random.IntN(len(kinds))
	for day := 22; day < 350 && y.date(day+5, 0).Before(y.end); day += 4 {
		kind := kinds[next%len(kinds)]
		next++
		y.at(y.date(day, 9+y.random.IntN(8)), func() { y.injectFault(kind) })
	}
}

// injectFault breaks a job, and requires a page within five hours after the fault becomes visible.
func (y *year) injectFault(kind yearFaultKind) {
	j := y.pickJob(func(j *yearJob) bool { return y.fits(kind, j) })
	f := y.addFault(kind, j, kind.inject(j))
	visible := time.Now()
	if kind.needsTick {
		visible = j.schedule.next()
	}
	y.checkFor(30 * time.Minute)
	y.at(visible, func() { y.checkFor(40 * time.Minute) })
	y.at(visible.Add(5*time.Hour), func() {
		if !f.paged {
			y.violation("no page since %s: %s", visible, f)
			y.repairFault(f)
		}
	})
}

// fits reports whether a job can have a fault, and recover from it before the end.
func (y *year) fits(kind yearFaultKind, j *yearJob) bool {
	switch {
	case kind.plainOnly && !j.isPlain():
		return false
	case kind.aliasOnly && j.function.Alias == "":
		return false
	default:
		return j.schedule.next().Add(2 * yearDay).Before(y.end)
	}
}

func (y *year) addFault(kind yearFaultKind, j *yearJob, repair func()) *yearFault {
	j.fault = &yearFault{kind: kind, job: j, repair: repair}
	y.faults = append(y.faults, j.fault)
	return j.fault
}

func (*year) failRuns(j *yearJob) (repair func()) {
	j.setFailure(simulation.ErrDown)
	return func() { j.setFailure(nil) }
}

func (*year) killRuns(j *yearJob) (repair func()) {
	j.setFailure(simulation.ErrKilled)
	return func() { j.setFailure(nil) }
}

func (*year) dropTicks(j *yearJob) (repair func()) {
	j.dropsTicks = true
	return func() { j.dropsTicks = false }
}

func (y *year) deployCrash(j *yearJob) (repair func()) {
	j.function.Crashes = true
	y.Deploy(j.function)
	return func() {
		j.function.Crashes = false
		y.Deploy(j.function)
	}
}

func (y *year) deployInvalidSpec(j *yearJob) (repair func()) {
	j.function.Spec = invalidSpec
	y.Deploy(j.function)
	return func() {
		j.function.Spec = ""
		y.Deploy(j.function)
	}
}

func (y *year) disableTrigger(j *yearJob) (repair func()) {
	y.Disable(j.trigger)
	j.triggerOff = true
	return func() {
		y.Enable(j.trigger)
		j.triggerOff = false
	}
}

func (y *year) deleteTrigger(j *yearJob) (repair func()) {
	y.DeleteTrigger(j.trigger)
	j.triggerOff = true
	return func() {
		y.createTrigger(j)
		j.triggerOff = false
	}
}

func (y *year) bypassAlias(j *yearJob) (repair func()) {
	y.RollBackAlias(j.function)
	j.bypassed = true
	return func() {
		y.Deploy(j.function)
		j.bypassed = false
	}
}

// readPager passes the new alert events to the operator.
func (y *year) readPager() {
	alerts := y.Alerts()
	for _, event := range alerts[y.alertsRead:] {
		name := cmp.Or(event.Function, event.Job)
		switch event.Action {
		case alert.Trigger:
			y.handlePage(event, y.incidents[name])
			y.incidents[name] = true
		case alert.Resolve:
			delete(y.incidents, name)
		default: // a notice does not page
		}
	}
	y.alertsRead = len(alerts)
}

// handlePage plans the operator's response. A page must have a cause: a fault or a lost tick.
func (y *year) handlePage(event alert.Event, alreadyOpen bool) {
	j := y.findJob(event.Function, event.Job)
	switch {
	case j == nil, j.fault == nil && len(j.lostTicks()) == 0:
		y.violation("false page: %s", event.Summary)
	case j.fault == nil:
		y.after(time.Hour, func() { y.followAdvice(j) })
	case !j.fault.paged:
		f := j.fault
		f.paged = true
		if alreadyOpen {
			y.violation("an open incident masks the page: %s", event.Summary)
		}
		delay := time.Duration(1+y.random.IntN(7)) * time.Hour
		y.after(delay, func() { y.repairFault(f) })
	}
}

// repairFault removes the cause, follows the advice, and reviews the incident two hours later.
func (y *year) repairFault(f *yearFault) {
	if f.repaired {
		return
	}
	f.repair()
	f.repaired = true
	y.checkFor(20 * time.Minute)
	y.after(20*time.Minute, func() {
		y.followAdvice(f.job)
		y.after(100*time.Minute, func() { y.checkFor(yearStep) })
		y.after(2*time.Hour, func() { y.reviewIncident(f) })
	})
}

// reviewIncident ends a repaired fault. An incident can wait for the job's next run, unless its cause was
// the trigger. The operator then tries to close it.
func (y *year) reviewIncident(f *yearFault) {
	f.job.fault = nil
	name := f.job.function.Name
	if !y.incidents[name] {
		return
	}
	if f.kind.inTrigger {
		y.violation("the incident is open two hours after the repair: %s\n%s", f, y.Solotick("why", name))
	}
	y.Solotick("progress", name, "--close", "--reason", "repaired")
}

// followAdvice runs the remedies of why until there is none. A plain function must then have no lost tick.
func (y *year) followAdvice(j *yearJob) {
	defer y.checkFor(20 * time.Minute) // lets the observer see the result
	previous := ""
	for range 30 {
		remedy, found := y.firstRemedy(j)
		if !found || j.ranUnderEarlierLock(remedy) {
			y.requireNoLostTicks(j)
			return
		}
		if remedy.Command == previous {
			y.violation("why repeats the command %s", remedy.Command)
			return
		}
		previous = remedy.Command
		y.applyRemedy(j, remedy)
		y.Pass(45 * time.Second)
	}
	y.violation("the remedies of why do not end: %s", previous)
}

func (y *year) firstRemedy(j *yearJob) (remedy adviceStep, found bool) {
	steps := stepsOfWhy(y.Installation, j.function.Name)
	i := slices.IndexFunc(steps, adviceStep.isRemedy)
	if i < 0 {
		return adviceStep{}, false
	}
	return steps[i], true
}

// ranUnderEarlierLock reports whether a remedy is for a tick that ran before a rename, and says to check the log
// first. The new lock lists no work for that tick, so the operator has nothing to run or close.
func (j *yearJob) ranUnderEarlierLock(remedy adviceStep) bool {
	_, to := remedyPeriod(remedy.Command)
	ran := len(j.ticksDoneFor(remedy)) > 0
	return ran && to.Before(j.lockSince) && saysCheckLog.MatchString(remedy.Text)
}

// ticksDoneFor returns the ticks of a remedy whose work the log shows.
func (j *yearJob) ticksDoneFor(remedy adviceStep) []time.Time {
	from, to := remedyPeriod(remedy.Command)
	return j.ticksWith(func(tick *yearTick) bool {
		return tick.effects > 0 && !tick.due.Before(from) && !tick.due.After(to)
	})
}

func (y *year) requireNoLostTicks(j *yearJob) {
	if lost := j.lostTicks(); len(lost) > 0 && j.isPlain() {
		y.violation("why has no remedy for the lost ticks %v: %s", lost, y.Solotick("why", j.function.Name))
	}
}

// applyRemedy runs a remedy. If the advice says to check the log, and the log shows that some of
// the ticks ran, the operator closes those ticks instead.
func (y *year) applyRemedy(j *yearJob, remedy adviceStep) {
	done := j.ticksDoneFor(remedy)
	if len(done) > 0 && saysCheckLog.MatchString(remedy.Text) {
		for _, due := range done {
			y.Solotick("progress", j.function.Name, "--close", "--tick", due.Format(time.RFC3339), "--reason", "ran")
		}
		return
	}
	y.remedies++
	if out := y.Shell(remedy.Command); out.Code != 0 {
		y.violation("%s exited with %d: %s", remedy.Command, out.Code, out)
	}
}

// remedyPeriod returns the first and last due time that a command runs, or zero times if it names no tick.
func remedyPeriod(command string) (from, to time.Time) {
	words := strings.Fields(command)
	for i, word := range words {
		switch word {
		case "--from":
			from, _ = time.Parse(time.RFC3339, words[i+1])
		case "--to", "--tick":
			to, _ = time.Parse(time.RFC3339, words[i+1])
		}
	}
	return cmp.Or(from, to).Truncate(time.Minute), to
}
