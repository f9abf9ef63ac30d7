package acceptance

// This file follows docs/moves.md.

import (
	"cmp"
	"regexp"
	"time"

	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

var moveDrills = []drillPlan{
	{name: "rename-function", kinds: adoptedKinds + stackKinds, keepsPause: true, steps: func(d *drill) {
		d.rename(func() { d.f.Name = "digest" })
	}},
	{name: "replace-trigger", kinds: adoptedKinds, keepsPause: true, steps: func(d *drill) {
		d.rename(func() { d.f.Scheduler = !d.f.Scheduler })
	}},
	{name: "replace-trigger-without-steps", kinds: "go", steps: func(d *drill) {
		old := d.f
		d.f.Scheduler = !d.f.Scheduler
		d.replace(old)
	}},
	{name: "alias-and-back", kinds: adoptedKinds, steps: func(d *drill) {
		d.rename(func() { d.f.Alias = "live" })
		d.passTick()
		d.rename(func() { d.f.Alias = "" })
	}},
	{name: "rename-second-attempt", kinds: catchUpKinds + stackKinds, steps: func(d *drill) {
		old := d.f
		d.f.Name = "digest"
		d.copyProgress(old)

		renamed := d.f // the operator rolls back
		d.f = old
		d.disabled = false
		d.replace(renamed)
		d.do("resume report")
		d.passTick()
		d.rename(func() { d.f.Name = "digest" })
	}},
	{name: "rename-left-disabled", kinds: catchUpKinds + stackKinds, steps: func(d *drill) {
		d.forgetsToEnable = true
		d.rename(func() { d.f.Name = "digest" })
	}},
	{name: "rename-from-wrong-job", kinds: catchUpKinds, before: (*drill).deployUpstream, steps: func(d *drill) {
		d.wrongSource = d.Job("import").Spec.Name
		d.rename(func() { d.f.Name = "digest" })
	}},
	{name: "rename-already-deployed", kinds: catchUpKinds, steps: (*drill).recoverFromRename},
	{name: "wrap-to-start", kinds: "wrap", keepsPause: true, steps: func(d *drill) {
		d.rename(func() { d.f.Runtime = simulation.GoStart })
	}},
	{name: "start-to-wrap", kinds: "go", keepsPause: true, steps: func(d *drill) {
		d.rename(func() { d.f.Runtime = simulation.GoWrap })
	}},
	{name: "after", kinds: adoptedKinds, before: (*drill).deployUpstream, steps: (*drill).moveAfterUpstream},
	{name: "after-left-disabled", kinds: adoptedKinds, before: (*drill).deployUpstream, steps: func(d *drill) {
		d.forgetsToEnable = true
		d.moveAfterUpstream()
	}},
	{name: "adopt-to-catch-up", kinds: catchUpKinds, before: (*drill).omitSolotick, steps: (*drill).recordWork},
	{name: "bypass", kinds: adoptedKinds + stackKinds, mayPage: true, keepsPause: true, steps: func(d *drill) {
		d.bypass()
		d.endBypass()
	}},
	{name: "bypass-in-outage", kinds: adoptedKinds + stackKinds, mayPage: true, steps: func(d *drill) {
		end := d.TableOutage()
		d.passTick()
		d.Pass(3 * time.Minute) // Lambda's retries end
		d.bypass()
		end()
		d.wait()
		d.endBypass()
	}},
	{name: "bypass-after-crash", kinds: catchUpKinds + stackKinds, mayPage: true, steps: func(d *drill) {
		d.warned = append(d.warned, d.failNextTick(1, simulation.ErrKilled))
		d.Pass(3 * time.Minute)
		d.data.fix()
		d.bypass()
		d.endBypass()
	}},
	{name: "remove-own-table", kinds: "go", steps: func(d *drill) {
		d.Must(dynamotest.CreateTable(d.Context(), d.DB.Client(), "locks", "pk", "sk"))
		d.Must(d.DB.Put("locks", lockItem(d.Installation, d.lock())))
		d.f.Variables = []string{"SOLOTICK_LOCK_TABLE=locks"}
		d.Copies = simulation.LoseEvents // such a function has no bus
		d.deploy()
		d.passTick()
		d.resetLock(d.lock(), time.Time{})
		d.endBypass()
	}},
	{name: "to-long", kinds: plainKinds + "go", keepsPause: true, steps: func(d *drill) { d.convert(longSpec) }},
	{name: "to-long-after-miss", kinds: plainKinds, mayPage: true, steps: func(d *drill) {
		d.failNextTick(0, simulation.ErrDown)
		d.passTick()
		d.data.fix()
		d.followWhy()
		d.convert(longSpec)
	}},
	{name: "to-plain", kinds: "long partitioned", keepsPause: true, steps: func(d *drill) { d.convert("") }},
	{name: "to-plain-in-mid-tick", kinds: "long partitioned", mayPage: true, steps: func(d *drill) {
		d.warned = append(d.warned, d.failNextTick(1, simulation.ErrDown))
		d.do("pause report --reason rollback")
		d.do("progress report --skip --reason rollback")
		d.data.fix()
		d.convert("")
	}},
	{name: "adopted-to-named", kinds: "plain", keepsPause: true, steps: (*drill).convertToNamed},
	{name: "function-to-named", kinds: "plain", before: (*drill).omitSolotick, steps: (*drill).convertToNamed},
	{name: "named-ignores-since", kinds: "plain", before: (*drill).omitSolotick, steps: func(d *drill) {
		d.ignoresSince = true
		d.convertToNamed()
	}},
	{name: "stack", kinds: stackKinds, keepsPause: true, steps: (*drill).moveStack},
	{name: "redeploy", kinds: stackKinds, keepsPause: true, steps: (*drill).redeployStack},
	{name: "redeploy-enabled", kinds: stackKinds, steps: func(d *drill) {
		d.deleteStack()
		d.deploy()
		d.copyFromOldTable()
	}},
	{name: "redeploy-in-mid-tick", kinds: stackKinds, mayPage: true, steps: func(d *drill) {
		d.warned = append(d.warned, d.failNextTick(1, simulation.ErrDown))
		d.data.fix()
		d.redeployStack()
	}},
	{name: "redeploy-after-run", kinds: stackKinds, mayPage: true, steps: func(d *drill) {
		d.warned = d.data.audit().done
		d.deleteStack()
		d.deploy()
		d.passTick()
		d.copyFromOldTable()
	}},
	{name: "redeploy-during-run", kinds: stackKinds, mayPage: true, steps: func(d *drill) {
		d.warned = d.data.audit().done
		d.deleteStack()
		d.deploy()
		d.data.failAt(rowsOf(d.data.lastDone())[1], simulation.ErrDown)
		d.passTick()
		d.data.fix()
		d.copyFromOldTable()
	}},
	{name: "region", kinds: adoptedKinds + stackKinds, keepsPause: true, steps: (*drill).moveRegion},
}

func (d *drill) moveSection(heading string) *manualSection {
	return readSection(d.T, "moves.md", heading)
}

// rename deploys an edit of the function that can change the lock's name.
func (d *drill) rename(edit func()) {
	old := d.f
	edit()

	if d.catchesUp() {
		d.copyProgress(old)
	} else {
		d.renamePlainFunction(old)
	}
	d.finishMove()
}

func (d *drill) moveAfterUpstream() {
	if !d.isLong() {
		d.convert(longSpec)
	}
	d.rename(d.followUpstream)
}

func (d *drill) renamePlainFunction(old simulation.Function) {
	if lockItem(d.Installation, d.lock()) != nil {
		d.resetLock(d.lock(), d.tickOf(d.data.lastDone()))
	}
	pause := d.moveSection("Rename a plain function").next("pause", d.names())
	if d.wasPaused {
		d.do(pause)
	}
	d.replace(old)
}

// copyProgress replaces the old job with a disabled job that has its progress.
func (d *drill) copyProgress(old simulation.Function) {
	s := d.moveSection("Copy the progress")
	names := placeholders{"JOB": d.f.Name, "OLD_JOB": old.Name}
	d.do(s.next("pause", names))
	before := d.readStatus(s.next("status", names))
	d.wantStatus(before, d.data.lastDone(), true)
	names["OLD_LOCK"] = cmp.Or(d.wrongSource, before.Job)

	if old.Runtime != d.f.Runtime {
		d.disable()
	}
	d.disabled = true
	d.replace(old)
	d.wait()

	after := d.readStatus(s.next("status", names))
	startFrom := s.next("--start-from", names)
	if after.Job != before.Job {
		d.oldLock = before.Job
		d.startFrom(startFrom, after.Job)
	}
}

func (d *drill) startFrom(step, lock string) {
	if d.try(step, "already has progress") != "" {
		d.resetLock(lock, time.Time{})
		d.do(step)
	}
}

func (d *drill) moveStack() {
	d.moveOn()
	d.disable()
	d.copyFromOldStack()
}

// copyFromOldStack starts at step 2.
func (d *drill) copyFromOldStack() {
	s := d.moveSection("Move to another stack")
	names := placeholders{"JOB": "report", "OLD_JOB": "report", "OLD_STACK": "old", "NEW_STACK": "solotick"}
	d.oldLock = d.lock()

	d.do(s.next("pause", names))
	d.wantStatus(d.readStatus(s.next("status", names)), d.data.lastDone(), true)
	d.startFrom(s.next("--start-from", names), d.lock())
	d.finishMove()
}

func (d *drill) redeployStack() {
	d.deleteStack()
	d.disable()
	d.copyFromOldTable()
}

// deleteStack removes the job, but keeps its lock table. The next deployment gets an empty table.
func (d *drill) deleteStack() {
	d.RemoveJob(d.f.Name)
	d.DeleteTrigger(d.f.Name)
	d.DeleteFunction(&d.f)
	d.moveOn()
}

// copyFromOldTable starts at step 2.
func (d *drill) copyFromOldTable() {
	s := d.moveSection("Redeploy a deleted stack")
	d.do(s.next("pause", nil))

	old := d.readStatus(s.next("status", placeholders{"JOB": d.f.Name, "OLD_TABLE": oldResource}))
	if (old.Paused != nil) != d.wasPaused {
		d.problem("the old table shows the pause %v, want paused=%t", old.Paused, d.wasPaused)
	}

	if lockItem(d.Installation, d.lock())["cursor"] != nil {
		d.Want(exitCannotRun, "progress report --skip --reason done --tick "+utcText(old.Done), "has already saved a checkpoint")
		d.resetLock(d.lock(), old.Done)
	}
	d.setLastTick(old.Done)
	d.finishMove()
}

func (d *drill) recoverFromRename() {
	old := d.f
	d.f.Name = "digest"
	d.replace(old)
	d.recoverFromDeployedRename()
}

func (d *drill) recoverFromDeployedRename() {
	s := d.moveSection("Recover from a rename")
	names := placeholders{"JOB": d.f.Name, "OLD_JOB": "report", "OLD_LOCK": d.oldLock}
	d.do(s.next("pause", names))

	pauseOld := s.next("pause", names)
	if d.Shell("status report").Code != exitCannotRun { // the old job still exists
		d.do(pauseOld)
		copySteps := d.moveSection("Copy the progress")
		copySteps.skipTo("--start-from")
		d.do(copySteps.next("--start-from", names))
		d.finishMove()
		return
	}

	d.Pass(20*time.Minute - d.step)
	for _, command := range regexp.MustCompile(`solotick .* --reason rename.*`).FindAllString(d.Shell("why digest").Stdout, -1) {
		d.do(command)
	}
	d.finishMove()
}

func (d *drill) recordWork() {
	if d.omits != "disable" {
		d.disable()
	}
	d.recordWorkOfDisabledJob()
}

// recordWorkOfDisabledJob starts at step 2.
func (d *drill) recordWorkOfDisabledJob() {
	d.takeLock()
	d.recordLastTick()
}

// recordLastTick starts at step 3.
func (d *drill) recordLastTick() {
	d.do(d.moveSection("Record work done without the lock").next("pause", d.names()))
	d.setLastTick(d.data.lastDone())
	d.finishMove()
}

// bypass follows docs/repairs.md#emergency-bypass, and lets a tick pass.
func (d *drill) bypass() {
	d.f.Bypass = true
	if d.f.Runtime == simulation.GoWrap {
		d.f.Variables = []string{"AWS_SAM_LOCAL=true"}
	}
	d.deploy()
	d.Account.Edit(func() { delete(d.Account.Functions[d.f.Name], "Tags") })
	d.passTick()
}

// takeLock deploys the function with solotick.
func (d *drill) takeLock() {
	d.f.Bypass = false
	d.f.Variables = nil
	d.removed = false
	d.Copies = nil
	d.deploy()
	d.wait()
}

func (d *drill) endBypass() {
	pause := d.moveSection("End a bypass").next("pause", d.names())
	if d.catchesUp() {
		d.lockMustExist = true
		d.do(pause)
		d.lockMustExist = false
		d.recordWork()
		return
	}

	d.takeLock()
	d.closeListedTicksThatRan()
	d.finishMove()
	d.passTick()
	d.closeListedTicksThatRan()
}

func (d *drill) closeListedTicksThatRan() {
	for _, listed := range d.status().Unfinished {
		for _, due := range d.data.audit().done {
			if !due.Before(listed.First.Truncate(time.Minute)) && !due.After(listed.Last) {
				d.Shell("progress report --close --reason bypassed --tick " + utcText(due))
			}
		}
	}
}

// convert deploys new settings that keep the lock.
func (d *drill) convert(spec string) {
	d.f.Spec = spec
	d.deploy()
	d.finishMove()
}

// convertToNamed models the named job as a stack's Go job, which has the same runner and settings.
func (d *drill) convertToNamed() {
	if !d.removed {
		d.oldLock = d.lock()
		d.do("pause report --reason move --replace")
		d.wantStatus(d.status(), d.data.lastDone(), true)
	}
	d.disable()

	d.DeleteTrigger("report")
	d.f.Runtime = simulation.GoStart
	d.inStack = true
	d.moveOn()
	d.recordWorkOfDisabledJob()
}

func (d *drill) moveRegion() {
	s := d.moveSection("Move to another Region")
	d.oldLock = d.lock()
	d.do(s.next("pause", nil))
	d.wantStatus(d.readStatus(s.next("status", nil)), d.data.lastDone(), true)

	d.moveOn()
	d.disabled = true
	d.wait()

	d.recordWorkOfDisabledJob()
}
