package observer_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/ops/change"
	"github.com/solotick/solotick/internal/ops/diagnose"
	"github.com/solotick/solotick/internal/ops/dispatch"
	"github.com/solotick/solotick/internal/ops/status"
	"github.com/solotick/solotick/internal/ops/why"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton"
)

const lostTick = 2 * time.Hour

// addFleet deploys n functions that complete their first tick. Every fourth has a schedule, and the
// others have a rule, which fires at another second for the next tick, depending on drift. Without
// drift, that tick is not delivered. It is overdue after five and a half minutes. The result has one
// call for each function.
func (a outageJobs) addFleet(n, drift int) (once map[string]int) {
	once = map[string]int{}
	for i := range n {
		name := fmt.Sprintf("job-%02d", i)
		a.add(name, "{}", 30)
		if once[name] = 1; i%4 == 0 {
			delete(a.Account.Rules, name)
			a.Account.Schedule(name, hourlyCron, name, "")
		}
	}
	a.Must(a.Observer.Check(a.Context(), true))
	fire := func(tick time.Duration, step int) {
		for i, name := range slices.Sorted(maps.Keys(once)) {
			a.fire(name, tick+time.Duration(min(i%4, 1)*i*step%59)*time.Second)
		}
	}
	fire(time.Hour, 7)
	if calls := a.takeCalls(); !maps.Equal(calls, once) {
		a.Fatalf("calls before the outage: %v", calls)
	}
	if drift > 0 {
		fire(lostTick, 7+drift)
	}
	a.at(lostTick - 3*time.Minute)
	return once
}

func TestCommandRunsEachJobOnceAfterTableOutage(t *testing.T) {
	slow.SkipIfRace(t)
	slow.SkipIfShort(t)
	t.Parallel()
	template, err := os.ReadFile("../../ops/install/templates/solotick.template.json")
	if filter := `{ $.message = \"` + installation.TableFailure + `\" }`; err != nil || !strings.Contains(string(template), filter) {
		t.Fatalf("the template has no filter %s (%v)", filter, err)
	}
	withOutageJobs(t, func(a outageJobs) {
		once := a.addFleet(60, 4)
		restore := a.TableOutage()
		for minute := range 8 {
			synctest.Wait()
			a.TakeObserverLog()
			a.SendCheck()
			if client, jobs := a.Client("job-01"); minute == 0 {
				if _, err := dispatch.DueTicks(a.Context(), client, jobs); err == nil || !strings.Contains(err.Error(), `table "solotick"`) {
					t.Errorf("error during the outage: %v", err)
				}
			}
			a.at(lostTick + time.Duration(minute-2)*time.Minute)
			if synctest.Wait(); !strings.Contains(a.ObserverLog(), installation.TableFailure) {
				t.Errorf("minute %d of the outage does not raise the alarm", minute)
			}
		}
		if restore(); len(a.Calls()) > 0 {
			a.Fatalf("calls during the outage: %v", a.Calls())
		}
		a.TakeObserverLog()

		client, jobs := a.Client("job-01")
		d, err := diagnose.Why(a.Context(), client, jobs[0].Spec.Name, "", joinArgs)
		if a.Must(err); d.OverdueCause != "" || !slices.ContainsFunc(d.Also, func(s why.Step) bool { return s.Command.String() == "run --due" }) {
			t.Errorf("why: %+v", d)
		}
		result := a.runDue(a.Context())
		if a.Settle(); a.PeakConcurrency() != dispatch.ConcurrentRuns {
			t.Errorf("%d concurrent runs", a.PeakConcurrency())
		}
		if calls := a.takeCalls(); !maps.Equal(calls, once) || !slices.Equal(slices.Compact(slices.Collect(maps.Values(result))), []string{"completed"}) {
			t.Errorf("calls %v, result %v", calls, result)
		}
		if result, calls := a.runDue(a.Context()), a.takeCalls(); len(result)+len(calls) > 0 {
			t.Errorf("repeated: calls %v, result %v", calls, result)
		}

		a.at(lostTick + 59*time.Minute)
		a.Must(a.Observer.Check(a.Context(), true))
		client, jobs = a.Client()
		all, _, err := status.Read(a.Context(), client, jobs)
		if a.Must(err); status.Total(all) != "60 jobs: 60 healthy" || len(a.Messages()) > 0 || strings.Contains(a.ObserverLog(), installation.TableFailure) {
			t.Errorf("%s; alerts %v; log:\n%s", status.Total(all), a.Messages(), a.ObserverLog())
		}
	})
}

// In a short outage, the history records the blocked runs. The command's tick has another second.
func TestWhyFollowsBlockedTickThroughRecovery(t *testing.T) {
	t.Parallel()
	withOutageJobs(t, func(a outageJobs) {
		a.addFleet(2, 4)
		restore := a.DB.Inject(dynamotest.Fault{Kind: dynamotest.FaultThrottle, Count: -1, Match: func(r dynamotest.FaultRequest) bool {
			return bytes.Contains(r.Body, []byte("LOCK#"))
		}})
		a.at(lostTick + 20*time.Minute)
		restore()
		diagnose := func() why.Diagnosis {
			client, jobs := a.Client("job-01")
			d, err := diagnose.Why(a.Context(), client, jobs[0].Spec.Name, "", joinArgs)
			a.Must(err)
			return d
		}
		if d := diagnose(); !slices.ContainsFunc(d.Also, func(s why.Step) bool { return s.Command.String() == "run --due" }) {
			t.Errorf("before the recovery: %+v", d)
		}
		a.runDue(a.Context())
		if a.Settle(); diagnose().Reason != why.Completed {
			t.Errorf("after the recovery: %+v", diagnose())
		}
	})
}

func TestDueTickRunsOnceDespiteOtherInvocations(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	for name, c := range map[string]struct {
		end         time.Duration // of the outage
		jobs, drift int
		during      func(outageJobs)
	}{
		"Lambda still retries": {150 * time.Second, 8, 4, func(a outageJobs) {
			if result := a.runDue(a.Context()); result["job-01"] != "" {
				a.Errorf("the command did not leave the rule's tick to Lambda: %v", result)
			}
		}},
		"Lambda's retry of an earlier second overtakes the command": {150 * time.Second, 8, 11, func(a outageJobs) {
			a.ColdStart = 70 * time.Second
			a.runDue(a.Context())
		}},
		"the rule's event arrives after the command": {6 * time.Minute, 4, 0, func(a outageJobs) {
			a.runDue(a.Context())
			a.fire("job-01", lostTick+59*time.Second)
			a.fire("job-02", lostTick)
		}},
		"two commands at the same time": {6 * time.Minute, 12, 0, func(a outageJobs) {
			a.Go(func() { a.runDue(a.Context()) })
			a.runDue(a.Context())
		}},
		"repeated while the first is in flight": {6 * time.Minute, 12, 0, func(a outageJobs) {
			a.Go(func() { a.runDue(a.Context()) })
			time.Sleep(5 * time.Second)
			if result := a.runDue(a.Context()); result["job-00"] != "attempted" {
				a.Errorf("second command: %v", result)
			}
		}},
		"interrupted and repeated": {6 * time.Minute, 12, 0, func(a outageJobs) {
			ctx, interrupt := context.WithCancel(a.Context())
			time.AfterFunc(5*time.Second, interrupt)
			if result := a.runDue(ctx); result["job-11"] != "interrupted" || len(a.Calls()) != dispatch.ConcurrentRuns {
				a.Errorf("interrupted command: %v, calls %v", result, a.Calls())
			}
			a.runDue(a.Context())
		}},
	} {
		t.Run(name, func(t *testing.T) {
			withOutageJobs(t, func(a outageJobs) {
				once := a.addFleet(c.jobs, c.drift)
				restore := a.TableOutage()
				a.at(lostTick + c.end)
				restore()
				c.during(a)
				if calls := a.takeCalls(); !maps.Equal(calls, once) {
					t.Errorf("calls %v", calls)
				}
			})
		})
	}
}

func TestDueTicksOfOtherJobsAreOnlyListed(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	withOutageJobs(t, func(a outageJobs) {
		ctx, lock := a.Context(), func(name string) string { return accounttest.FunctionARN + name + "#rule/" + name }
		want := map[string]string{
			"plain": "completed", "rate": "completed", "long": "continued", "failed": "attempted", "hidden": "attempted", "skips": "attempted",
			"paused": "paused", "resumed": "paused", "stopped": "stopped", "disabled": "disabled", "constant": "constant_input", "follower": "after",
			"new": "unverified", "redeployed": "unverified", "rescheduled": "unverified", "corrupt": "blocked", "busy": "running", "old": "expired",
			"transformed": "completed", "frequent": "delivering",
		}
		for name := range want {
			a.add(name, "{}", 900)
		}
		a.add("done", "{}", 900)
		a.add("long", `{"finishWithin":"6h"}`, 900)
		a.add("skips", `{"policy":"skip_when_alive"}`, 900)
		a.add("old", `{"maxAge":"2m"}`, 900)
		a.add("follower", `{"finishWithin":"30m","after":"long"}`, 900)
		delete(a.Account.Rules, "follower")
		a.Account.Rule("constant", hourlyCron, "constant", constantInput)
		a.Account.Rule("rate", "rate(1 hour)", "rate", "")
		a.Account.Rule("frequent", "cron(* * * * ? *)", "frequent", "")
		a.Account.Rule("rescheduled", "cron(0 1 * * ? *)", "rescheduled", "")
		a.Account.Rules["transformed"]["Targets"].([]accounttest.Object)[0]["InputTransformer"] = accounttest.Object{"InputPathsMap": accounttest.Object{"t": "$.time"}, "InputTemplate": `{"tick":<t>}`}
		a.Must(a.Observer.Check(ctx, true))
		for name := range a.Account.Rules {
			if name != "new" && name != "transformed" && name != "busy" && name != "skips" {
				a.fire(name, time.Hour)
			}
		}
		a.at(time.Hour)
		client, jobs := a.Client("transformed")
		_, err := dispatch.Run(ctx, client, dispatch.RunRequest{Job: jobs[0]}, time.Now())
		a.Must(err)
		a.takeCalls()

		pause := func(name string, until time.Duration) {
			_, err := a.controls.Pause(ctx, lock(name), control.Pause{By: "ana", Why: "repair", Until: midnight.Add(until)})
			a.Must(err)
		}
		pause("paused", 5*time.Hour)
		pause("resumed", lostTick+time.Minute)
		a.Account.Rules["disabled"]["State"] = "DISABLED"
		a.Account.Rules["rescheduled"]["ScheduleExpression"] = hourlyCron
		a.Account.Functions["redeployed"]["LastModified"] = midnight.Add(lostTick + time.Minute).UTC().Format("2006-01-02T15:04:05.000-0700")
		a.corrupt(lock("corrupt"), lockitem.AttrFence, attribute.String("x"))
		takes := func(d time.Duration) singleton.Work {
			return func(ctx context.Context, _ *singleton.Run) error {
				wait.For(ctx, d)
				return context.Cause(ctx)
			}
		}
		fails := func(context.Context, *singleton.Run) error { return errors.New("disk full") }
		for name, work := range map[string]singleton.Work{
			"failed": fails, "hidden": fails, "busy": takes(10 * time.Minute), "skips": takes(2 * time.Minute), "stopped": takes(time.Minute),
			"long": func(ctx context.Context, run *singleton.Run) error {
				return errors.Join(run.Checkpoint(ctx, "2"), run.Yield())
			},
		} {
			a.Function(name).Work = work
		}
		a.fire("busy", lostTick-time.Minute)
		a.fire("skips", lostTick-time.Minute)
		for _, name := range []string{"done", "failed", "hidden", "stopped"} {
			a.fire(name, lostTick)
		}
		a.at(lostTick + 5*time.Second)
		client, jobs = a.Client("hidden")
		held, err := client.Look(ctx, lock("stopped"))
		a.Must(err)
		_, err = change.Stop(ctx, client, held, "ana")
		a.Must(err)
		a.at(lostTick + 5*time.Minute)
		rerun, err := dispatch.PlanBackfill(ctx, client, dispatch.RunRequest{Job: jobs[0]}, []time.Time{midnight.Add(time.Hour)}, time.Time{}, false, "")
		a.Must(err)
		_, err = rerun.Run(ctx, midnight.Add(time.Hour))
		a.Must(err)

		synctest.Wait()
		a.ResetCalls()
		got := a.runDue(ctx)
		calls := a.takeCalls()
		if !maps.Equal(got, want) || !maps.Equal(calls, map[string]int{"plain": 1, "rate": 1, "long": 1, "transformed": 1}) {
			t.Errorf("calls %v\ngot  %v\nwant %v", calls, got, want)
		}
	})
}

func TestDueTickOfRuleRunsBeforeItIsOverdue(t *testing.T) {
	t.Parallel()
	withOutageJobs(t, func(a outageJobs) {
		a.add("slow", "{}", 900) // overdue after 49 minutes
		a.Must(a.Observer.Check(a.Context(), true))
		a.fire("slow", time.Hour)
		a.takeCalls()
		a.at(lostTick + 2*time.Minute)
		if result := a.runDue(a.Context()); result["slow"] != "completed" || time.Since(midnight) > lostTick+6*time.Minute {
			t.Errorf("result %v after %s", result, time.Since(midnight))
		}
	})
}

// During an outage, an operator can move an alias to a version that takes no lock, and back again.
// Neither the lock, nor the observer, nor Lambda has a record of that.
func TestDueTickOfAliasIsOnlyListed(t *testing.T) {
	t.Parallel()
	withOutageJobs(t, func(a outageJobs) {
		a.deployHourly("report", "{}", false)
		a.deployHourly("report:live", "{}", false)
		a.Account.Rule("report", hourlyCron, "report:live", "")
		a.Must(a.Observer.Check(a.Context(), true))
		a.at(time.Hour)
		a.runOnce(accounttest.FunctionARN + "report#alias/live#rule/report")
		a.at(lostTick + 10*time.Minute)
		if result, calls := a.runDue(a.Context()), a.takeCalls(); !slices.Contains(slices.Collect(maps.Values(result)), "unverified") || len(calls) > 0 {
			t.Errorf("result %v, calls %v", result, calls)
		}
	})
}

func TestWhyNamesTableOutage(t *testing.T) {
	t.Parallel()
	withOutageJobs(t, func(a outageJobs) {
		a.addFleet(1, 1)
		restore := a.TableOutage()
		a.takeCalls()
		restore()
		client, jobs := a.Client()
		for failed, want := range map[time.Duration]string{
			lostTick + time.Minute:    "The lock table solotick was failing at 2000-01-01 02:01",
			lostTick - 30*time.Minute: "could not reach the lock table",
		} {
			a.Account.Metrics = map[string][]time.Time{installation.Namespace + " " + installation.TableMetric: {midnight.Add(failed)}}
			d, err := diagnose.Why(a.Context(), client, jobs[0].Spec.Name, "", joinArgs)
			if a.Must(err); !strings.Contains(d.Text, want) || !strings.Contains(fmt.Sprint(d.Also), "run --due") {
				t.Errorf("failure at %s: %+v", failed, d)
			}
		}
	})
}
