package acceptance

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
)

func TestSkipUpToTimeBetweenTicksListsOnlyDueTicks(t *testing.T) {
	slow.SkipIfShort(t)
	for name, schedule := range map[string]string{"cron": simulation.Hourly, "rate": "rate(1 hour)"} {
		t.Run(name, func(t *testing.T) {
			afterFirstTick(t, &simulation.Function{Schedule: schedule}, func(s *simulation.Installation, f *simulation.Function) {
				f.Fails = true
				s.PassTicks(f, 2)
				f.Fails = false
				s.Want(exitOK, "progress export --skip --tick now --reason manual --yes")
				s.PassTicks(f, 1)
				runListedCommands(s, f)
				s.Want(exitOK, "why export", "Nothing to do.")
			})
		})
	}
}

func TestLateRunDoesNotMakePausedJobOverdue(t *testing.T) {
	afterFirstTick(t, &simulation.Function{Schedule: simulation.Hourly}, func(s *simulation.Installation, f *simulation.Function) {
		f.Fails = true
		s.PassTicks(f, 2)
		f.Fails = false
		s.Want(exitOK, "run export --tick 03:00")
		s.Want(exitOK, "pause export --reason repair")
		s.Pass(time.Hour)
		if out := s.Want(exitOK, "status export", "paused by").Stdout; strings.Contains(out, "overdue") {
			s.Errorf("the paused job is overdue:\n%s", out)
		}
	})
}

// forgetLedger deletes the observer's evidence about the job "export".
func forgetLedger(s *simulation.Installation) {
	s.Helper()
	client, jobs := s.Client("export")
	name := jobs[0].Spec.Name
	stored, err := client.Records.Ledger(s.Context(), name, true)
	s.Must(err)
	s.Must(client.Records.UpdateLedger(s.Context(), name, stored, func(health.EncodedLedger) health.EncodedLedger { return health.EncodedLedger{} }))
}

func TestRerunOfOneSkippedTickDoesNotHideOthers(t *testing.T) {
	slow.SkipIfShort(t)
	for name, schedule := range map[string]string{"cron": simulation.Hourly, "rate": "rate(1 hour)"} {
		t.Run(name, func(t *testing.T) {
			afterFirstTick(t, &simulation.Function{Schedule: schedule}, func(s *simulation.Installation, f *simulation.Function) {
				f.Fails = true
				s.PassTicks(f, 5)
				f.Fails = false
				s.Want(exitOK, "progress export --skip --reason manual --yes")
				s.PassTicks(f, 1)
				forgetLedger(s) // an observer of an earlier release records reruns, but no skipped ticks
				s.Want(exitOK, "run export --tick 05:00 --force --yes")
				s.Pass(time.Minute)
				wantNoText(s, s.Want(exitOK, "why export"), "Nothing to do.")
				runListedCommands(s, f)
				s.Want(exitOK, "why export", "Nothing to do.")
			})
		})
	}
}

func TestSkippedGapOfPlainJobNeedsNoCopy(t *testing.T) {
	afterFirstTick(t, &simulation.Function{Schedule: simulation.Hourly}, func(s *simulation.Installation, f *simulation.Function) {
		s.Disable(f.Name) // so the observer records no tick in the gap
		s.Pass(2 * time.Hour)
		s.Want(exitOK, "progress export --skip --tick now --reason manual --yes")
		s.Enable(f.Name)
		s.Pass(15 * time.Minute)
		wantNoText(s, s.Want(exitOK, "status export --json", `"unfinished"`), "unfinished_incomplete")
	})
}

// After the deletion of the lock, the observer runs the whole tick again. The alert's retry would repeat the item.
func TestOutdatedRetryIsRejectedAfterTickRestarts(t *testing.T) {
	slow.SkipIfShort(t)
	plan := incidentPlan{
		Kind:     "partitioned",
		Schedule: simulation.Nightly,
		Faults:   []plannedFault{{Cause: "bad item", Ticks: 1, Then: "repair"}, {Cause: "none", Ticks: 2, Lasts: true, Then: "pause"}},
		Alerts:   true,
	}

	simulate(t, func(s *simulation.Installation) {
		o := &onCall{incident: newIncident(s, plan), warned: map[time.Time]bool{}}
		o.play()
		wantDoneOnce(s, o.job)
	})
}
