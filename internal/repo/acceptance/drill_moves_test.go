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
	{name: "rename-undone-and-repeated", kinds: catchUpKinds + stackKinds, steps: func(d *drill) {
		for _, name := range []string{"digest", "report", "digest"} {
			d.rename(func() { d.f.Name = name })
			d.passTick()
		}
	}},
	{name: "rename-from-wrong-job", kinds: catchUpKinds, before: (*drill).deployUpstream, steps: func(d *drill) {
		d.wrongSource = d.Job("import").Spec.Name
		d.rename(func() { d.f.Name = "digest" })
	}},
	{name: "wrap-to-start", kinds: "wrap", keepsPause: true, steps: func(d *drill) {
		d.rename(func() { d.f.Runtime = simulation.GoStart })
	}},
	{name: "start-to-wrap", kinds: "go", keepsPause: true, steps: func(d *drill) {
		d.rename(func() { d.f.Runtime = simulation.GoWrap })
	}},
	{name: "after", kinds: adoptedKinds, before: (*drill).deployUpstream, steps: (*drill).moveAfterUpstream},
	{name: "adopt-to-catch-up", kinds: catchUpKinds, before: (*drill).omitSolotick, steps: func(d *drill) {
		d.takeLock()
		d.startFromTime(d.tickOf(d.data.lastDone()))
	}},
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
	{name: "redeploy-in-mid-tick", kinds: stackKinds, mayPage: true, steps: func(d *drill) {
		d.warned = append(d.warned, d.failNextTick(1, simulation.ErrDown))
		d.data.fix()
		d.redeployStack()
	}},
	{name: "redeploy-and-start-late", kinds: stackKinds, mayPage: true, steps: func(d *drill) {
		d.deleteStack()
		d.deploy()
		d.passTick()
		d.Pass(2 * time.Hour)
		d.copyFromOldTable()
	}},
	{name: "region", kinds: adoptedKinds + stackKinds, keepsPause: true, steps: (*drill).moveRegion},
}

func (d *drill) moveSection(heading string) *manualSection {
	return readSection(d.T, "moves.md", heading)
}

// pauseCommands returns the two pauses of "Move a job", for the old job and for the new lock.
func (d *drill) pauseCommands(oldJob string) (pauseOld, pauseNew string) {
	s := d.moveSection("Move a job")
	return s.next("pause", placeholders{"OLD_JOB": oldJob}), s.next("pause", d.names())
}

// rename deploys an edit of the function that can change the lock's name.
func (d *drill) rename(edit func()) {
	old, oldLock := d.f, d.lock()
	edit()

	changesLock := d.lock() != oldLock
	if changesLock && !d.catchesUp() && lockItem(d.Installation, d.lock()) != nil { // see "Undo a move"
		d.resetLock(d.lock(), d.tickOf(d.data.lastDone()))
	}
	if _, pause := d.pauseCommands(old.Name); d.wasPaused {
		d.do(pause)
	}
	d.replace(old)
	d.wait()

	if changesLock && d.catchesUp() {
		d.copyProgress(cmp.Or(d.wrongSource, oldLock), "")
	}
	d.finishMove()
}

func (d *drill) moveAfterUpstream() {
	if !d.isLong() {
		d.convert(longSpec)
	}
	d.rename(d.followUpstream)
}

func (d *drill) copyProgress(oldLock, flags string) {
	if d.wrongSource != "" {
		d.marked = time.Now() // the wrong job has completed every tick so far
	}
	d.do(d.moveSection("Copy the progress").next("--start-from", placeholders{"JOB": d.f.Name, "OLD_LOCK": oldLock}) + flags)
}

// startFromTime states the start of a job that reads its interval, and finishes the move.
func (d *drill) startFromTime(last time.Time) {
	start := d.moveSection("Start from a time").next("--start-from", placeholders{"JOB": d.f.Name, "LAST": utcText(last)})
	if d.catchesUp() {
		d.marked = last
		d.do(start)
	}
	d.finishMove()
}

// pauseOldJob pauses a job that stays deployed, and returns its last completed tick.
func (d *drill) pauseOldJob() time.Time {
	pause, _ := d.pauseCommands("report")
	d.oldLock = d.lock()
	d.do(pause)

	old := d.status()
	d.wantStatus(old, d.data.lastDone(), true)
	return old.Done
}

// deployElsewhere deploys the job with a new lock table. A paused job is disabled until its new lock is paused.
func (d *drill) deployElsewhere() {
	d.disabled = d.wasPaused
	d.deploy()
	d.wait()
	if d.wasPaused {
		d.do("pause report --reason move")
		d.enable()
	}
}

func (d *drill) moveStack() {
	d.pauseOldJob()
	d.moveOn()
	d.deployElsewhere()
	d.copyProgress("report", " --from-stack old")
	d.finishMove()
}

// copyFromOldStack moves the progress after the new stack has been deployed.
func (d *drill) copyFromOldStack() {
	pause, _ := d.pauseCommands("report")
	d.oldLock = d.lock()
	d.do(pause + " --stack old")

	d.copyProgress("report", " --from-stack old")
	d.finishMove()
}

func (d *drill) redeployStack() {
	d.deleteStack()
	d.deployElsewhere()
	d.copyFromOldTable()
}

// deleteStack removes the job, but keeps its lock table. The next deployment gets an empty table.
func (d *drill) deleteStack() {
	d.RemoveJob(d.f.Name)
	d.DeleteTrigger(d.f.Name)
	d.DeleteFunction(&d.f)
	d.moveOn()
}

func (d *drill) copyFromOldTable() {
	old := d.readStatus("solotick --table " + oldResource + " status " + d.f.Name)
	if (old.Paused != nil) != d.wasPaused {
		d.problem("the old table shows the pause %v, want paused=%t", old.Paused, d.wasPaused)
	}
	d.startFromTime(old.Done)
}

// recoverFromDeployedRename continues the job "report" as "digest". Without d.oldLock, it runs the commands that why prints.
func (d *drill) recoverFromDeployedRename() {
	if d.oldLock == "" {
		d.Pass(20*time.Minute - d.step)
		for _, command := range regexp.MustCompile(`solotick .* --reason rename.*`).FindAllString(d.Shell("why digest").Stdout, -1) {
			d.do(command)
		}
	} else {
		pause, _ := d.pauseCommands("report")
		d.do(pause)
		d.copyProgress(d.oldLock, "")
	}
	d.finishMove()
}

// recordLastTick marks the finished work as completed, as after a bypass.
func (d *drill) recordLastTick() {
	d.do(d.moveSection("End a bypass").next("pause", d.names()))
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
		d.takeLock()
		d.setLastTick(d.data.lastDone())
		d.finishMove()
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
		d.pauseOldJob()
	}
	last := d.tickOf(d.data.lastDone())

	d.DeleteTrigger("report")
	d.f.Runtime = simulation.GoStart
	d.f.Bypass = false
	d.removed = false
	d.inStack = true
	d.moveOn()
	d.deployElsewhere()
	d.startFromTime(last)
}

func (d *drill) moveRegion() {
	last := d.pauseOldJob()
	d.moveOn()
	d.deployElsewhere()
	d.startFromTime(last)
}
