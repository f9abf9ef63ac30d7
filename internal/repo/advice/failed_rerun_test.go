package advice

import (
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
)

// These tests force another tick after a rerun has failed. The failed tick must stay listed until its work is done,
// closed or cleared, and no longer.

// failAt makes only one tick fail.
func (in incident) failAt(p place, hour int) {
	in.job.setFault(fault{effect: fails, place: p, onlyHour: hour})
}

func (in incident) forceCommand(hour int) string {
	return "run report --force --yes --tick " + in.job.tickInHistory(hour).Format(time.RFC3339)
}

// followWhy fixes the handler, lets a tick pass, and follows why until it has no command.
func (in incident) followWhy() {
	in.sim.Helper()
	in.playSteps("tick")

	in.operator.source = fromWhy
	if !in.repair() {
		in.sim.Errorf("the advice does not end")
	}
}

// wantRedone checks that a rerun has rewritten all rows of the ticks.
func (in incident) wantRedone(ticks hours) {
	in.sim.Helper()
	in.wantRows(ticks)

	writes := in.job.store.snapshot().writes
	for _, r := range ticks.rows() {
		if writes[r] < 2 {
			in.sim.Errorf("row %d is stale", r)
		}
	}
}

// forKinds calls test after the steps, for each of the named kinds of job. The quick suite runs only the first kind.
func forKinds(t *testing.T, names []string, steps string, test func(incident)) {
	t.Helper()
	for i, name := range names {
		t.Run(name, func(t *testing.T) {
			if i > 0 {
				slow.SkipIfShort(t)
			}
			afterSteps(t, jobKinds[name], steps, test)
		})
	}
}

// forPlaces is like forKinds, for a failure before and after the first checkpoint.
func forPlaces(t *testing.T, names []string, steps string, test func(incident, place)) {
	t.Helper()
	for _, p := range []place{beforeLoop, inLoop} {
		t.Run(string(p), func(t *testing.T) {
			forKinds(t, names, steps, func(in incident) { test(in, p) })
		})
	}
}

var commonKinds = []string{"pages", "plain", "plain-items", "stack", "partitions"}

// A backfill fails at a tick with bad data. The operator does the rest of the range first.
func TestFailedRerunStaysListedAfterRestOfRange(t *testing.T) {
	forPlaces(t, commonKinds, "tick tick", func(in incident, p place) {
		in.failAt(p, 3)
		in.sim.Want(1, "run report --force --yes --from 02:00")
		in.sim.Want(0, "run report --force --yes --from 04:00")

		in.followWhy()
		in.wantRedone(hours{2, 5})
	})
}

// A shell loop forces one tick after another, and continues after a failure.
func TestFailedRerunsStayListedAfterShellLoop(t *testing.T) {
	forPlaces(t, commonKinds, "tick tick", func(in incident, p place) {
		for hour := 2; hour <= 4; hour++ {
			in.failAt(p, hour)
			in.sim.Want(1, in.forceCommand(hour))
		}
		in.sim.Want(0, in.forceCommand(5))

		in.followWhy()
		in.wantRedone(hours{2, 5})
	})
}

// The rerun of 03:00 keeps its checkpoint, because the rerun of 02:00 makes no progress.
func TestFailedRerunIsListedBehindOtherCheckpoint(t *testing.T) {
	afterSteps(t, jobKinds["pages"], "force!fail@in", func(in incident) {
		in.failAt(beforeLoop, 2)
		in.sim.Want(1, in.forceCommand(2))

		in.followWhy()
		in.wantRedone(hours{2, 3})
	})
}

// The printed command has --yes, so it replaces the rerun of 02:00 without a prompt.
func TestFailedRerunStaysListedAfterResumeCommand(t *testing.T) {
	afterSteps(t, jobKinds["pages"], "tick tick", func(in incident) {
		in.job.setFault(fault{effect: fails, place: beforeLoop})
		out := in.sim.Want(1, forcedRange)
		in.sim.Want(1, in.forceCommand(2))

		in.job.setFault(fault{})
		in.sim.Want(0, in.lastCommand(out))
		in.followWhy()
		in.wantRedone(hours{2, 2})
	})
}

func TestFailedRerunOfManualTickStaysListed(t *testing.T) {
	forKinds(t, []string{"plain", "pages", "stack"}, "", func(in incident) {
		in.sim.Pass(10 * time.Minute)
		in.sim.Want(0, "run report --tick 03:10")
		in.job.setFault(fault{effect: fails, place: beforeLoop})
		in.sim.Want(1, "run report --tick 03:10 --force --yes")

		in.job.setFault(fault{})
		in.sim.Want(0, in.forceCommand(2))
		in.sim.Want(0, "why report", "03:10:00Z --force")

		in.followWhy()
		in.wantRows(hours{2, 4})
	})
}

func TestFailedRerunStaysListedAfterScheduleEdit(t *testing.T) {
	afterSteps(t, jobKinds["plain"], "tick force:1!fail@before yes", func(in incident) {
		in.sim.Reschedule(in.sim.Function("report"), simulation.Nightly)
		in.checkAfter(20 * time.Minute)

		in.operator.source = fromWhy
		if !in.repair() {
			in.sim.Errorf("the advice does not end")
		}
		in.wantWrites(2, hours{3, 4})
	})
}

// The failed ticks are not adjacent, so a range of them would repeat the good ticks.
func TestManyFailedRerunsRepeatNoOtherTick(t *testing.T) {
	forKinds(t, []string{"plain", "pages"}, "tick tick tick tick tick tick tick tick", func(in incident) {
		for hour := 2; hour <= 11; hour++ {
			in.job.setFault(fault{})
			if hour == 2 || (hour >= 6 && hour <= 10) {
				in.failAt(beforeLoop, hour)
			}
			in.sim.Shell(in.forceCommand(hour))
		}

		in.followWhy()
		in.wantWrites(2, hours{2, 11})
	})
}

func TestReplacedRerunIsNotUnhealthy(t *testing.T) {
	forKinds(t, []string{"plain", "stack"}, "force:1!fail@before yes", func(in incident) {
		in.sim.TakeMessages() // about the failure itself
		in.playSteps("tick tick")

		in.sim.Want(0, "status report --check")
		in.sim.Want(0, "status report --json", `"failed_rerun"`)
		if messages := in.sim.TakeMessages(); len(messages) > 0 {
			in.sim.Errorf("got the messages %+v, want none", messages)
		}
	})
}

// The token of the range's first command does not name the tick that was cleared later.
func TestOutdatedResumeCommandRestoresClearedTick(t *testing.T) {
	afterSteps(t, jobKinds["plain-items"], "miss miss", func(in incident) {
		in.failAt(beforeLoop, 4)
		first := in.lastCommand(in.sim.Want(1, forcedRange))
		in.playSteps("dup force!fail@before")
		in.failAt(beforeLoop, 4)
		in.sim.Want(1, first)

		in.job.setFault(fault{})
		in.sim.Want(0, first)
		in.wantRows(hours{4, 5})
	})
}

// The token names only one cleared tick.
func TestResumedRangeRestoresTwoClearedTicks(t *testing.T) {
	afterSteps(t, jobKinds["plain-items"], "miss miss miss", func(in incident) {
		in.failAt(beforeLoop, 4)
		out := in.sim.Want(1, "run report --force --yes --from 04:00")
		in.playSteps("dup:1 dup")
		for _, hour := range []int{5, 6} {
			in.job.setFault(fault{effect: fails, place: beforeLoop})
			in.sim.Want(1, in.forceCommand(hour))
			out = in.sim.Want(1, in.lastCommand(out))
		}

		in.job.setFault(fault{})
		in.sim.Want(0, in.lastCommand(out))
		in.wantRows(hours{4, 6})
	})
}

// A rerun of a tick inside a gap fails. The gap's rerun then does that tick's work.
func TestFailedRerunEndsWithRerunOfGap(t *testing.T) {
	forPlaces(t, []string{"limited", "pages", "items"}, "miss miss miss", func(in incident, p place) {
		if in.job.spec == "" { // otherwise CatchUp leaves the gap
			in.sim.Want(0, "progress report --skip --tick 06:00:30 --reason test --yes")
		}
		in.playSteps("tick")
		gapCommand := in.lastCommand(in.sim.Shell("why report"))
		in.failAt(p, 5)
		in.sim.Want(1, "run report --tick 05:00 --force --yes")

		in.job.setFault(fault{})
		in.sim.Want(0, gapCommand+" --yes")
		in.wantRows(hours{4, 6})
		in.wantNoAdvice("why report")

		in.sim.Want(0, in.forceCommand(2)) // replaces the record of the gap's rerun
		in.wantNoAdvice("why report")
	})
}

// The gap's rerun has passed 04:00 before that tick's rerun clears it.
func TestFailedRerunStaysListedAfterResumedRerunOfGap(t *testing.T) {
	afterSteps(t, jobKinds["limited"], "miss miss miss tick", func(in incident) {
		in.failAt(inLoop, 6)
		in.sim.Want(1, "run report --tick 06:00 --force --yes")
		in.failAt(beforeLoop, 4)
		in.sim.Want(1, "run report --tick 04:00 --force --yes")

		in.job.setFault(fault{})
		in.sim.Want(0, "run report --tick 06:00 --force --yes")
		in.sim.Want(0, "why report", "04:00:00Z --force")

		in.followWhy()
		in.wantRows(hours{4, 6})
	})
}

// The operator closes a tick whose rerun has a position. A later rerun of another tick replaces that rerun.
func TestClosedRerunStaysClosedWhenReplaced(t *testing.T) {
	for kind, steps := range map[string]string{
		"plain-items": "miss tick force:1!fail@in",
		"pages":       "tick tick force:1!fail@in",
		"partitions":  "tick!stop@in skip tick force:1!fail@after", // the final handler fails
	} {
		t.Run(kind, func(t *testing.T) {
			afterSteps(t, jobKinds[kind], steps, func(in incident) {
				in.sim.Want(0, "progress report --close --tick 04:00 --reason obsolete --yes", "No run will do that work")

				in.playSteps("tick yes")
				in.wantNoAdvice("why report")
			})
		})
	}
}

func TestFailedRerunEndsWhenClosed(t *testing.T) {
	afterSteps(t, jobKinds["pages"], "force:1!fail@before yes", func(in incident) {
		in.sim.Want(0, "why report", "--close --tick 2000-01-03T02:00")
		in.sim.Want(0, "progress report --close --tick 02:00 --reason obsolete --yes")
		in.wantNoAdvice("why report")

		in.playSteps("tick yes")
		in.wantNoAdvice("why report")
	})
}

func TestFailedRerunOfClosedTickIsListedAgain(t *testing.T) {
	forPlaces(t, []string{"plain-items"}, "miss tick", func(in incident, p place) {
		in.sim.Want(0, "progress report --close --tick 04:00 --reason obsolete --yes")
		in.playSteps("dup force:1!fail@" + string(p))

		in.sim.Want(0, in.forceCommand(5))
		in.sim.Want(0, "why report", "04:00:00Z --force")
	})
}

// The rerun of 03:00 has a checkpoint when the rerun of 02:00 starts. Only a checkpoint of 02:00 replaces it.
func TestFailedRerunEndsWhenItsCursorIsCleared(t *testing.T) {
	for p, c := range map[place]struct{ cleared, listed string }{
		beforeLoop: {"T03:00", "T02:00"},
		inLoop:     {"T02:00", "T03:00"},
	} {
		t.Run(string(p), func(t *testing.T) {
			afterSteps(t, jobKinds["pages"], "force!fail@in yes:1!fail@"+string(p), func(in incident) {
				in.sim.Want(0, "progress report --clear-cursor --reason obsolete --yes", "no later run finishes it")
				in.playSteps("tick")

				in.wantAbsent(in.sim.Want(0, "why report", c.listed), c.cleared)
			})
		})
	}
}
