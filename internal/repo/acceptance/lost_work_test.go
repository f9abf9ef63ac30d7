package acceptance

// These tests check that lost work stays listed until it is run or closed.

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/repo/simulation"
)

var runLine = regexp.MustCompile(`(?m)^ *(solotick .*\brun .*)$`)

// followRuns executes the run commands in a text, and confirms every prompt.
func followRuns(s *simulation.Installation, text string) {
	for _, match := range runLine.FindAllStringSubmatch(text, -1) {
		s.Shell(match[1] + " --yes")
		s.Pass(time.Minute)
	}
}

// followWhyUntilDone executes the run commands that why prints, until it prints none.
func followWhyUntilDone(s *simulation.Installation, name string) {
	s.Helper()
	for range 10 {
		why := s.Shell("why " + name).Stdout
		if !runLine.MatchString(why) {
			return
		}
		followRuns(s, why)
	}
	s.Errorf("the advice for %s does not end", name)
}

func wantLostWork(s *simulation.Installation, name string) {
	s.Helper()
	s.Want(exitFailed, "status --check")
	if why := s.Shell("why " + name).String(); strings.Contains(why, "Nothing to do") {
		s.Errorf("why has forgotten the work:\n%s", why)
	}
}

func wantNoLostWork(s *simulation.Installation, name string) {
	s.Helper()
	s.Want(exitOK, "status --check")
	s.Want(exitOK, "why "+name, "Nothing to do")
}

// deliverWork is like [agingJob.deliver], for a tick that has work.
func (a agingJob) deliverWork(f *simulation.Function, tick time.Time) {
	a.Helper()
	a.AddDue(f, tick)
	a.deliver(f.Name, tick)
}

// loseWork deploys the nightly job "bill", whose second of three ticks loses one kind of work.
func (a agingJob) loseWork(kind string) *simulation.Function {
	f := &simulation.Function{Name: "bill", Schedule: simulation.Nightly}
	if kind != "failed tick" {
		f.Spec = longSpec
		f.Items = 3
	}
	if kind == "partition's item" {
		f.Spec = `{"finishWithin":"1h","partitions":2}`
	}
	a.Deploy(f)

	for night := range 3 {
		f.Fails = night == 1 && kind == "failed tick"
		f.IgnoresError = night == 1 && kind == "ignored error"
		f.BadItem = func(item int) bool { return night == 1 && item == 1 && strings.HasSuffix(kind, "item") }
		a.deliverWork(f, nightAfter(night))
		a.Pass(15 * time.Minute)
		a.Must(a.Check())
		a.Settle()
	}
	return f
}

// passHistory makes the job monthly, and delivers its ticks until the history of the first nights has expired.
func (a agingJob) passHistory(f *simulation.Function) {
	a.Reschedule(f, simulation.Monthly)
	a.Must(a.Check())
	for month := 1; month <= 4; month++ {
		a.deliverWork(f, monthlyTick(month))
	}
	a.Must(a.Check())
}

func forEachLostWork(t *testing.T, test func(agingJob, *simulation.Function)) {
	t.Helper()
	for _, kind := range []string{"failed tick", "skipped item", "partition's item", "ignored error"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			simulateAging(t, false, func(a agingJob) { test(a, a.loseWork(kind)) })
		})
	}
}

func TestLostWorkStaysListedUntilItIsRun(t *testing.T) {
	forEachLostWork(t, func(a agingJob, f *simulation.Function) {
		a.TakeMessages()
		a.passHistory(f)
		a.TakeObserverLog()
		a.Must(a.Check())

		a.WantMessages()
		wantLostWork(a.Installation, "bill")
		if log := a.ObserverLog(); !strings.Contains(log, "job health") || strings.Contains(log, "healthy") {
			a.Errorf("the dashboard calls the job healthy:\n%s", log)
		}

		if _, found := rerunAt(a.Installation, "bill", nightAfter(1)); !found {
			a.Errorf("why offers no command for the tick:\n%s", a.Shell(whyBillAt(nightAfter(1))))
		}

		followWhyUntilDone(a.Installation, "bill")
		a.deliverWork(f, monthlyTick(5))
		wantNoLostWork(a.Installation, "bill")
		if least, _ := a.Effects(f, nightAfter(1)); least == 0 {
			a.Error("the tick still lacks work")
		}
	})
}

func TestClosedWorkLeavesLedger(t *testing.T) {
	forEachLostWork(t, func(a agingJob, f *simulation.Function) {
		a.Want(exitOK, "progress bill --close --reason done --tick 2000-01-04T02:00:00Z")
		a.Pass(10 * time.Minute)
		a.Must(a.Check())
		wantNoLostWork(a.Installation, "bill")
		if step, found := rerunAt(a.Installation, "bill", nightAfter(1)); found {
			a.Errorf("why offers a rerun of the closed tick: %s", step.Command)
		}

		a.passHistory(f)
		wantNoLostWork(a.Installation, "bill")
		client, jobs := a.Client("bill")
		stored, err := client.Records.Ledger(a.Context(), jobs[0].Spec.Name, true)
		a.Must(err)
		if regexp.MustCompile(`"(missed|ignored|overflows)"`).MatchString(stored.Record) {
			a.Errorf("the ledger still has the work: %s", stored.Record)
		}
	})
}

func TestCheckCopiesLostWorkWhoseEventIsLost(t *testing.T) {
	for _, kind := range []string{"skipped item", "ignored error"} {
		simulateAging(t, false, func(a agingJob) {
			a.Copies = func(d events.Detail) int {
				if d.About().Tick.Equal(nightAfter(1)) {
					return 0
				}
				return 1
			}
			f := a.loseWork(kind)
			a.passHistory(f)

			wantLostWork(a.Installation, "bill")
		})
	}
}

func TestRetryWithLostEventsIsNotOfferedAgain(t *testing.T) {
	simulateAging(t, false, func(a agingJob) {
		f := a.loseWork("skipped item")
		a.deliverWork(f, nightAfter(3))

		a.Copies = simulation.LoseEvents
		a.Want(exitOK, "run bill --tick 2000-01-04T02:00:00Z --skipped")
		a.Copies = nil
		a.deliverWork(f, nightAfter(4))

		wantNoLostWork(a.Installation, "bill")
		a.Want(exitFailed, "run bill --tick 2000-01-04T02:00:00Z --skipped", "Nothing was run")
		wantDoneOnce(a.Installation, f)
	})
}

func TestOldItemThatIsSkippedAgainStaysListed(t *testing.T) {
	simulateAging(t, false, func(a agingJob) {
		f := a.loseWork("skipped item")
		a.passHistory(f)

		f.BadItem = func(item int) bool { return item == 1 }
		a.Want(exitFailed, "run bill --tick 2000-01-04T02:00:00Z --skipped")
		f.BadItem = nil
		for month := 5; month <= 8; month++ {
			a.deliverWork(f, monthlyTick(month))
		}
		wantLostWork(a.Installation, "bill")

		a.Want(exitOK, "run bill --tick 2000-01-04T02:00:00Z --skipped")
		wantNoLostWork(a.Installation, "bill")
		wantDoneOnce(a.Installation, f)
	})
}

func TestOldSkippedItemIsFoundWithoutSecondsOfItsTick(t *testing.T) {
	for _, flag := range []string{"--skipped", "--force --yes"} {
		simulateAging(t, false, func(a agingJob) {
			f := a.Deploy(&simulation.Function{Name: "bill", Schedule: simulation.Nightly, Spec: longSpec, Items: 3})
			a.deliverWork(f, nightAfter(0))
			f.BadItem = func(item int) bool { return item == 1 }
			a.AddDue(f, nightAfter(1))
			a.deliver("bill", nightAfter(1).Add(7*time.Second))
			f.BadItem = nil
			a.passHistory(f)

			a.Want(exitOK, "run bill --tick 2000-01-04T02:00:00Z "+flag)
			a.Settle()
			wantNoLostWork(a.Installation, "bill")
		})
	}
}

func TestTicksDroppedOnPurposeExpire(t *testing.T) {
	simulateAging(t, false, func(a agingJob) {
		f := a.Deploy(&simulation.Function{Name: "bill", Schedule: simulation.Nightly})
		a.deliverWork(f, nightAfter(0))
		a.Want(exitOK, "pause bill --reason holiday")
		a.deliverWork(f, nightAfter(1))
		a.Pass(time.Hour)
		a.Want(exitOK, "resume bill")
		a.deliverWork(f, nightAfter(2))
		a.Want(exitOK, "status --check", "before or during a pause")

		a.passHistory(f)
		wantNoLostWork(a.Installation, "bill")
		if status := a.Want(exitOK, "status").Stdout; strings.Contains(status, "missed") {
			a.Errorf("status still lists the tick:\n%s", status)
		}
	})
}

func TestLaterRecoveryDoesNotNameOldTick(t *testing.T) {
	simulateAging(t, false, func(a agingJob) {
		f := a.loseWork("failed tick")
		a.passHistory(f)
		a.TakeMessages()

		f.Fails = true
		a.deliverWork(f, monthlyTick(5))
		f.Fails = false
		a.deliverWork(f, monthlyTick(6))
		a.Pass(10 * time.Minute)
		a.Must(a.Check())

		if text := a.WantMessages("bill is overdue", "bill recovered"); strings.Contains(text, "2000-01-04") {
			a.Errorf("an alert names the old tick:\n%s", text)
		}
	})
}

// skipManyItems deploys a job with 80 items, and skips the given number of them in each tick after the first.
func (a agingJob) skipManyItems(counts ...int) *simulation.Function {
	f := a.Deploy(&simulation.Function{Name: "bill", Schedule: simulation.Nightly, Spec: longSpec, Items: 80, Timeout: 15 * time.Minute})
	a.deliverWork(f, nightAfter(0))
	for i, n := range counts {
		f.BadItem = func(item int) bool { return item >= 80-n }
		a.deliverWork(f, nightAfter(i+1))
	}
	f.BadItem = nil
	return f
}

func TestNewerSkipsDisplaceNoItems(t *testing.T) {
	simulateAging(t, false, func(a agingJob) {
		f := a.skipManyItems(30, 31)
		a.passHistory(f)

		followWhyUntilDone(a.Installation, "bill")
		wantNoLostWork(a.Installation, "bill")
		wantDoneOnce(a.Installation, f)
	})
}

func TestItemsBeyondListStayListedAfterRetry(t *testing.T) {
	simulateAging(t, false, func(a agingJob) {
		f := a.skipManyItems(70)
		a.passHistory(f)

		a.Want(exitFailed, "run bill --tick 2000-01-04T02:00:00Z --skipped", "may have skipped more")
		wantLostWork(a.Installation, "bill")

		followWhyUntilDone(a.Installation, "bill")
		wantNoLostWork(a.Installation, "bill")
		if least, _ := a.Effects(f, nightAfter(1)); least == 0 {
			a.Error("the tick still lacks items")
		}
	})
}

func TestRecurringSkipNeedsOneClosure(t *testing.T) {
	simulateAging(t, false, func(a agingJob) {
		f := a.Deploy(&simulation.Function{Name: "bill", Schedule: simulation.Hourly, Spec: longSpec, Items: 2})
		f.BadItem = func(item int) bool { return item == 1 }
		for hour := range 104 {
			a.deliverWork(f, nightMinute(60*hour))
		}
		a.Want(exitOK, "why bill", "exceeded a limit")

		a.Want(exitOK, "progress bill --close --reason test --tick 2000-01-03..2000-01-07T09:00:00Z")
		f.BadItem = nil
		a.passHistory(f)
		wantNoLostWork(a.Installation, "bill")
	})
}
