package advice

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

func TestFinishCommandSkipsRerunThatWasRunning(t *testing.T) {
	for name, delay := range map[string]time.Duration{"no checkpoint": 0, "checkpoint": 10 * time.Second} {
		t.Run(name, func(t *testing.T) {
			afterSteps(t, jobKinds["plain-items"], "miss tick miss tick", func(in incident) {
				in.job.setFault(fault{effect: yields})
				in.start("run report --tick 04:00 --force --yes")
				in.sim.Pass(delay)
				prompt := in.sim.Want(1, "run report --tick 06:00 --force", "To finish it first")
				in.sim.Settle()

				in.sim.Want(0, in.lastCommand(prompt))
				in.wantWrites(1, hours{4, 4})
			})
		})
	}
}

func TestFinishCommandSkipsRerunThatAnotherCommandFinished(t *testing.T) {
	for _, failure := range []string{"force:1!fail@before", "force:1!fail@in"} {
		t.Run(failure, func(t *testing.T) {
			afterSteps(t, jobKinds["plain-items"], "miss tick "+failure, func(in incident) {
				prompt := in.sim.Want(1, "run report --tick 02:00 --force", "To finish it first")
				in.playSteps("advice")
				in.wantWrites(1, hours{4, 4})

				in.sim.Want(0, in.lastCommand(prompt))
				in.wantWrites(1, hours{4, 4})
			})
		})
	}
}

func TestFinishCommandIgnoresTokenOfOlderBackfill(t *testing.T) {
	afterSteps(t, jobKinds["items"], "tick tick force!fail@before", func(in incident) {
		token := "abc." + strconv.FormatInt(dueTime(3).UnixMilli(), 36)
		prompt := in.sim.Want(1, "run report --tick 03:00 --force --resume "+token, "To finish it first")

		in.sim.Want(0, in.lastCommand(prompt))
		in.wantWrites(2, hours{5, 5})
	})
}

func TestCrashedRerunIsNotCalledRunning(t *testing.T) {
	afterSteps(t, jobKinds["plain"], "miss tick", func(in incident) {
		in.job.setFault(fault{effect: isKilled, place: beforeLoop})
		out := in.sim.Want(1, "run report --tick 04:00 --force --yes")
		in.wantAbsent(out, "is running", "is in progress")

		in.checkAfter(timeBetweenSteps)
		in.sim.Want(0, "why report", "is unfinished", "later ticks have not been rerun")
	})
}

// The rerun of 03:00 has stopped, and another tick was missed.
func TestCloseStepFollowsItsRerun(t *testing.T) {
	for _, steps := range []string{"force!stop@before tick miss tick", "miss tick force:2!fail@before"} {
		t.Run(steps, func(t *testing.T) {
			afterSteps(t, jobKinds["plain"], steps, func(in incident) {
				commands := regexp.MustCompile(`(?m)^  solotick .*`).FindAllString(in.operator.why(), -1)
				index := func(flag string) int {
					return slices.IndexFunc(commands, func(c string) bool { return strings.Contains(c, "T03:00") && strings.Contains(c, flag) })
				}

				if index("--force") != 0 || index("--close") != 1 {
					in.sim.Errorf("got the commands %q, want the rerun of 03:00 and then its --close", commands)
				}
			})
		})
	}
}

// A stopped partitioned tick blocks the rerun of 03:00.
func TestBlockedRerunFollowsResume(t *testing.T) {
	afterSteps(t, jobKinds["partitions"], "force!fail@in tick!stop@in", func(in incident) {
		out := in.sim.Want(1, "run report --tick 03:00 --force --yes", "resume report")
		in.wantAbsent(out, "wait until")

		for _, command := range in.operator.instructions(in.sim.Shell("why report --at 03:00").Stdout) {
			in.sim.Want(0, command.line)
		}
		in.wantWrites(2, hours{3, 3})
		in.wantWrites(1, hours{4, 4})
	})
}
