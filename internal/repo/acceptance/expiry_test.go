package acceptance

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

const mayHaveExpired = "may have expired"

// stepsOfWhy runs why with the arguments, and returns all its steps.
func stepsOfWhy(s *simulation.Installation, args ...string) []adviceStep {
	s.Helper()
	var why struct {
		Next, Command string
		Also          []adviceStep
	}
	s.JSON(&why, append([]string{"why"}, args...)...)

	return append([]adviceStep{{Text: why.Next, Command: why.Command}}, why.Also...)
}

// rerunAt returns the step of `why --at` that runs the job, if there is one.
func rerunAt(s *simulation.Installation, name string, tick time.Time) (rerun adviceStep, found bool) {
	s.Helper()
	steps := stepsOfWhy(s, name, "--at", tick.Format(time.RFC3339))
	i := slices.IndexFunc(steps, func(step adviceStep) bool { return step.has("run") })
	if i < 0 {
		return adviceStep{}, false
	}
	return steps[i], true
}

// agingJob is an installation with the job "bill". The test delivers its ticks, so months pass quickly.
type agingJob struct{ *simulation.Installation }

func simulateAging(t *testing.T, stack bool, test func(agingJob)) {
	t.Helper()
	options := simulation.Options{CLI: simulatedCLI, Manual: true, Stack: stack, Start: simulation.Night.Add(-time.Minute)}
	simulation.Run(t, options, func(s *simulation.Installation) { test(agingJob{s}) })
}

func monthlyTick(month int) time.Time { return simulation.Night.AddDate(0, month, 0) }

func whyBillAt(tick time.Time) string {
	return "--stack solotick why bill --at " + tick.Format(time.RFC3339)
}

// deliver fires a trigger after a full check, and waits for the runs.
func (a agingJob) deliver(trigger string, tick time.Time) {
	a.Helper()
	a.Until(tick.Add(-30 * time.Second))
	a.Must(a.Check())
	a.Fire(trigger, tick)
	a.Settle()
}

func (a agingJob) deliverMonths(trigger string, months int) {
	a.Helper()
	for month := range months {
		a.deliver(trigger, monthlyTick(month))
	}
}

func (a agingJob) wantNoRerun(code int, tick time.Time, texts ...string) {
	a.Helper()
	if out := a.Want(code, whyBillAt(tick), texts...); strings.Contains(out.Stdout, "run bill") {
		a.Errorf("why offers a rerun:\n%s", out)
	}
}

// rerun runs the command that why offers for a tick.
func (a agingJob) rerun(tick time.Time) {
	a.Helper()
	step, found := rerunAt(a.Installation, "bill", tick)
	if !found {
		a.Fatalf("why offers no rerun:\n%s", a.Shell(whyBillAt(tick)))
	}

	a.Want(exitOK, step.Command)
	a.Settle()
}

func TestWhyOffersNoRerunAfterHistoryExpires(t *testing.T) {
	const long = `{"finishWithin":"1h"}`
	for kind, f := range map[string]*simulation.Function{
		"plain":       {},
		"alias":       {Alias: "live"},
		"schedule":    {Scheduler: true},
		"wrapped Go":  {Runtime: simulation.GoWrap},
		"Go":          {Runtime: simulation.GoStart},
		"long":        {Spec: long},
		"long Go":     {Runtime: simulation.GoStart, Spec: long},
		"partitioned": {Spec: `{"finishWithin":"1h","partitions":2}`},
		"after":       {Spec: `{"finishWithin":"1h","after":"import"}`},
		"stack":       {},
	} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			simulateAging(t, kind == "stack", func(a agingJob) {
				f.Name = "bill"
				upstream := ""
				switch kind {
				case "stack":
					deployed := a.DeployJob(manifest.Job{Spec: job.Spec{Name: f.Name, Schedule: simulation.Monthly}})
					deployed.Work = func(context.Context, *singleton.Run) error { return nil }
				case "after":
					upstream = a.Deploy(&simulation.Function{Name: "import", Spec: long, Schedule: simulation.Monthly}).Name
					a.Deploy(f)
				default:
					f.Schedule = simulation.Monthly
					a.Deploy(f)
				}
				a.deliverMonths(cmp.Or(upstream, f.Name), 6)

				a.wantNoRerun(exitFailed, monthlyTick(1), mayHaveExpired, "outcome is unknown")
				a.Want(exitFailed, whyBillAt(monthlyTick(1))+" --json", `"unknown"`)
				a.wantNoRerun(exitFailed, monthlyTick(1).Add(time.Hour), "not due", mayHaveExpired)
				a.wantNoRerun(exitOK, monthlyTick(3), "was completed")
				a.Want(exitOK, "--stack solotick history bill --to 2000-02-28", "No history for bill", "90 days", "14 days")
				a.WantMessages()
			})
		})
	}
}

func TestWhyOffersNoRerunOfExpiredTickWithinCatchUp(t *testing.T) {
	simulateAging(t, false, func(a agingJob) {
		a.Deploy(&simulation.Function{Name: "bill", Runtime: simulation.GoStart, Spec: `{"catchUp":"8760h"}`, Schedule: simulation.Monthly})
		a.deliverMonths("bill", 6)

		a.wantNoRerun(exitOK, monthlyTick(1), mayHaveExpired)
	})
}

func TestWhyOffersNoRerunOfExpiredTickIfLockIsNew(t *testing.T) {
	for _, change := range []func(agingJob, *simulation.Function){
		agingJob.DeleteLock,
		func(a agingJob, f *simulation.Function) {
			a.DeleteTrigger(f.Name)
			a.Account.Rule("renamed", f.Schedule, f.Name, "")
		},
	} {
		simulateAging(t, false, func(a agingJob) {
			f := a.Deploy(&simulation.Function{Name: "bill", Schedule: simulation.Monthly})
			a.deliverMonths("bill", 6)

			change(a, f)
			a.Pass(time.Hour)
			a.Must(a.Check())

			a.wantNoRerun(exitFailed, monthlyTick(1), mayHaveExpired)
		})
	}
}

func TestIgnoredRunOfExpiredTickIsNoReasonForRerun(t *testing.T) {
	simulateAging(t, false, func(a agingJob) {
		a.Deploy(&simulation.Function{Name: "bill", Schedule: simulation.Monthly})
		a.deliverMonths("bill", 6)

		a.Fire("bill", monthlyTick(1))
		a.Settle()

		a.wantNoRerun(exitFailed, monthlyTick(1), mayHaveExpired)
	})
}

// DynamoDB can take days to delete expired items, and can delete a tick's completion before its failed attempt.
func TestWhyReadsExpiredItemsUntilTheyAreDeleted(t *testing.T) {
	for schedule, retention := range map[string]time.Duration{simulation.Monthly: 90 * simulation.Day, simulation.FiveMinutes: 14 * simulation.Day} {
		simulateAging(t, false, func(a agingJob) {
			a.KeepExpired = true
			f := a.Deploy(&simulation.Function{Name: "bill", Schedule: schedule, FailingAttempts: 1})
			a.deliver("bill", simulation.Night)
			a.deliver("bill", a.NextDue(f, time.Now()))
			a.Until(simulation.Night.Add(retention + simulation.Day))
			a.wantNoRerun(exitOK, simulation.Night, "was completed")

			a.deleteCompletions()
			a.wantNoRerun(exitFailed, simulation.Night, "failed at", mayHaveExpired)

			a.KeepExpired = false
			a.wantNoRerun(exitFailed, simulation.Night, "no recorded run", mayHaveExpired)
		})
	}
}

// deleteCompletions deletes the completed runs from the history.
func (a agingJob) deleteCompletions() {
	a.Helper()
	table, err := a.DB.Client().Scan(a.Context(), &dynamodb.ScanInput{TableName: new(installation.Name)})
	a.Must(err)

	for _, item := range table.Items {
		if outcome, _ := attribute.Text(item["outcome"]); outcome == string(singleton.Completed) {
			a.Must(a.DB.Delete(installation.Name, lockkit.Item{"pk": item["pk"], "sk": item["sk"]}))
		}
	}
}

// The ledger lists a plain function's missed tick, and the lock item has any other job's gap. A gap's event also
// outlives the record of its rerun.
func TestWhyOffersRerunOfExpiredTickOnlyWhileItIsListed(t *testing.T) {
	for kind, f := range map[string]*simulation.Function{
		"plain": {},
		"Go":    {Runtime: simulation.GoStart, Spec: `{"catchUp":"1h"}`},
		"long":  {Spec: `{"finishWithin":"30m","catchUp":"1h"}`},
	} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			simulateAging(t, false, func(a agingJob) {
				f.Name = "bill"
				f.Schedule = "cron(0/5 * * * ? *)"
				a.Deploy(f)
				lost := simulation.Night.Add(5 * time.Minute)
				a.deliver("bill", simulation.Night)
				a.Fire("bill", lost.Add(time.Hour)) // a check would start a long job in time

				a.Pass(15 * simulation.Day)
				a.wantNoRerun(exitFailed, simulation.Night, mayHaveExpired)
				a.rerun(lost)
				a.wantNoRerun(exitOK, lost, "was completed")

				a.Want(exitOK, "run bill --tick 2000-01-03T03:10:00Z") // replaces the rerun on the lock item
				a.Pass(15 * simulation.Day)
				a.wantNoRerun(exitFailed, lost, mayHaveExpired)
			})
		})
	}
}

// The failure is kept for 90 days, but its rerun under the frequent schedule for only 14.
func TestWhyOffersNoRerunOfFailureThatOutlivesItsRerun(t *testing.T) {
	simulateAging(t, false, func(a agingJob) {
		f := a.Deploy(&simulation.Function{Name: "bill", Schedule: simulation.Nightly})
		for night := range 3 {
			f.Fails = night == 1
			a.deliver("bill", nightAfter(night))
		}

		a.Reschedule(f, "cron(0/5 * * * ? *)")
		a.Must(a.Check())
		a.deliver("bill", nightAfter(3).Add(30*time.Minute))
		a.rerun(nightAfter(1))
		a.deliver("bill", nightAfter(3).Add(time.Hour))

		a.Pass(23 * simulation.Day)
		a.wantNoRerun(exitFailed, nightAfter(1), "failed at", mayHaveExpired)
	})
}

func TestOldFirstTickThatPauseDroppedIsStillOffered(t *testing.T) {
	simulateAging(t, false, func(a agingJob) {
		a.Deploy(&simulation.Function{Name: "bill", Runtime: simulation.GoStart, Schedule: simulation.Monthly})
		a.Want(exitOK, "pause bill --reason maintenance --for 2h")
		a.deliver("bill", simulation.Night)
		a.Pass(23 * simulation.Day)
		a.Must(a.Check())
		a.Want(exitOK, "resume bill", "no longer paused", longWaitNotice)

		a.rerun(simulation.Night)
		a.wantNoRerun(exitOK, simulation.Night, "was completed")
	})
}

func TestUIDoesNotSayThatExpiredTickHadNoRun(t *testing.T) {
	simulateAging(t, false, func(a agingJob) {
		a.Deploy(&simulation.Function{Name: "bill", Schedule: simulation.Monthly})
		a.deliverMonths("bill", 6)

		var got []string
		for _, tick := range wantUIAgrees(a.Installation).Jobs[0].Ticks {
			got = append(got, tick.Badge.Text)
		}

		if want := []string{"done", "done", "done", "unknown", "unknown", "unknown"}; !slices.Equal(got, want) {
			a.Errorf("got the ticks %q, want %q", got, want)
		}
	})
}

func TestHistorySaysThatLimitHasCutIt(t *testing.T) {
	for _, spec := range []string{"", `{"finishWithin":"1h"}`} {
		simulateAging(t, false, func(a agingJob) {
			a.Deploy(&simulation.Function{Name: "bill", Spec: spec, Schedule: simulation.Monthly})
			a.deliverMonths("bill", 3)

			for limit, cut := range map[string]bool{"2": true, "3": false, "0": false} {
				out := a.Solotick("history", "bill", "--limit", limit)
				if strings.Contains(out.Stderr, "--limit 0") != cut || strings.Contains(out.Stdout, "2000-01-03") == cut {
					a.Errorf("--limit %s prints:\n%s", limit, out)
				}
			}
		})
	}
}

func TestWhyNamesOldGapWithoutRerun(t *testing.T) {
	simulateAging(t, false, func(a agingJob) {
		a.Deploy(&simulation.Function{Name: "bill", Runtime: simulation.GoStart, Spec: `{"catchUp":"25h"}`, Schedule: simulation.Nightly})
		for _, day := range []int{0, 3, 4, 7, 38} { // the lock item keeps only the newest gap
			a.deliver("bill", simulation.Night.AddDate(0, 0, day))
		}

		a.wantNoRerun(exitFailed, simulation.Night.AddDate(0, 0, 1), "The history has a gap for the time from 2000-01-03 02:00", "outcome is unknown")
	})
}
