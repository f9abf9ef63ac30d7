package acceptance

import (
	"bytes"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

const closeExport = "progress export --close --reason 'done manually' --tick "

// failTicks deploys an hourly function that completes 02:00, and then fails n ticks.
func failTicks(s *simulation.Installation, f *simulation.Function, n int) *simulation.Function {
	f.Name, f.Schedule = "export", simulation.Hourly
	s.PassTicks(s.Deploy(f), 1)
	f.Fails = true
	s.PassTicks(f, n)
	f.Fails = false
	return f
}

func TestCloseHidesOnlyNamedTicks(t *testing.T) {
	slow.SkipIfShort(t)
	simulate(t, func(s *simulation.Installation) {
		f := failTicks(s, &simulation.Function{}, 4)
		s.PassTicks(f, 1)
		s.ResetCalls()

		s.Answers = "n\n"
		s.Want(exitFailed, closeExport+"03:00..06:00", "canceled")
		s.Answers = ""
		s.Want(exitCannotRun, closeExport+"03:00..06:00", "add --yes")
		s.Want(exitFailed, "status export --check", "4 ticks")

		s.Want(exitOK, closeExport+"03:00..04:00 --yes --json", `"control": "close"`, `"changed": true`)
		s.Want(exitOK, closeExport+"06:00 --yes", "No run will do that work")
		s.Want(exitFailed, "status export --check", "1 tick was missed: 2000-01-03T05:00:00Z")
		s.Want(exitOK, closeExport+"2000-01-03T05:00:07Z --yes")
		s.Want(exitOK, "status export --check")
		s.Want(exitOK, closeExport+"04:00 --json", `"changed": false`, "by ana@", "done manually")

		s.Pass(time.Minute)
		s.Want(exitOK, "history export", "operator: close", "from 2000-01-03T03:00:00Z: done manually")
		s.Answers = "n\n"
		s.Want(exitFailed, "run export --tick 04:00 --force", "was closed at", "done manually")
		wantRuns(s)
	})
}

func TestCloseEndsFailureWithMinimalPermissions(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		f := failTicks(s, &simulation.Function{}, 1)
		key := simulation.LockKey(s.Job("export").Spec.Name)
		before := s.DB.Item(installation.Name, key)
		s.Want(exitFailed, "status export --check")

		s.Account.Fail("PutEvents", "AccessDeniedException")
		allow := s.DB.Inject(dynamotest.Fault{Kind: dynamotest.FaultThrottle, Count: -1, Match: func(r dynamotest.FaultRequest) bool {
			writesLock := r.Operation == "UpdateItem" && bytes.Contains(r.Body, []byte("LOCK#"))
			return writesLock || (r.Operation != "GetItem" && r.Operation != "UpdateItem")
		}})
		s.Want(exitOK, closeExport+"03:00", "missing from the history")
		allow()
		s.Account.Fail("PutEvents", "")
		if after := s.DB.Item(installation.Name, key); !reflect.DeepEqual(after, before) {
			s.Errorf("the lock item changed from %v to %v", before, after)
		}
		s.Want(exitOK, "status export --check")
		s.PassTicks(f, 1)
		s.Want(exitOK, "status export --check")

		f.Fails = true
		s.PassTicks(f, 1)
		s.Want(exitFailed, "status export --check")
	})
}

func TestCloseKeepsFailureOfOtherTick(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		failTicks(s, &simulation.Function{}, 2)
		s.Want(exitOK, closeExport+"03:00")
		s.Want(exitFailed, "status export --check")
		s.Want(exitOK, closeExport+"today..today")
		s.Want(exitOK, "status export --check")
	})
}

func TestRunDueSkipsClosedTick(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "export", Schedule: simulation.Hourly})
		s.PassTicks(f, 1)
		dropTick(s, f)
		s.Want(exitOK, closeExport+"03:00")
		s.Want(exitOK, "run --due", "closed: the tick was closed by ana", "1 not run")
		wantRuns(s)
	})
}

func TestCloseOfUnfinishedTickPointsToSkip(t *testing.T) {
	slow.SkipIfShort(t)
	for name, f := range map[string]*simulation.Function{"long": {Spec: longSpec, Items: 2}, "Go": {Runtime: simulation.GoStart, Items: 2}} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(s *simulation.Installation) {
				failTicks(s, f, 1)
				s.Want(exitCannotRun, closeExport+"today..today", "--skip --tick 2000-01-03T03:00:07Z")
				out := s.Want(exitCannotRun, closeExport+"03:00", "--skip")
				s.Want(exitOK, strings.Split(out.Stderr, "`")[1])
				s.Want(exitOK, "status export", "not covered")
				s.Want(exitOK, closeExport+"today..today")
				s.Want(exitOK, "status export --check")
				client, jobs := s.Client("export")
				if r, err := client.Report(s.Context(), jobs[0]); err != nil || !r.Unfinished().Empty() {
					s.Errorf("still listed: %+v (%v)", r.Unfinished(), err)
				}
			})
		})
	}
}

func TestCloseOfCompletedTickWorksDuringRun(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "export", Runtime: simulation.GoStart, Schedule: simulation.Hourly, Timeout: 5 * time.Minute, Items: 2, IgnoresError: true})
		s.PassTicks(f, 1)
		f.IgnoresError, f.Takes = false, 3*time.Minute
		s.Until(s.NextDue(f, time.Now()))
		s.Want(exitFailed, "status export --check")
		s.Want(exitOK, closeExport+"02:00")
		s.Want(exitOK, "status export --check")
	})
}

func TestCloseRejectsInvalidInput(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		failTicks(s, &simulation.Function{}, 1)
		s.Answers = ""
		for line, want := range map[string]string{
			"progress export --close --tick 03:00":   "missing --reason",
			"progress export --close --reason fixed": "--tick",
			closeExport + "02:00":                    "no unfinished work",
			closeExport + "03:00..":                  "FIRST..LAST",
			closeExport + "03:00..02:00":             "swap",
			closeExport + "2000-01-04T02:00:00Z":     "in the future",
			closeExport + "03:00 --skip":             "cannot be used together",
			closeExport + "03:00 --partition 1":      "cannot be used together",
		} {
			s.Want(exitCannotRun, line+" --yes", want)
		}
		s.Want(exitFailed, "status export --check")
	})
}
