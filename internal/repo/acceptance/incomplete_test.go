package acceptance

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/solotick/solotick/internal/base/itemloop"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

func hourlyLoop() *simulation.Function {
	return &simulation.Function{Schedule: simulation.Hourly, Runtime: simulation.GoStart, Items: 3, FailAt: 1}
}

func TestIgnoredErrorIsListedAfterLateEvents(t *testing.T) {
	afterFirstTick(t, hourlyLoop(), func(s *simulation.Installation, f *simulation.Function) {
		f.IgnoresError = true
		s.HoldEvents = true
		s.PassTicks(f, 2)
		s.Must(s.DeliverHeld())
		if out := s.Want(exitFailed, "status export --check"); strings.Count(out.Stdout, "ignored an error of its loop") != 2 {
			s.Errorf("want two ignored errors:\n%s", out)
		}
	})
}

// An observer of an earlier release writes no ledger. Neither does an observer that gets no events.
func TestListIsIncompleteIfObserverKeepsNoCopies(t *testing.T) {
	slow.SkipIfShort(t)
	for name, loseWork := range map[string]func(*simulation.Installation, *simulation.Function){
		"ignored error": func(s *simulation.Installation, f *simulation.Function) {
			f.IgnoresError = true
			s.PassTicks(f, 1)
		},
		"gap": func(s *simulation.Installation, f *simulation.Function) {
			f.Fails = true
			s.PassTicks(f, 1)
			s.Want(exitOK, "progress export --skip --reason test --yes")
			f.Fails = false
			s.PassTicks(f, 1) // otherwise the next gap would extend this one
		},
	} {
		t.Run(name, func(t *testing.T) {
			afterFirstTick(t, hourlyLoop(), func(s *simulation.Installation, f *simulation.Function) {
				loseWork(s, f)
				if out := s.Shell("status export --json"); strings.Contains(out.Stdout, "unfinished_incomplete") {
					s.Errorf("the observer has a copy, but the list is incomplete:\n%s", out)
				}
				s.Copies = simulation.LoseEvents
				loseWork(s, f)
				s.Want(exitOK, "status export --json", `"unfinished_incomplete": true`)
				if out := s.Shell("why export"); !strings.Contains(out.Stdout, "may be incomplete") {
					s.Errorf("why does not say that its list may be incomplete:\n%s", out)
				}
			})
		})
	}
}

func TestDeletedLockIsNotOverdueWithoutQuery(t *testing.T) {
	slow.SkipIfShort(t)
	for name, f := range map[string]*simulation.Function{"plain": {Schedule: simulation.Hourly}, "catches up": hourlyLoop()} {
		t.Run(name, func(t *testing.T) {
			afterFirstTick(t, f, func(s *simulation.Installation, f *simulation.Function) {
				s.PassTicks(f, 2)
				s.DeleteLock(f)
				allow := s.DB.Inject(dynamotest.Fault{
					Kind: dynamotest.FaultError, Code: "AccessDeniedException", Count: -1,
					Match: func(r dynamotest.FaultRequest) bool { return r.Operation == "Query" },
				})
				// A job that has never run looks the same, so --check must not pass.
				s.Want(exitFailed, "status export --check --json", `"health": "unknown"`, `"overdue": false`, `"unfinished_incomplete": true`, "dynamodb:Query")
				out := s.Want(exitFailed, "why export", "may have been deleted")
				if strings.Contains(out.Stdout, "overdue") || strings.Contains(out.Stdout, "is not completed") {
					s.Errorf("why claims too much:\n%s", out)
				}
				allow()
				s.Want(exitOK, "status export --check")
			})
		})
	}
}

func TestRetryOfSkippedItemsWarnsIfLoopErrorWasIgnored(t *testing.T) {
	afterFirstTick(t, hourlyLoop(), func(s *simulation.Installation, f *simulation.Function) {
		f.BadItem = func(item int) bool { return item == 0 }
		f.IgnoresError = true
		s.PassTicks(f, 1)
		s.Answers = "n\n"
		s.Want(exitFailed, "run export --tick 03:00 --skipped", "partial result", "ignored an error of its loop")
	})
}

func TestPromptOfRangeNamesUnfinishedWork(t *testing.T) {
	afterFirstTick(t, hourlyLoop(), func(s *simulation.Installation, f *simulation.Function) {
		f.IgnoresError = true
		s.PassTicks(f, 2)
		s.Answers = "n\n"
		s.Want(exitFailed, "run export --from 02:00 --to 04:00 --force", "Unfinished work in this range: ignored error.")
	})
}

func TestNoAlertForSkippedItemsThatRetryHasHandled(t *testing.T) {
	afterFirstTick(t, hourlyLoop(), func(s *simulation.Installation, f *simulation.Function) {
		f.BadItem = func(int) bool { return true }
		s.HoldEvents = true
		s.Settle()
		time.Sleep(time.Until(s.NextDue(f, time.Now())) + 10*time.Second) // after the run, but before the check
		synctest.Wait()
		f.BadItem = nil
		s.Want(exitOK, "run export --tick 03:00 --skipped --yes")
		s.HoldEvents = false
		s.Must(s.DeliverHeld())
		s.Pass(20 * time.Minute)
		s.WantMessages()
	})
}

func TestRunErrorPrintsCommandWithRegion(t *testing.T) {
	afterFirstTick(t, hourlyLoop(), func(s *simulation.Installation, f *simulation.Function) {
		f.Fails = true
		s.PassTicks(f, 1)
		if out := s.Solotick("progress", "export", "--set-cursor", itemloop.Refused, "--reason", "test", "--yes"); out.Code != exitOK {
			s.Fatal(out)
		}
		s.Want(exitFailed, "run export --tick 03:00", "solotick --region us-east-1 progress ")
	})
}
