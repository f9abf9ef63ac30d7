package acceptance

// This file has the manual's procedures that an incident of TestAdviceProperties can need.

import (
	"fmt"
	"slices"
	"time"

	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/repo/simulation"
)

// uncompleted returns the due times after the lock's last completed tick.
func (i *incident) uncompleted() []simulation.Due {
	done := i.lastCompleted()
	return slices.DeleteFunc(slices.Clone(i.Dues(i.job)), func(d simulation.Due) bool { return !d.At.After(done) })
}

// noteRestarts records the half-done ticks of a job that is about to lose its cursor.
func (i *incident) noteRestarts() {
	if !i.plan.catchesUp() {
		return
	}

	for _, d := range i.uncompleted() {
		if _, most := i.Effects(i.job, d.At); most > 0 {
			i.restarted = append(i.restarted, d)
		}
	}
}

// notePendingRetries records the ticks whose failed invocations Lambda will retry after a catch-up job has lost its
// lock. Each retry then runs the whole tick, even if another invocation has completed that tick.
func (i *incident) notePendingRetries() {
	const retryDelays = 3 * time.Minute
	justEnded := func(p faultPeriod) bool { return time.Since(p.to) < retryDelays }
	justFailed := i.anyPeriod(justEnded, "kill", "timeout", "fail once", "init", "outage")
	if !justFailed || !i.plan.catchesUp() {
		return
	}

	lock, err := i.client.Look(i.Context(), i.lock)
	i.Must(err)

	for _, d := range i.Dues(i.job) {
		continued := health.LongTickUnfinished(lock) && d.At.Equal(lock.Chain.Tick.Truncate(time.Minute))
		if continued || time.Since(d.At) < retryDelays+time.Minute { // the failed attempts also take time
			i.restarted = append(i.restarted, d)
		}
	}
}

// noteForgotten records the ticks whose skipped items or work left are on a lock item that is about to be reset.
func (i *incident) noteForgotten() {
	lock, err := i.client.Look(i.Context(), i.lock)
	i.Must(err)

	for _, item := range lock.Skipped {
		i.forgotten = append(i.forgotten, item.Tick.Truncate(time.Minute))
	}
	for _, left := range lock.Undone {
		i.forgotten = append(i.forgotten, left.Tick.Truncate(time.Minute))
	}
}

// repairLock follows docs/repairs.md#repair-a-lock. A plain function must survive even a deletion.
func (i *incident) repairLock() {
	if !i.plan.catchesUp() {
		i.DeleteLock(i.job)
		return
	}

	i.noteRestarts()
	i.noteForgotten()
	i.Must(i.DB.Put("solotick", resetItem(lockItem(i.Installation, i.lock), i.lastCompleted())))
}

// loggedTick returns the tick of a due time with its seconds, as the manual requires for LAST.
func (i *incident) loggedTick(d simulation.Due) string {
	if i.plan.Scheduler {
		return d.String()
	}
	return d.At.Add(i.RuleSecond).Format(time.RFC3339)
}

// beginBypass follows docs/repairs.md#emergency-bypass. A Go function keeps its tag, because the observer must
// limit the invocations of such code by itself.
func (i *incident) beginBypass() {
	i.job.Bypass = true
	i.Deploy(i.job)
	if i.job.Runtime == simulation.Layer {
		i.Account.Edit(func() { delete(i.Account.Functions[i.job.Name], "Tags") })
	}
}

// endBypass follows docs/moves.md#end-a-bypass.
func (i *incident) endBypass() {
	i.job.Bypass = false
	dues := i.uncompleted()
	for len(dues) > 0 && !i.isDone(dues[len(dues)-1]) {
		dues = dues[:len(dues)-1]
	}
	if !i.plan.catchesUp() || len(dues) == 0 {
		i.Deploy(i.job)
		return
	}

	first, last := dues[0], i.loggedTick(dues[len(dues)-1])
	i.Want(exitOK, "--table solotick pause --reason move "+i.lock)
	i.Deploy(i.job)
	if lockItem(i.Installation, i.lock)["owner"] != nil {
		i.Want(exitOK, "release report --reason crashed")
	}
	i.Want(exitOK, fmt.Sprintf("progress report --skip --tick %s --reason done", last))
	i.Want(exitOK, fmt.Sprintf("progress report --close --tick %s..%s --reason done", first, last))
	i.Want(exitOK, "resume report")

	for _, d := range slices.DeleteFunc(dues, i.isDone) {
		i.Want(exitOK, fmt.Sprintf("run report --tick %s --force", d))
	}
}
