package acceptance

// These tests check the reports of a run that processes another tick than its event delivered.

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/ops/status"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/singleton"
)

// withHourlyExport runs a test after the job "export" has completed the tick of 02:00. Its ticks have no seconds.
func withHourlyExport(t *testing.T, spec string, afterCommit bool, test func(*lossyJob, *simulation.Function)) {
	t.Helper()
	t.Parallel()
	simulate(t, func(s *simulation.Installation) {
		j := &lossyJob{Installation: s, afterCommit: afterCommit, row: nightMinute(30)}
		f := s.Deploy(&simulation.Function{
			Name: "export", Runtime: simulation.GoStart, Spec: spec, Timeout: 2 * time.Minute,
			Schedule: simulation.Hourly, Scheduler: true, Work: j.work,
		})
		s.Until(nightMinute(10))
		test(j, f)
	})
}

// wantOnlyProcessedTickListed checks that the event of one tick has processed another, that the reports blame only
// the processed tick after the lock item has forgotten it, and that their advice repairs that tick.
func (j *lossyJob) wantOnlyProcessedTickListed(delivered, processed time.Time) {
	j.Helper()
	entries, err := j.History.List(j.Context(), j.Job("export").Spec.Name, history.Query{})
	j.Must(err)

	ranOtherTick := slices.ContainsFunc(entries, func(e history.Entry) bool {
		run, _ := e.Detail.(events.RunEnded)
		return run.Tick.Equal(delivered) && run.RunsTick.Equal(processed)
	})
	if transcript := j.Want(exitOK, "history export"); !ranOtherTick {
		j.Fatalf("the event of %s did not process %s:\n%s", delivered, processed, transcript)
	}

	j.expireOnLock()
	j.Pass(15 * time.Minute)
	var report struct{ Jobs []status.Status }
	j.JSON(&report, "status", "export")
	if work := report.Jobs[0].Unfinished; len(work) != 1 || !work[0].Last.Equal(processed) {
		j.Errorf("the unfinished work is %v, want one entry for %s", work, processed)
	}

	j.Want(exitOK, "why export --at "+processed.Format(time.RFC3339), "run export --tick "+processed.Format(time.RFC3339))
	j.Shell("why export --at " + delivered.Format(time.RFC3339))

	j.fixed = true
	followWhyUntilDone(j.Installation, "export")
	j.wantRepaired()
}

func TestReportsBlameResumedTick(t *testing.T) {
	withHourlyExport(t, "", false, func(j *lossyJob, f *simulation.Function) {
		var itemErr error
		loop := func(ctx context.Context, run *singleton.Run) error {
			return singleton.Items(ctx, run, singleton.Loop[string]{
				Key:    func(row string) string { return row },
				List:   func(context.Context, string) ([]string, bool, error) { return []string{"order-7"}, false, nil },
				Handle: func(context.Context, string, string) error { return itemErr },
			})
		}

		// The tick of 03:00 fails with a cursor.
		itemErr = simulation.ErrDown
		f.Work = loop
		j.Until(nightMinute(110))

		// The event of 04:00 resumes that tick, and its handler ignores the loop's error.
		f.Work = func(ctx context.Context, run *singleton.Run) error {
			_ = loop(ctx, run)
			return nil
		}
		j.Until(nightMinute(120))

		itemErr = nil
		f.Work = loop
		j.Until(nightMinute(125))

		f.Work = j.work
		j.wantOnlyProcessedTickListed(nightMinute(120), nightMinute(60))
	})
}

func TestReportsBlameQueuedTick(t *testing.T) {
	t.Parallel()
	for name, afterCommit := range map[string]bool{"skipped item": false, "error after commit": true} {
		t.Run(name, func(t *testing.T) {
			withHourlyExport(t, `{"policy":"queue","maxAge":"3h"}`, afterCommit, func(j *lossyJob, f *simulation.Function) {
				j.DropTicks = true
				j.Until(nightMinute(119))
				j.DropTicks = false

				// The late tick of 03:00 fails after the tick of 04:00 has been queued, so Lambda's retry takes the queued tick.
				f.Work = func(context.Context, *singleton.Run) error {
					time.Sleep(time.Minute)
					return simulation.ErrDown
				}
				j.Fire("export", nightMinute(60))
				j.Pass(time.Minute)

				f.Work = j.work
				j.Until(nightMinute(125))
				j.wantOnlyProcessedTickListed(nightMinute(60), nightMinute(120))
			})
		})
	}
}
