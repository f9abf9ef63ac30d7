package acceptance

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/monitor/alert"
	"github.com/solotick/solotick/internal/monitor/ownitems"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/singleton"
)

// pagedJob is an hourly job with three pages in each tick.
type pagedJob struct {
	*simulation.Installation
	f *simulation.Function
}

func withPagedJob(t *testing.T, test func(pagedJob)) {
	t.Helper()
	f := &simulation.Function{Schedule: simulation.Hourly, Runtime: simulation.GoStart}
	afterFirstTick(t, f, func(s *simulation.Installation, f *simulation.Function) { test(pagedJob{s, f}) })
}

// tick runs the next tick with a handler, and then deploys a correct one.
func (j pagedJob) tick(work singleton.Work) {
	j.f.Work = work
	j.PassTicks(j.f, 1)
	j.f.Work = pagesWithFailures(0)
}

// pagesWithFailures returns a correct handler whose second page fails n times.
func pagesWithFailures(n int) singleton.Work {
	return func(ctx context.Context, run *singleton.Run) error {
		return singleton.Pages(ctx, run, func(_ context.Context, page int) ([]types.TransactWriteItem, int, error) {
			if page == 1 && n > 0 {
				n--
				return nil, 0, simulation.ErrDown
			}
			return nil, (page + 1) % 3, nil
		})
	}
}

func leavesWork() singleton.Work {
	loop := pagesWithFailures(1)
	return func(ctx context.Context, run *singleton.Run) error {
		if run.Cursor != "" {
			return nil
		}
		return loop(ctx, run)
	}
}

func restartsLoop() singleton.Work {
	loop := pagesWithFailures(1)
	return func(ctx context.Context, run *singleton.Run) error {
		if loop(ctx, run) == nil {
			return nil
		}
		return loop(ctx, run)
	}
}

func errsAfterCommit(ctx context.Context, run *singleton.Run) error {
	return errors.Join(run.Commit(ctx), simulation.ErrDown)
}

func errsAfterLoop(ctx context.Context, run *singleton.Run) error {
	return errors.Join(pagesWithFailures(0)(ctx, run), simulation.ErrDown)
}

// wantEvents checks all alert events, each as "ACTION STATE".
func (j pagedJob) wantEvents(want ...string) {
	j.Helper()
	var got []string
	for _, e := range j.Alerts() {
		got = append(got, e.Action+" "+e.State)
	}
	if !slices.Equal(got, want) {
		j.Fatalf("got the events %q, want %q", got, want)
	}
}

var incompleteTicks = []struct {
	state, subject string
	work           func() singleton.Work
}{
	{"work_left", "export completed with work left", leavesWork},
	{"ignored_error", "export completed despite an error", restartsLoop},
}

func TestIncompleteTickPagesUntilItIsRerunOrClosed(t *testing.T) {
	for _, c := range incompleteTicks {
		for flag, end := range map[string]string{"--force": "resolve recovered", "--close": "resolve closed"} {
			t.Run(c.state+flag, func(t *testing.T) {
				withPagedJob(t, func(j pagedJob) {
					j.tick(c.work())
					text := j.WantMessages(c.subject)

					j.tick(pagesWithFailures(1)) // a retry that succeeds must not page during the incident
					j.wantEvents("trigger " + c.state)
					j.Want(1, "status --check", "incomplete")

					runAdvice(j.Installation, text, flag)
					j.PassTicks(j.f, 2)
					j.wantEvents("trigger "+c.state, end)
					j.Want(0, "status --check")

					j.tick(c.work())
					j.wantEvents("trigger "+c.state, end, "trigger "+c.state)
				})
			})
		}
	}
}

func TestRecoveryKeepsIncidentOfIncompleteTick(t *testing.T) {
	withPagedJob(t, func(j pagedJob) {
		j.tick(leavesWork())
		page := j.WantMessages("export completed with work left")

		j.tick(pagesWithFailures(100))
		j.PassTicks(j.f, 1)
		if text := j.WantMessages("export is overdue", "export recovered"); !strings.Contains(text, "stays open") {
			j.Errorf("the recovery does not mention the open incident:\n%s", text)
		}
		wantIncident(j.Installation, true)

		runAdvice(j.Installation, page, "--force")
		j.Pass(15 * time.Minute)
		j.wantEvents("trigger work_left", "trigger overdue", "notice recovered", "resolve recovered")
	})
}

func TestRepairKeepsIncidentOfFailingJob(t *testing.T) {
	withPagedJob(t, func(j pagedJob) {
		j.tick(leavesWork())
		page := j.WantMessages("export completed with work left")
		j.tick(pagesWithFailures(100))

		runAdvice(j.Installation, page, "--close")
		j.Pass(15 * time.Minute)
		wantIncident(j.Installation, true)

		j.PassTicks(j.f, 1)
		j.wantEvents("trigger work_left", "trigger overdue", "resolve recovered")
	})
}

func TestOtherErrorsDoNotHideRestartedLoop(t *testing.T) {
	withPagedJob(t, func(j pagedJob) {
		j.tick(errsAfterCommit)
		j.tick(restartsLoop())
		j.tick(errsAfterCommit) // replaces the restart on the lock item
		j.tick(restartsLoop())  // waits for the daily limit
		j.tick(errsAfterCommit)

		j.wantEvents("notice ignored_error", "trigger ignored_error")
	})
}

func TestManyLaterErrorsDoNotResolveRestartedLoop(t *testing.T) {
	withPagedJob(t, func(j pagedJob) {
		j.tick(restartsLoop())
		for range 21 { // the observer keeps only 20 error texts
			j.tick(errsAfterCommit)
		}

		j.wantEvents("trigger ignored_error")
	})
}

func TestRepairOfRestartedLoopRevealsNextRestart(t *testing.T) {
	withPagedJob(t, func(j pagedJob) {
		const subject = "export completed despite an error"
		j.tick(restartsLoop())
		j.tick(restartsLoop()) // waits for the daily limit

		for range 2 {
			runAdvice(j.Installation, j.WantMessages(subject), "--force")
			j.Pass(15 * time.Minute)
		}

		j.wantEvents("trigger ignored_error", "trigger ignored_error", "resolve recovered")
	})
}

func TestSkipsAfterClosedWorkLeftDoNotPage(t *testing.T) {
	withPagedJob(t, func(j pagedJob) {
		j.tick(leavesWork())
		runAdvice(j.Installation, j.WantMessages("export completed with work left"), "--close")

		for range 4 { // the lock item then merges its two oldest entries
			j.tick(errsAfterLoop)
			j.Want(0, "progress export --skip --reason stuck --yes")
			j.PassTicks(j.f, 2)
		}

		for _, e := range j.Alerts()[1:] {
			if e.State == "work_left" {
				j.Errorf("a skip has paged: %s", e.Summary)
			}
		}
		wantIncident(j.Installation, false)
	})
}

func TestClosureDuringPauseResolvesIncompleteTick(t *testing.T) {
	withPagedJob(t, func(j pagedJob) {
		j.tick(leavesWork())
		page := j.WantMessages("export completed with work left")

		j.Want(0, "pause export --reason repair")
		j.Pass(15 * time.Minute)
		wantIncident(j.Installation, true)

		runAdvice(j.Installation, page, "--close")
		j.Pass(15 * time.Minute)
		j.wantEvents("trigger work_left", "resolve closed")
	})
}

func TestOperatorsSkipAfterLoopDoesNotPage(t *testing.T) {
	withPagedJob(t, func(j pagedJob) {
		j.tick(errsAfterLoop)
		j.Want(0, "progress export --skip --reason stuck --yes")
		j.PassTicks(j.f, 2)

		j.wantEvents("trigger overdue", "resolve recovered")
	})
}

func TestEntryThatEarlierReleaseReportedDoesNotPage(t *testing.T) {
	for _, c := range incompleteTicks {
		t.Run(c.state, func(t *testing.T) {
			withPagedJob(t, func(j pagedJob) {
				due := j.NextDue(j.f, time.Now())
				j.f.Work = func(context.Context, *singleton.Run) error { return simulation.ErrDown }
				j.Until(due.Add(50 * time.Second))
				j.f.Work = c.work() // Lambda's retry completes the tick between two checks
				j.Until(due.Add(5 * time.Minute))

				// An earlier observer has sent its notice, and has stored only these marks.
				store := alert.Store{Table: ownitems.Table{Client: j.DB.Client(), Name: installation.Name, PartitionKey: "pk", SortKey: "sk"}, Scope: installation.Observer}
				record, err := store.Read(j.Context(), j.Job("export").Spec.Name)
				j.Must(err)
				record.Undone = time.Now().UnixMilli()
				record.Ignored = record.Undone
				j.Must(store.Save(j.Context(), record))

				j.f.Work = pagesWithFailures(0)
				j.PassTicks(j.f, 2)
				j.wantEvents()
				j.Want(1, "status --check", "incomplete")

				j.tick(c.work())
				j.wantEvents("trigger " + c.state)
			})
		})
	}
}
