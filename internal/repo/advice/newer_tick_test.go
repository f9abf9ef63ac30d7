package advice

import (
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/simulation"
)

// These tests request a tick while a newer tick is unfinished, so that the function runs the newer tick instead.

// twoFailures makes 04:00 fail before its first checkpoint, and 05:00 after one.
const twoFailures = "tick!fail@before tick!fail@in"

const forcedRange = "run report --from 04:00 --to 05:00:59 --force --yes"

// withUncoveredTick calls test after twoFailures, for each kind of job in which 05:00 does not cover 04:00.
func withUncoveredTick(t *testing.T, test func(incident)) {
	t.Helper()
	for name, kind := range map[string]jobKind{
		"plain":      jobKinds["plain-items"],
		"wrapped Go": {runtime: simulation.GoWrap, loop: pagesLoop},
		"limited":    jobKinds["limited"],
	} {
		t.Run(name, func(t *testing.T) { afterSteps(t, kind, twoFailures, test) })
	}
}

func TestForcedRangeRunsOlderTickAfterNewerTick(t *testing.T) {
	withUncoveredTick(t, func(in incident) {
		in.sim.Want(0, forcedRange)
		in.wantWrites(1, hours{4, 5})
		in.wantNoAdvice("why report")

		in.playSteps("tick")
		in.wantNoAdvice("why report --at 04:00")
		in.wantNoAdvice("why report --at 05:00")
	})
}

func TestUnforcedRunPrintsCommandForMissingWork(t *testing.T) {
	const restartWarning = "A rerun repeats any work" // the older tick has failed without a checkpoint

	for _, flags := range []string{"--tick 04:00", "--from 04:00 --yes"} {
		t.Run(flags, func(t *testing.T) {
			withUncoveredTick(t, func(in incident) {
				out := in.sim.Want(1, "run report "+flags, "was not run", restartWarning)
				in.wantAbsent(out, "Use --force")
				in.wantWrites(0, hours{4, 4})

				in.playSteps("tick")
				in.wantAbsent(in.sim.Shell("why report --at 04:00"), "UTC was completed")

				in.wantAbsent(in.sim.Want(0, in.lastCommand(out), restartWarning), "repeats any completed work")
				in.wantWrites(1, hours{2, 6})

				// A repeated command does nothing.
				in.wantAbsent(in.sim.Want(0, in.lastCommand(out)), "repeats any")
				in.wantWrites(1, hours{2, 6})
			})
		})
	}
}

func TestResumedRangeRunsNewerTickOnce(t *testing.T) {
	for name, c := range map[string]struct {
		from        string
		failingHour int
	}{
		"completed tick fails": {"03:00", 3},
		"older tick fails":     {"04:00", 4},
		"newer tick fails":     {"04:00", 5},
	} {
		t.Run(name, func(t *testing.T) {
			withUncoveredTick(t, func(in incident) {
				in.job.setFault(fault{effect: fails, place: beforeLoop, onlyHour: c.failingHour})
				out := in.sim.Want(1, "run report --force --yes --from "+c.from)
				in.playSteps("tick")

				in.sim.Want(0, in.lastCommand(out))
				in.wantWrites(1, hours{4, 6})
			})
		})
	}
}

func TestRangeRunsNewerTickOnceWhileScheduleFires(t *testing.T) {
	for from, slowHour := range map[string]int{"03:00": 3, "04:00": 4} {
		t.Run(from, func(t *testing.T) {
			afterSteps(t, jobKinds["plain-items"], twoFailures, func(in incident) {
				in.sim.Until(dueTime(6).Add(-5 * time.Second))
				in.job.setFault(fault{effect: yields, onlyHour: slowHour})
				in.start("run report --force --yes --from " + from)

				in.sim.Until(in.job.tick(6))
				in.sim.Fire("report", in.job.tick(6))
				in.sim.Settle()
				in.wantWrites(1, hours{4, 6})
			})
		})
	}
}

func TestResumedRangeRunsNewerTickThatWasSkipped(t *testing.T) {
	withUncoveredTick(t, func(in incident) {
		in.job.setFault(fault{effect: fails, place: inLoop})
		out := in.sim.Want(1, forcedRange)
		in.sim.Want(0, "progress report --skip --reason test")
		in.playSteps("tick")

		in.sim.Want(0, in.lastCommand(out))
		in.wantRows(hours{4, 5})
	})
}

func TestForcedRunFollowsTickWithClearedCursor(t *testing.T) {
	withUncoveredTick(t, func(in incident) {
		in.sim.Want(0, "progress report --clear-cursor --reason test")

		in.sim.Want(0, "run report --tick 04:00 --force")
		in.wantWrites(1, hours{4, 4})
	})
}

func TestRunReportsWorkThatNewerTickLeaves(t *testing.T) {
	for line, c := range map[string]struct{ code, writes int }{
		"run report --tick 04:00":         {1, 0},
		"run report --tick 04:00 --force": {0, 1},
	} {
		t.Run(line, func(t *testing.T) {
			withUncoveredTick(t, func(in incident) {
				in.sim.ColdStart = time.Second // a notice must be newer than the command
				in.job.setFault(fault{effect: quits})

				in.sim.Want(c.code, line, "work left")
				in.wantWrites(c.writes, hours{4, 4})
			})
		})
	}
}

func TestForcedRunPrecedesFirstInterval(t *testing.T) {
	for name, f := range map[string]fault{"first tick finishes": {}, "first tick leaves work": {effect: quits}} {
		t.Run(name, func(t *testing.T) {
			withJob(t, jobKinds["limited"], func(in incident) {
				in.playSteps("miss miss tick!fail@in")
				in.job.setFault(f)

				in.sim.Want(0, "run report --tick 02:00 --force")
				in.wantWrites(1, hours{2, 2})
			})
		})
	}
}

func TestRunSaysThatNewerTickCoveredRequest(t *testing.T) {
	for _, flags := range []string{"", " --force"} {
		afterSteps(t, jobKinds["pages"], twoFailures, func(in incident) {
			in.sim.Want(0, "run report --tick 04:00"+flags, "was covered")
			in.wantWrites(1, hours{4, 5})
			in.wantNoAdvice("why report --at 04:00")
		})
	}
}

func TestUnforcedRangeContinuesAfterCoveringTick(t *testing.T) {
	afterSteps(t, jobKinds["pages"], "miss miss tick!fail@in miss", func(in incident) {
		in.sim.Want(0, "run report --from 04:00", "05:00 UTC was covered", "06:00 UTC was completed")
		in.wantWrites(1, hours{4, 7})
	})
}

func TestResumedRangeSkipsTickThatLateDeliveryCompleted(t *testing.T) {
	afterSteps(t, jobKinds["plain"], "miss miss", func(in incident) {
		in.job.setFault(fault{effect: fails, place: beforeLoop})
		out := in.sim.Want(1, forcedRange)
		in.playSteps("dup tick")

		in.sim.Want(0, in.lastCommand(out))
		in.wantWrites(1, hours{4, 6})
	})
}

// Another command's rerun clears the output of 05:00, and fails. The resumed range discards that rerun.
func TestResumedRangeRestoresTickThatRerunCleared(t *testing.T) {
	for _, steps := range []string{"dup force!fail@before", "dup tick force:1!fail@before", "dup tick force:1!fail@in"} {
		t.Run(steps, func(t *testing.T) {
			afterSteps(t, jobKinds["plain-items"], "miss miss", func(in incident) {
				in.job.setFault(fault{effect: fails, place: beforeLoop})
				out := in.sim.Want(1, forcedRange)
				in.playSteps(steps)

				for _, hour := range []int{4, 5} {
					in.job.setFault(fault{effect: fails, place: beforeLoop, onlyHour: hour})
					out = in.sim.Want(1, in.lastCommand(out))
				}

				in.job.setFault(fault{})
				in.sim.Want(0, in.lastCommand(out))
				in.wantRows(hours{4, 5})
			})
		})
	}
}

func TestResumedRangeRestoresClearedTickAfterUnrelatedRerun(t *testing.T) {
	afterSteps(t, jobKinds["plain-items"], "miss miss", func(in incident) {
		lastTickFails := fault{effect: fails, place: beforeLoop, onlyHour: 5}
		in.job.setFault(lastTickFails)
		out := in.sim.Want(1, forcedRange)
		in.playSteps("dup force!fail@before")

		in.job.setFault(lastTickFails)
		out = in.sim.Want(1, in.lastCommand(out))
		in.job.setFault(fault{})
		in.sim.Want(0, "run report --tick 03:00 --force --yes")

		in.sim.Want(0, in.lastCommand(out))
		in.wantRows(hours{4, 5})
	})
}

func TestResumedRangeSkipsRerunThatItWaitedFor(t *testing.T) {
	afterSteps(t, jobKinds["plain-items"], "miss miss", func(in incident) {
		in.job.setFault(fault{effect: fails, place: beforeLoop, onlyHour: 5})
		out := in.sim.Want(1, forcedRange)
		in.playSteps("dup")

		in.job.setFault(fault{effect: yields, onlyHour: 5})
		in.sim.Go(func() { in.sim.Shell("run report --tick 05:00 --force --yes") })
		in.sim.Pass(time.Second)
		in.sim.Want(0, in.lastCommand(out))

		in.sim.Settle()
		in.wantWrites(2, hours{5, 5}) // the late delivery and the other command
	})
}

// The operator's --yes was for an unforced command, which discards nothing.
func TestPrintedCommandAsksBeforeDiscardingRerun(t *testing.T) {
	afterSteps(t, jobKinds["plain-items"], "force!fail@before "+twoFailures, func(in incident) {
		out := in.sim.Want(1, "run report --from 04:00 --yes", "--force --resume")
		in.wantAbsent(out, "--yes")
	})
}

func TestPrintedCommandSkipsTickThatWasRepaired(t *testing.T) {
	withUncoveredTick(t, func(in incident) {
		out := in.sim.Want(1, "run report --tick 04:00")
		in.playSteps("force:1")

		in.sim.Want(0, in.lastCommand(out))
		in.wantWrites(1, hours{4, 5})
	})
}

func TestManualTickCoversItsPeriod(t *testing.T) {
	for _, flags := range []string{"--tick 05:00", "--from 04:00"} {
		t.Run(flags, func(t *testing.T) {
			afterSteps(t, jobKinds["plain-items"], "miss miss now!fail@in", func(in incident) {
				in.sim.Want(0, "run report --force "+flags, "was covered")
				in.wantWrites(1, hours{5, 5})
				in.wantNoAdvice("why report --at 05:00")
			})
		})
	}
}

func TestTickOfEarlierScheduleCoversNoOtherTick(t *testing.T) {
	afterSteps(t, jobKinds["plain-items"], twoFailures, func(in incident) {
		in.sim.Reschedule(in.sim.Function("report"), simulation.Nightly)

		in.sim.Want(0, "run report --tick 04:00 --force")
		in.wantWrites(1, hours{4, 5})
	})
}

// The history has the run of 06:00 under 04:00.
func TestWhyFindsCoveringRunUnderOlderTick(t *testing.T) {
	kind := jobKinds["limited"]
	kind.spec = `{"catchUp":"2h"}`
	afterSteps(t, kind, "miss miss tick!fail@in", func(in incident) {
		in.sim.Want(0, "run report --from 04:00 --force", "05:00 UTC was covered")
		in.playSteps("tick tick")

		in.wantWrites(1, hours{4, 8})
		in.wantNoAdvice("why report --at 05:00")
	})
}

func TestUpstreamGapDoesNotFailCoveredTick(t *testing.T) {
	kind := jobKinds["after"]
	kind.upstreamSpec = `{"catchUp":"2h"}`
	afterSteps(t, kind, "miss miss miss tick!stop@in", func(in incident) {
		in.sim.Want(0, "run report --tick 04:00", "has a gap")
		in.wantWrites(1, hours{4, 7})
	})
}

// The delivery of 05:00 finishes 04:00 first, and then fails.
func TestWhyAttributesCompletionToTickThatRan(t *testing.T) {
	afterSteps(t, jobKinds["plain-items"], "tick!fail@in tick!fail@before+ tick", func(in incident) {
		in.sim.Want(0, "why report --at 04:00", "UTC was completed")
		in.wantAbsent(in.sim.Shell("why report --at 05:00"), "UTC was completed")
	})
}

func TestRunNoticesTickThatFailsJustBeforeInvocation(t *testing.T) {
	afterSteps(t, jobKinds["plain-items"], "miss miss", func(in incident) {
		fired := false
		in.operator.intercept = func(r *http.Request) *http.Response {
			if isInvocation(r) && !fired {
				fired = true
				in.job.setFault(fault{effect: fails, place: inLoop})
				in.sim.Fire("report", dueTime(5))
				time.Sleep(2 * time.Second)
				in.job.setFault(fault{})
			}
			return nil
		}

		in.sim.Want(0, forcedRange)
		in.wantWrites(1, hours{4, 5})
	})
}

func TestRunOfStackJobNeedsNoAccessToLock(t *testing.T) {
	kind := jobKinds["stack"]
	kind.short = true
	afterSteps(t, kind, twoFailures, func(in incident) {
		in.operator.intercept = denyRead

		in.sim.Want(0, "run report --tick 04:00", "was covered")
		in.wantWrites(1, hours{4, 5})
	})
}

func TestFailedReadAfterRunKeepsResult(t *testing.T) {
	for name, c := range map[string]struct {
		kind         jobKind
		code, writes int
	}{
		"plain":        {jobKinds["plain-items"], 1, 0},
		"limited":      {jobKinds["limited"], 1, 0},
		"limited long": {jobKind{spec: `{"finishWithin":"1h","catchUp":"1h"}`, loop: itemsLoop}, 1, 0},
		"unlimited":    {jobKinds["pages"], 0, 1},
		"long":         {jobKinds["long"], 0, 1},
	} {
		t.Run(name, func(t *testing.T) {
			afterSteps(t, c.kind, "", func(in incident) {
				in.sim.Until(dueTime(5).Add(-time.Minute)) // without a check, which would start a long job's missed tick
				in.playSteps("tick!stop@in")

				var invoked atomic.Bool
				in.operator.intercept = func(r *http.Request) *http.Response {
					invoked.CompareAndSwap(false, isInvocation(r))
					if !invoked.Load() {
						return nil
					}
					return denyRead(r)
				}

				in.sim.Want(c.code, "run report --tick 04:00")
				in.wantWrites(c.writes, hours{4, 4})
				in.wantWrites(1, hours{5, 5})
			})
		})
	}
}

func isInvocation(r *http.Request) bool { return strings.HasSuffix(r.URL.Path, "/invocations") }

// denyRead returns a denial if the request reads an item, and otherwise nil.
func denyRead(r *http.Request) *http.Response {
	if !strings.HasSuffix(r.Header.Get("X-Amz-Target"), ".GetItem") {
		return nil
	}

	const body = `{"__type":"com.amazon.coral.service#AccessDeniedException","message":"not authorized to perform: dynamodb:GetItem"}`
	return &http.Response{StatusCode: http.StatusBadRequest, Header: http.Header{}, Body: io.NopCloser(strings.NewReader(body)), Request: r}
}
