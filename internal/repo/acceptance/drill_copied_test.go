package acceptance

// This file checks that a copied progress hides no unfinished work.

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/simulation"
)

// limitCatchUp makes a run cover only its own period.
func (d *drill) limitCatchUp() {
	d.f.Spec = `{"catchUp":"24h"}`
	d.deploy()
}

// dropTicks leaves a gap in a job with [drill.limitCatchUp], and returns the gap's first tick.
func (d *drill) dropTicks() time.Time {
	first := d.NextDue(&d.f, time.Now())
	d.do("pause " + d.f.Name + " --reason maintenance")
	d.passTick()
	d.passTick()
	d.do("resume " + d.f.Name)
	d.passTick()
	return first
}

// wantUnknownOutcome checks that why neither approves a lost tick, nor advises a rerun without evidence.
func (d *drill) wantUnknownOutcome(tick time.Time) {
	if !slices.ContainsFunc(d.data.audit().lost, tick.Equal) {
		d.Fatalf("tick %s is not lost", tick)
	}

	out := d.Want(exitFailed, "why "+d.f.Name+" --at "+utcText(tick), "old job's history")
	for _, claim := range []string{"Nothing to do", "covered", "--force"} {
		if strings.Contains(out.Stdout, claim) {
			d.Errorf("why says %q: %s", claim, out)
		}
	}
}

func TestCopiedProgressDoesNotCoverEarlierGap(t *testing.T) {
	forGuardedKinds(t, "go", func(d *drill) {
		d.limitCatchUp()
		dropped := d.dropTicks()
		d.dropTicks() // the lock keeps only this gap
		d.renameStack()
		d.wantUnknownOutcome(dropped)

		d.passTick()
		d.wantUnknownOutcome(dropped)
	})
}

func TestCopiedProgressDoesNotCoverMissedTick(t *testing.T) {
	forGuardedKinds(t, "wrap", func(d *drill) {
		missed := d.failNextTick(0, simulation.ErrDown)
		d.Pass(time.Hour)
		d.data.fix()
		d.passTick()

		d.rename(func() {
			d.f.Runtime = simulation.GoStart
			d.omits = "run" // the operator does not look for missed ticks
		})
		d.passTick()
		d.wantUnknownOutcome(missed)
	})
}

func TestCopiedGapOutlivesNextGap(t *testing.T) {
	forGuardedKinds(t, "go", func(d *drill) {
		d.limitCatchUp()
		copied := d.dropTicks()
		d.renameStack()
		d.passTick()
		if out := d.Shell("status digest"); strings.Contains(out.String(), "incomplete") {
			d.Errorf("status doubts its list: %s", out)
		}

		d.dropTicks()
		if listed := d.status().Unfinished; len(listed) != 2 {
			d.Errorf("status lists %v, want both gaps", listed)
		}
		if out := d.Shell("why digest --at " + utcText(copied)); strings.Contains(out.Stdout, "skipped by") {
			d.Errorf("why blames an operator: %s", out)
		}

		rerun, found := rerunAt(d.Installation, "digest", copied)
		if !found {
			d.Fatal("why offers no rerun of the copied gap")
		}
		d.do(rerun.Command)
		if slices.ContainsFunc(d.data.audit().lost, copied.Equal) {
			d.Errorf("%s has not done the work of %s", rerun.Command, copied)
		}
	})
}

func TestCopiedClosureOutlivesNextGap(t *testing.T) {
	forGuardedKinds(t, "go", func(d *drill) {
		d.Want(exitOK, d.renameRepairedJob())
		d.passTick()
		for _, m := range d.TakeMessages() {
			if !strings.HasSuffix(m.Subject, "recovered") {
				d.Errorf("the closed gap sends an alert: %s", m.Text)
			}
		}

		d.limitCatchUp()
		d.dropTicks()
		if listed := d.status().Unfinished; len(listed) != 1 {
			d.Errorf("status lists %v, want only the new gap", listed)
		}
	})
}

// closeInOtherJob creates the lock "other", with a closed gap that ends at the tick.
func (d *drill) closeInOtherJob(tick time.Time) {
	d.do("--table solotick progress other --skip --reason done --tick " + utcText(simulation.Night.Add(-simulation.Day)))
	d.do("--table solotick progress other --skip --reason done --tick " + utcText(tick))
	d.do(quotedCommand(d.output))
}

func TestStartFromWarnsOfClosureFromWrongJob(t *testing.T) {
	forGuardedKinds(t, "go", func(d *drill) {
		skipped := d.skipNextTick()
		d.closeInOtherJob(d.tickOf(d.data.lastDone()))
		old, oldLock := d.f, d.lock()
		d.f.Name = "digest"
		d.replace(old)

		if out := d.Want(exitOK, "progress digest --start-from other --reason move"); strings.Contains(out.Stderr, "hides") {
			d.Errorf("the first copy warns: %s", out)
		}
		d.resetLock(d.lock(), time.Time{})
		out := d.Want(exitOK, "progress digest --start-from "+oldLock+" --reason move", "hides", `with the reason "done"`)

		d.do(strings.NewReplacer("START", utcText(skipped), "END", utcText(d.tickOf(skipped))).Replace(quotedCommand(out.Stderr)))
		d.checkData()
	})
}

// The history keeps a copied gap after a reset of the lock, so the manual says to close it.
func TestGapFromWrongJobCanBeClosed(t *testing.T) {
	forGuardedKinds(t, "go", func(d *drill) {
		d.passTick()
		done := d.tickOf(d.data.lastDone())
		d.do("--table solotick progress other --skip --reason blocked --tick " + utcText(done.Add(-simulation.Day)))
		d.do("--table solotick progress other --skip --reason blocked --tick " + utcText(done))
		old := d.f
		d.f.Name = "digest"
		d.replace(old)

		d.do("progress digest --start-from other --reason move")
		d.resetLock(d.lock(), done)
		d.do("progress digest --close --reason 'wrong job' --tick " + utcText(done))
		d.passTick()

		d.wantRecovered()
	})
}

// A plain function lists the ticks of a gap separately, but a job that inherits the gap lists it as a whole.
func TestStartFromWarnsOfGapClosedTickByTick(t *testing.T) {
	forGuardedKinds(t, "wrap", func(d *drill) {
		first := d.NextDue(&d.f, time.Now())
		last := first.Add(simulation.Day)
		d.do("pause report --reason blocked")
		d.passTick()
		d.passTick()
		d.do("progress report --skip --reason blocked --tick " + utcText(d.tickOf(last)))
		d.do("resume report")
		d.passTick()
		d.do("progress report --close --reason done --tick " + utcText(first))
		d.do("progress report --close --reason done --tick " + utcText(last))

		old, oldLock := d.f, d.lock()
		d.f.Name = "digest"
		d.replace(old)
		d.Pass(20 * time.Minute)
		out := d.Want(exitOK, "progress digest --start-from "+oldLock+" --reason move", "--close")

		d.Want(exitOK, quotedCommand(out.Stderr))
		d.passTick()
		if listed := d.status().Unfinished; len(listed) != 0 {
			d.Errorf("status lists %v, want nothing", listed)
		}
	})
}

// The rejected run is the only proof that an adopted function's code takes the lock.
func TestRenamedJobStartsUndeliveredTick(t *testing.T) {
	forGuardedKinds(t, "go", func(d *drill) {
		d.f.Spec = longSpec
		d.deploy()
		d.passTick()
		d.renameStack()
		if out := d.Shell("status digest"); strings.Contains(out.String(), "unverified") {
			d.Errorf("status doubts the protection: %s", out)
		}

		d.Until(d.NextDue(&d.f, time.Now()).Add(-2 * time.Minute))
		end := d.TableOutage()
		d.Pass(12 * time.Minute)
		end()
		d.Pass(45 * time.Minute)
		d.checkData()
	})
}
