package acceptance

// These tests check the reports of lost work after a closure, or after a change of the job.

import (
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/simulation"
)

func TestClosedTickOfDeadHolderIsNotFailing(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "bill", Schedule: simulation.Nightly})
		f.Fails = true
		f.Err = simulation.ErrKilled
		s.Until(nightMinute(60))
		s.Want(exitFailed, "status --check", "dead")

		s.Want(exitOK, "progress bill --close --reason done --tick 2000-01-03T02:00:00Z")
		s.Want(exitOK, "status --check")
	})
}

func TestClosedWorkStaysClosedWhileHistoryShowsIt(t *testing.T) {
	forEachLostWork(t, func(a agingJob, f *simulation.Function) {
		a.Want(exitOK, "progress bill --close --reason done --tick 2000-01-04T02:00:00Z")
		a.Reschedule(f, simulation.Monthly)
		a.Must(a.Check())
		a.deliverWork(f, monthlyTick(1))
		a.deliverWork(f, monthlyTick(2))

		if step, found := rerunAt(a.Installation, "bill", nightAfter(1)); found {
			a.Errorf("why offers a rerun of the closed tick: %s", step.Command)
		}
	})
}

func TestAlertOfRemovedJobNamesOldLostWork(t *testing.T) {
	forEachLostWork(t, func(a agingJob, f *simulation.Function) {
		a.passHistory(f)
		a.TakeMessages()

		a.DeleteFunction(f)
		for range 3 {
			a.Pass(10 * time.Minute)
			a.Must(a.Check())
		}
		wantTexts(a.Installation, a.WantMessages("bill disappeared"), "work is unfinished", "2000-01-04")
	})
}

// catchUpFromNow turns a plain function into a long job.
func (a agingJob) catchUpFromNow(f *simulation.Function) {
	f.Spec = longSpec
	f.Items = 1
	a.Deploy(f)
}

func TestLostTickStaysListedAfterJobStartsToCatchUp(t *testing.T) {
	for _, command := range []string{"", "progress bill --close --reason done --tick 2000-01-04T02:00:00Z"} {
		simulateAging(t, false, func(a agingJob) {
			f := a.loseWork("failed tick")
			a.catchUpFromNow(f)
			a.TakeMessages()
			a.deliverWork(f, nightAfter(3))
			a.TakeObserverLog()
			a.Must(a.Check())

			a.WantMessages()
			wantLostWork(a.Installation, "bill")
			wantTexts(a.Installation, a.ObserverLog(), "health=missed")
			if _, found := rerunAt(a.Installation, "bill", nightAfter(1)); !found {
				a.Errorf("why offers no command for the tick:\n%s", a.Shell(whyBillAt(nightAfter(1))))
			}

			if command == "" {
				followWhyUntilDone(a.Installation, "bill")
				if least, most := a.Effects(f, nightAfter(1)); least != 1 || most != 1 {
					a.Errorf("the tick has run %d to %d times", least, most)
				}
			} else {
				a.Want(exitOK, command)
			}
			a.deliverWork(f, nightAfter(4))
			wantNoLostWork(a.Installation, "bill")
		})
	}
}

func TestTickThatFirstCatchUpCoversIsNotListed(t *testing.T) {
	simulateAging(t, false, func(a agingJob) {
		f := a.Deploy(&simulation.Function{Name: "bill", Schedule: simulation.Nightly, Items: 1})
		a.deliverWork(f, nightAfter(0))
		f.Fails = true
		a.deliverWork(f, nightAfter(1))
		f.Fails = false
		a.Until(nightAfter(2).Add(-time.Minute))
		a.Must(a.Check())

		a.catchUpFromNow(f) // the run precedes the check that sees this
		a.Until(nightAfter(2))
		a.AddDue(f, nightAfter(2))
		a.Fire("bill", nightAfter(2))
		a.Settle()
		a.deliverWork(f, nightAfter(3))

		wantNoLostWork(a.Installation, "bill")
		wantDoneOnce(a.Installation, f)
	})
}
