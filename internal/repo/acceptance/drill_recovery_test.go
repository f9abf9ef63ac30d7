package acceptance

// This file checks what the reports advise after progress --start-from.

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

// forGuardedKinds calls test for a nightly job that has completed a tick, and whose first-run date has passed.
func forGuardedKinds(t *testing.T, kinds string, test func(*drill)) {
	t.Helper()
	slow.SkipIfShort(t)
	slow.SkipIfRace(t)
	for kind := range strings.FieldsSeq(kinds) {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			d := &drill{plan: drillPlan{mayPage: true}, kind: kind, guarded: true}
			d.drillPace = drillPace{schedule: simulation.Nightly, step: time.Minute}
			d.simulate(t, func() {
				d.passTick()
				d.deploy()
				test(d)
				d.reportProblems()
			})
		})
	}
}

// renameStack deploys the job under a new stack name, which leaves the old job running. After the new job has
// rejected two ticks, the operator follows the runbook.
func (d *drill) renameStack() {
	if d.inStack {
		d.moveOn()
	} else {
		d.oldLock = d.lock()
		d.f.Name = "digest" // CloudFormation derives the function's name from the stack's
	}
	d.wantRejection(d.f.Name, d.deploy)
	d.passTick()
	d.TakeMessages()

	if d.inStack {
		d.copyFromOldStack()
	} else {
		d.recoverFromDeployedRename()
	}
}

// wantNoRerun checks that no report mentions a forced rerun of the ticks. It also follows any such advice.
func (d *drill) wantNoRerun(ticks []time.Time) {
	reports := []string{"why", "status", "history"}
	for _, tick := range ticks {
		reports = append(reports, "why --at "+utcText(tick))
	}
	for _, report := range reports {
		if out := d.Shell(report + " " + d.f.Name); strings.Contains(out.String(), "--force") {
			d.problem("%s advises a rerun: %s", report, out)
		}
	}
	for _, m := range d.TakeMessages() {
		if strings.Contains(m.Text, "--force") {
			d.problem("an alert advises a rerun: %s", m.Text)
		}
	}
	if !d.inStack {
		wantUIAgrees(d.Installation)
	}

	d.followWhy()
	for _, tick := range ticks {
		if rerun, found := rerunAt(d.Installation, d.f.Name, tick); found {
			d.do(rerun.Command)
		}
	}
}

// wantRecovered checks the reports, the data and the pager, both now and after the job's next tick.
func (d *drill) wantRecovered() {
	doneByOldJob := d.data.audit().done
	check := func() {
		d.Pass(20 * time.Minute)
		d.wantNoRerun(doneByOldJob)
		d.checkData()
		d.checkPager()
		d.checkReports()
	}

	check()
	d.passTick()
	check()
}

func TestDrillRenamedStackRepeatsNothing(t *testing.T) {
	forGuardedKinds(t, catchUpKinds+stackKinds, func(d *drill) {
		d.renameStack()
		d.wantRecovered()
	})
}

// A rejected run publishes the gap that CatchUp would have left. The old job has done that work.
func TestDrillRenamedStackWithCatchUpRepeatsNothing(t *testing.T) {
	forGuardedKinds(t, "go", func(d *drill) {
		d.limitCatchUp()
		d.renameStack()
		d.wantRecovered()
	})
}

// repairDeletedLock leaves a closed gap that includes all earlier ticks.
func (d *drill) repairDeletedLock() {
	d.wantRejection("report", func() { d.Must(d.DB.Delete("solotick", simulation.LockKey(d.lock()))) })
	d.recordLastTick()
	d.followWhy()
	d.passTick()
}

func TestDrillRenamedStackKeepsWorkClosed(t *testing.T) {
	forGuardedKinds(t, "long "+stackKinds, func(d *drill) {
		d.repairDeletedLock()
		d.renameStack()
		d.wantRecovered()
	})
}

// skipNextTick abandons a tick whose work has not begun, and lets another tick pass.
func (d *drill) skipNextTick() time.Time {
	tick := d.failNextTick(0, simulation.ErrDown)
	d.do("pause report --reason blocked\nprogress report --skip --reason blocked\nresume report")
	d.data.fix()
	d.passTick()
	return tick
}

func TestDrillRenamedStackListsOpenGap(t *testing.T) {
	forGuardedKinds(t, "go stack-long", func(d *drill) {
		skipped := d.skipNextTick()
		d.renameStack()
		d.passTick()

		if listed := d.status().Unfinished; len(listed) != 1 {
			d.Errorf("status lists %v, want the gap", listed)
		}
		rerun, found := rerunAt(d.Installation, d.f.Name, skipped)
		if !found {
			d.Fatal("why offers no rerun of the skipped tick")
		}

		d.do(rerun.Command)
		d.wantRecovered()
	})
}

// renameRepairedJob returns the command that gives a renamed job the progress of a job with a closed gap.
func (d *drill) renameRepairedJob() (startFrom string) {
	d.repairDeletedLock()

	old, oldLock := d.f, d.lock()
	d.f.Name = "digest"
	d.replace(old)
	d.Pass(20 * time.Minute)
	d.TakeMessages()
	if out := d.Shell("--table solotick status"); !strings.Contains(out.Stdout, oldLock) {
		d.problem("status does not list the old lock: %s", out)
	}
	return "--table solotick progress " + d.lock() + " --start-from " + oldLock + " --reason rename"
}

// deny rejects the requests of an operation that contain a text, until allow is called.
func (d *drill) deny(operation, text string) (allow func()) {
	return d.DB.Inject(dynamotest.Fault{
		Operation: operation, Kind: dynamotest.FaultError, Code: "AccessDeniedException", Count: -1,
		Match: func(r dynamotest.FaultRequest) bool { return bytes.Contains(r.Body, []byte(text)) },
	})
}

func TestStartFromSaysHowToCloseWorkAgain(t *testing.T) {
	for _, operation := range []string{"GetItem", "UpdateItem"} {
		t.Run(operation, func(t *testing.T) {
			forGuardedKinds(t, "go", func(d *drill) {
				startFrom := d.renameRepairedJob()
				allow := d.deny(operation, "#closed")
				out := d.Want(exitOK, startFrom, "dynamodb:"+operation, "--close")
				allow()

				d.Want(exitOK, quotedCommand(out.Stderr))
				d.wantRecovered()
			})
		})
	}
}

// The operator cannot repeat the command after the lock has progress, so the closures must be stored by then.
func TestInterruptedStartFromKeepsWorkClosed(t *testing.T) {
	forGuardedKinds(t, "go", func(d *drill) {
		startFrom := d.renameRepairedJob()
		allow := d.deny("UpdateItem", "LOCK#"+d.lock())
		d.Want(exitCannotRun, startFrom, "dynamodb:UpdateItem")
		allow()

		allow = d.deny("UpdateItem", "#closed") // the first attempt has stored them
		d.Want(exitOK, startFrom)
		allow()
		d.wantRecovered()
	})
}

func TestRejectedStartFromClosesNothing(t *testing.T) {
	forGuardedKinds(t, "stack", func(d *drill) {
		skipped := d.skipNextTick()
		d.do("--table solotick progress other --skip --reason done --tick " + utcText(simulation.Night))
		d.do("--table solotick progress other --skip --reason done --tick " + utcText(skipped))
		d.do(quotedCommand(d.output))

		d.Want(exitCannotRun, "progress report --start-from other --reason mistake", "already has progress")
		if _, found := rerunAt(d.Installation, "report", skipped); !found {
			d.Error("the closure of another job hides the skipped tick")
		}
	})
}

func TestDrillRenameKeepsPause(t *testing.T) {
	forGuardedKinds(t, "long", func(d *drill) {
		d.do("pause report --reason 'wrong prices'")
		d.wasPaused = true
		d.wantRejection("report", func() { renameRule(d.Installation, &d.f) })
		d.Want(exitFailed, "why report", waitsForStart, "wrong prices", "pause this job first")

		d.do("pause report --reason 'wrong prices'")
		d.do(stepsOfWhy(d.Installation, "report")[0].Command)
		d.checkEarlierPause()
		d.wantStatus(d.status(), simulation.Night, true)
	})
}
