package observer

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-lambda-go/lambdacontext"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/deployed/alert"
	"github.com/solotick/solotick/internal/deployed/installation"
	"github.com/solotick/solotick/internal/overdue"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/manifest"
)

// routed is an observer that publishes alert events.
type routed struct {
	*monitored
	mu      sync.Mutex
	events  []alert.Event
	checked int                // the number of events that want has seen
	rule    func(event []byte) // optional
}

func inRouted(t *testing.T, test func(*routed), jobs ...overdue.JobEntry) {
	t.Helper()
	inWorld(t, func(w *world) { test(newRouted(w, jobs...)) })
}

func newRouted(w *world, jobs ...overdue.JobEntry) *routed {
	w.Helper()
	r := &routed{monitored: w.monitor(accounttest.New(), jobs...)}
	r.account.Cloud.Manifest = func() manifest.Manifest { return manifest.Manifest{Bus: "solotick"} }
	r.account.Cloud.Rule = func(text []byte) {
		r.mu.Lock()
		defer r.mu.Unlock()
		var e struct {
			Source string
			Detail alert.Event
		}
		if err := json.Unmarshal(text, &e); err != nil || e.Source != "solotick.alerts" {
			w.Errorf("event %s: %v", text, err)
		}
		if r.events = append(r.events, e.Detail); r.rule != nil {
			r.rule(text)
		}
	}
	w.env[installation.AlertBusVariable], w.env[installation.TopicVariable] = "solotick", "arn:aws:sns:us-east-1:999999999999:shared"
	w.restart()
	return r
}

// add adopts a daily function that is not due during a test.
func (r *routed) add(name, team string) job.Spec {
	r.account.Adopted(name)
	r.account.Rule(name, "cron(0 23 * * ? *)", name, "")
	r.tag(name, team)
	return job.Spec{Name: accounttest.FunctionARN + name + "#rule/" + name}
}

func (r *routed) tag(name, team string) {
	if r.account.Functions[name]["Tags"] = (accounttest.Object{"team": team}); team == "" {
		delete(r.account.Functions[name], "Tags")
	}
}

func (r *routed) fail(spec job.Spec) {
	r.Helper()
	r.run(spec, time.Now(), errors.New("disk full"))
}

func (r *routed) handle(input string) error {
	r.deploySchedules(input)
	return r.o.Handle(lambdacontext.NewContext(r.Context(), &lambdacontext.LambdaContext{InvokedFunctionArn: accounttest.FunctionARN + installation.Observer}), []byte(input))
}

// check runs the next full check, and checks the new events.
func (r *routed) check(want ...string) {
	r.Helper()
	time.Sleep(overdue.Every)
	if err := r.handle(r.input); err != nil {
		r.Fatal(err)
	}
	r.want(want...)
}

const minuteInput = `{"overdue":[],"time":"2030-01-01T00:01:00Z"}`

// minute is like check, for a check that is not full.
func (r *routed) minute(want ...string) {
	r.Helper()
	time.Sleep(overdue.WorkEvery)
	if err := r.handle(minuteInput); err != nil {
		r.Fatal(err)
	}
	r.want(want...)
}

// want checks the new events, in the form "ACTION JOB STATE TAG" and in any order.
func (r *routed) want(want ...string) {
	r.Helper()
	var got []string
	for _, e := range r.events[r.checked:] {
		got = append(got, strings.TrimSpace(fmt.Sprintln(e.Action, e.Job, e.State, e.Tag)))
	}
	r.checked = len(r.events)
	if slices.Sort(got); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		r.Fatalf("events %q, want %q; log: %s", got, want, &r.log)
	}
}

func (r *routed) wantMessages(n int) {
	r.Helper()
	if len(r.account.Messages) != n {
		r.Errorf("SNS messages %q, want %d", r.account.Messages, n)
	}
}

func TestAlertEventDescribesJob(t *testing.T) {
	t.Parallel()
	inRouted(t, func(r *routed) {
		spec := r.add("report", "payments")
		r.check()
		r.run(spec, time.Now(), errors.New("open \"C:\\x\":\n<key> isn't\tthere"))
		r.check("trigger report failing payments")
		e := r.events[0]
		if e.Function != "report" || e.Account != "000000000000" || e.Region != "us-east-1" || e.Command != "solotick --region us-east-1 why report" || e.At.IsZero() ||
			!strings.Contains(e.Cause, `open "C:\x":`) || !strings.HasPrefix(e.Summary, "report is failing: ") || strings.ContainsAny(e.Summary, "\"'\\\n\t<>") {
			r.Errorf("%+v", e)
		}
		m := r.account.Messages[0]
		if !strings.HasPrefix(m.Text, "report is failing: ") || !strings.Contains(m.Text, "\n\nAccount: 000000000000 (us-east-1)\n\nRunbook: ") || !strings.Contains(m.Chat, "000000000000") {
			r.Errorf("%+v", m)
		}
		r.check()
		r.complete(spec)
		r.check("resolve report recovered payments")
		if r.events[1].Key != e.Key || r.account.Calls["ListTags"] != 1 {
			r.Errorf("events %+v, requests %v", r.events, r.account.Calls)
		}
		time.Sleep(time.Hour)
		r.check()
		if left, err := r.o.Alerts.router().incidents.Load(r.Context()); err != nil || len(left) > 0 {
			r.Errorf("stored incidents %v, %v", left, err)
		}
	})
}

func TestAlertTagIsConfigurable(t *testing.T) {
	t.Parallel()
	inRouted(t, func(r *routed) {
		r.env[installation.AlertTagVariable] = "owner"
		r.restart()
		for name, tags := range map[string]accounttest.Object{"a": {"Owner": "x", "owner": "ana"}, "b": {"OWNER": "bo"}, "c": {"team": "x"}} {
			r.fail(r.add(name, ""))
			r.account.Functions[name]["Tags"] = tags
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
		r.account.Quota = map[string]int{"lambda": 15}
		r.check()
		time.Sleep(24 * time.Hour)
		for _, input := range []string{r.input, minuteInput} {
			began := time.Now()
			if err := r.handle(input); err != nil || len(r.events) == 0 || input == minuteInput && time.Since(began) > time.Minute {
				r.Fatalf("%d events after %s: %v", len(r.events), time.Since(began), err)
			}
		}
		keys := map[string]bool{}
		for _, e := range r.events {
			keys[e.Key] = true
			if tags := r.account.Functions[e.Job]["Tags"].(accounttest.Object); e.Tag != tags["team"] || e.State != "overdue" {
				r.Errorf("%+v", e)
			}
		}
		if r.wantMessages(1); len(r.events) != jobs || len(keys) != jobs || r.account.Throttled > 0 || !strings.Contains(r.account.Messages[0].Text, "000000000000") {
			r.Errorf("%d events, %d keys, %d throttled requests", len(r.events), len(keys), r.account.Throttled)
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
		delete(r.account.Functions, "report")
		r.account.Function("healthy")["Tags"] = accounttest.Object{"team": "search"}
		r.check("resolve report disappeared payments", "notice healthy disappeared search")
		r.check()
	})
}

func TestBypassedLockIsIncidentUntilFixedOrRemoved(t *testing.T) {
	t.Parallel()
	inRouted(t, func(r *routed) {
		for _, name := range []string{"fixed", "removed"} {
			r.account.Adopted(name, `SOLOTICK_INPUTS=["x"]`)
			r.account.Rule(name, "cron(0 23 * * ? *)", name, `"x"`)
		}
		r.check()
		locks, err := r.o.Alerts.Load(r.Context())
		if err != nil {
			r.Fatal(err)
		}
		r.account.Adopted("fixed")
		r.account.Adopted("removed")
		r.check("trigger fixed bypassed", "trigger removed bypassed")
		r.check()
		r.account.Adopted("fixed", `SOLOTICK_INPUTS=["x"]`)
		delete(r.account.Functions, "removed")
		for lock := range locks {
			r.run(job.Spec{Name: lock}, time.Time{}, nil)
		}
		r.check("resolve fixed recovered", "resolve removed disappeared")
	})
}

func TestUpgradeOpensIncidentsOfFailingJobs(t *testing.T) {
	t.Parallel()
	inRouted(t, func(r *routed) {
		delete(r.env, installation.AlertBusVariable) // as in an earlier template, whose role lacks the permissions
		r.restart()
		r.fail(r.add("report", "payments"))
		r.check()
		if r.account.Calls["ListTags"] != 0 || r.handle(`{"test_alert":{}}`) == nil {
			r.Errorf("requests %v, or a test alert succeeded", r.account.Calls)
		}
		r.env[installation.AlertBusVariable] = "solotick"
		r.restart()
		r.check("trigger report failing payments")
		r.wantMessages(1)
	})
}

func TestStackJobEventNamesItsFunction(t *testing.T) {
	t.Parallel()
	inRouted(t, func(r *routed) {
		r.input = strings.Replace(r.input, "{", `{"schedules":{"weekly":"`+weekly.Schedule+`"},`, 1)
		r.schedule["Target"] = accounttest.Object{"Arn": accounttest.FunctionARN + "shop-weekly:live"}
		r.account.Function("shop-weekly")
		r.tag("shop-weekly", "payments")
		r.fail(weekly)
		if r.check("trigger weekly failing payments"); r.events[0].Function != "shop-weekly" {
			r.Errorf("%+v", r.events[0])
		}
	}, overdue.NewJob(weekly, 0, false))
}

func TestConcurrentChecksPublishOneEvent(t *testing.T) {
	t.Parallel()
	for _, offset := range []time.Duration{0, 500 * time.Millisecond, 1500 * time.Millisecond} {
		inRouted(t, func(r *routed) {
			r.fail(weekly)
			r.account.Latency = time.Second
			var checks sync.WaitGroup
			for i := range 4 {
				checks.Go(func() {
					time.Sleep(time.Duration(i) * offset)
					if err := r.handle(r.input); err != nil {
						r.Error(err)
					}
				})
			}
			checks.Wait()
			r.check("trigger weekly failing")
		}, overdue.NewJob(weekly, 0, false))
	}
}

func TestTestAlertLeavesJobsIncidentOpen(t *testing.T) {
	t.Parallel()
	inRouted(t, func(r *routed) {
		r.fail(r.add("report", "payments"))
		r.check("trigger report failing payments")
		if err := r.handle(`{"test_alert":{"job":"report","function":"report:live"}}`); err != nil {
			r.Fatal(err)
		}
		r.minute("trigger report test payments")
		r.check("resolve report test payments")
		if r.wantMessages(2); r.events[1].Key == r.events[0].Key || r.events[2].Key != r.events[1].Key {
			r.Errorf("%+v", r.events)
		}
		for _, operation := range []string{"ListTags", "PutEvents", "Publish"} {
			r.account.Fail(operation, "AccessDeniedException")
			if err := r.handle(`{"test_alert":{"job":"report","function":"report"}}`); err == nil || !strings.Contains(err.Error(), operation) {
				r.Errorf("%s is denied: got %v", operation, err)
			}
			r.account.Fail(operation, "")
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
