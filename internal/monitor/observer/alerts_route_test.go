package observer_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-lambda-go/lambdacontext"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/monitor/alert"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// routed is an observer that publishes alert events. Its topic belongs to another account.
type routed struct {
	*stepped
	checked int // the number of events that want has seen
}

// inRouted starts a test in an installation, or in a stack if it is given jobs.
func inRouted(t *testing.T, test func(*routed), specs ...job.Spec) {
	t.Helper()
	start := func(s *stepped) {
		s.Env[installation.TopicVariable] = "arn:aws:sns:us-east-1:999999999999:shared"
		s.RestartObserver()
		s.OtherObserver = func(ctx context.Context, event []byte) error {
			own := &lambdacontext.LambdaContext{InvokedFunctionArn: accounttest.FunctionARN + installation.Observer}
			return s.Observer.Handle(lambdacontext.NewContext(ctx, own), event)
		}
		test(&routed{stepped: s})
	}
	if len(specs) > 0 {
		inSteppedStack(t, start, specs...)
	} else {
		inAccount(t, start)
	}
}

// add adopts a daily function that is not due during a test.
func (r *routed) add(name, team string) job.Spec {
	r.Account.Adopted(name)
	r.Account.Rule(name, "cron(0 23 * * ? *)", name, "")
	r.tag(name, team)
	return job.Spec{Name: accounttest.FunctionARN + name + "#rule/" + name}
}

func (r *routed) tag(name, team string) {
	if r.Account.Functions[name]["Tags"] = (accounttest.Object{"team": team}); team == "" {
		delete(r.Account.Functions[name], "Tags")
	}
}

func (r *routed) handle(input string) error { return r.OtherObserver(r.Context(), []byte(input)) }

func (r *routed) incidents() alert.Incidents { return r.Observer.Alerts.Incidents() }

// check runs the next full check, and checks the new events.
func (r *routed) check(want ...string) {
	r.Helper()
	time.Sleep(overdue.Every)
	r.Must(r.Check())
	r.want(want...)
}

// minute is like check, for a check that is not full.
func (r *routed) minute(want ...string) {
	r.Helper()
	time.Sleep(overdue.WorkEvery)
	r.CheckUnfinished()
	r.want(want...)
}

// want checks the new events, in the form "ACTION JOB STATE TAG" and in any order.
func (r *routed) want(want ...string) {
	r.Helper()
	var got []string
	for _, e := range r.Alerts()[r.checked:] {
		got = append(got, strings.TrimSpace(fmt.Sprintln(e.Action, e.Job, e.State, e.Tag)))
	}
	r.checked = len(r.Alerts())
	if slices.Sort(got); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		r.Fatalf("events %q, want %q; log: %s", got, want, r.ObserverLog())
	}
}

func (r *routed) wantMessages(n int) {
	r.Helper()
	if len(r.Messages()) != n {
		r.Errorf("SNS messages %v, want %d", r.Messages(), n)
	}
}

func TestAlertEventDescribesJob(t *testing.T) {
	t.Parallel()
	inRouted(t, func(r *routed) {
		spec := r.add("report", "payments")
		r.check()
		r.run(spec, tickNow(), errors.New("open \"C:\\x\":\n<key> isn't\tthere"))
		r.check("trigger report failing payments")
		e := r.Alerts()[0]
		if e.Function != "report" || e.Account != "000000000000" || e.Region != "us-east-1" || e.Command != "solotick --region us-east-1 why report" || e.At.IsZero() ||
			!strings.Contains(e.Cause, `open "C:\x":`) || !strings.HasPrefix(e.Summary, "report is failing: ") || strings.ContainsAny(e.Summary, "\"'\\\n\t<>") {
			r.Errorf("%+v", e)
		}
		m := r.Messages()[0]
		if !strings.HasPrefix(m.Text, "report is failing: ") || !strings.Contains(m.Text, "\n\nAccount: 000000000000 (us-east-1)\n\nRunbook: ") || !strings.Contains(m.Chat, "000000000000") {
			r.Errorf("%+v", m)
		}
		r.check()
		r.complete(spec)
		r.check("resolve report recovered payments")
		if r.Alerts()[1].Key != e.Key || r.Account.Calls["ListTags"] != 1 {
			r.Errorf("events %+v, requests %v", r.Alerts(), r.Account.Calls)
		}
		time.Sleep(time.Hour)
		r.check()
		if left, err := r.incidents().Load(r.Context()); err != nil || len(left) > 0 {
			r.Errorf("stored incidents %v, %v", left, err)
		}
	})
}

func TestAlertTagIsConfigurable(t *testing.T) {
	t.Parallel()
	inRouted(t, func(r *routed) {
		r.Env[installation.AlertTagVariable] = "owner"
		r.RestartObserver()
		for name, tags := range map[string]accounttest.Object{"a": {"Owner": "x", "owner": "ana"}, "b": {"OWNER": "bo"}, "c": {"team": "x"}} {
			r.fail(r.add(name, ""))
			r.Account.Functions[name]["Tags"] = tags
		}
		r.check("trigger a failing ana", "trigger b failing bo", "trigger c failing")
	})
}

// One check cannot read 320 functions' tags within Lambda's quota.
func TestLargeIncidentPublishesEventPerJob(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	inRouted(t, func(r *routed) {
		const jobs = 320
		for i := range jobs {
			r.add(fmt.Sprint("f", i), fmt.Sprint("team-", i%3))
		}
		r.Account.Quota = map[string]int{"lambda": 15}
		r.check()
		time.Sleep(24 * time.Hour)
		if err := r.Check(); err != nil || len(r.Alerts()) == 0 {
			r.Fatalf("%d events: %v", len(r.Alerts()), err)
		}
		began := time.Now()
		if r.CheckUnfinished(); time.Since(began) > time.Minute {
			r.Fatalf("%d events after %s", len(r.Alerts()), time.Since(began))
		}
		keys := map[string]bool{}
		for _, e := range r.Alerts() {
			keys[e.Key] = true
			if tags := r.Account.Functions[e.Job]["Tags"].(accounttest.Object); e.Tag != tags["team"] || e.State != "overdue" {
				r.Errorf("%+v", e)
			}
		}
		if r.wantMessages(1); len(r.Alerts()) != jobs || len(keys) != jobs || r.Account.Throttled > 0 || !strings.Contains(r.Messages()[0].Text, "000000000000") {
			r.Errorf("%d events, %d keys, %d throttled requests", len(r.Alerts()), len(keys), r.Account.Throttled)
		}
	})
}

func TestResolveKeepsTagOfTrigger(t *testing.T) {
	t.Parallel()
	inRouted(t, func(r *routed) {
		spec := r.add("report", "payments")
		r.fail(spec)
		r.check("trigger report failing payments")
		r.tag("report", "search")
		r.complete(spec)
		r.check("resolve report recovered payments")
		r.fail(spec)
		r.check("trigger report failing search")
	})
}

func TestRemovedJobResolvesItsIncident(t *testing.T) {
	t.Parallel()
	inRouted(t, func(r *routed) {
		r.fail(r.add("report", "payments"))
		r.add("healthy", "search")
		r.check("trigger report failing payments")
		delete(r.Account.Functions, "report")
		r.Account.Function("healthy")["Tags"] = accounttest.Object{"team": "search"}
		r.check("resolve report disappeared payments", "notice healthy disappeared search")
		r.check()
	})
}

func TestBypassedLockIsIncidentUntilFixedOrRemoved(t *testing.T) {
	t.Parallel()
	inRouted(t, func(r *routed) {
		for _, name := range []string{"fixed", "removed"} {
			r.Account.Adopted(name, `SOLOTICK_INPUTS=["x"]`)
			r.Account.Rule(name, "cron(0 23 * * ? *)", name, `"x"`)
		}
		r.check()
		locks, err := r.Observer.Alerts.Load(r.Context())
		r.Must(err)
		r.Account.Adopted("fixed")
		r.Account.Adopted("removed")
		r.check("trigger fixed bypassed", "trigger removed bypassed")
		r.check()
		r.Account.Adopted("fixed", `SOLOTICK_INPUTS=["x"]`)
		delete(r.Account.Functions, "removed")
		for lock := range locks {
			r.run(job.Spec{Name: lock}, events.Tick{}, nil)
		}
		r.check("resolve fixed recovered", "resolve removed disappeared")
	})
}

func TestUpgradeOpensIncidentsOfFailingJobs(t *testing.T) {
	t.Parallel()
	inRouted(t, func(r *routed) {
		delete(r.Env, installation.AlertBusVariable) // stores an alert record without an incident
		r.RestartObserver()
		r.fail(r.add("report", "payments"))
		r.check()
		if r.Account.Calls["ListTags"] != 0 || r.handle(`{"test_alert":{}}`) == nil {
			r.Errorf("requests %v, or a test alert succeeded", r.Account.Calls)
		}
		r.Env[installation.AlertBusVariable] = "solotick"
		r.RestartObserver()
		r.check("trigger report failing payments")
		r.wantMessages(1)
	})
}

func TestStackJobEventNamesItsFunction(t *testing.T) {
	t.Parallel()
	inRouted(t, func(r *routed) {
		r.DeployJob(manifest.Job{Spec: weekly, Function: "shop-weekly:live"})
		r.Account.Function("shop-weekly")
		r.tag("shop-weekly", "payments")
		r.fail(weekly)
		if r.check("trigger weekly failing payments"); r.Alerts()[0].Function != "shop-weekly" {
			r.Errorf("%+v", r.Alerts()[0])
		}
	}, weekly)
}

func TestConcurrentChecksPublishOneEvent(t *testing.T) {
	t.Parallel()
	for _, offset := range []time.Duration{0, 500 * time.Millisecond, 1500 * time.Millisecond} {
		inRouted(t, func(r *routed) {
			r.fail(weekly)
			r.Account.Latency = time.Second
			var checks sync.WaitGroup
			for i := range 4 {
				checks.Go(func() {
					time.Sleep(time.Duration(i) * offset)
					if err := r.Check(); err != nil {
						r.Error(err)
					}
				})
			}
			checks.Wait()
			r.check("trigger weekly failing")
		}, weekly)
	}
}

func TestTestAlertLeavesJobsIncidentOpen(t *testing.T) {
	t.Parallel()
	inRouted(t, func(r *routed) {
		r.fail(r.add("report", "payments"))
		r.check("trigger report failing payments")
		r.Must(r.handle(`{"test_alert":{"job":"report","function":"report:live"}}`))
		r.minute("trigger report test payments")
		r.check("resolve report test payments")
		if r.wantMessages(2); r.Alerts()[1].Key == r.Alerts()[0].Key || r.Alerts()[2].Key != r.Alerts()[1].Key {
			r.Errorf("%+v", r.Alerts())
		}
		for _, operation := range []string{"ListTags", "PutEvents", "Publish"} {
			r.Account.Fail(operation, "AccessDeniedException")
			if err := r.handle(`{"test_alert":{"job":"report","function":"report"}}`); err == nil || !strings.Contains(err.Error(), operation) {
				r.Errorf("%s is denied: got %v", operation, err)
			}
			r.Account.Fail(operation, "")
		}
	})
}

// A rule can forward a job's event to the observer, but the job controls only its detail.
func TestJobEventCannotRequestTestAlert(t *testing.T) {
	t.Parallel()
	inRouted(t, func(r *routed) {
		_ = r.handle(`{"source":"` + events.Source + `","detail-type":"Other","detail":{"test_alert":{}}}`)
		r.minute()
		r.wantMessages(0)
	})
}
