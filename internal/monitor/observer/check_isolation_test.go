package observer_test

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/monitor/discovery"
	opscheck "github.com/solotick/solotick/internal/ops/check"
	"github.com/solotick/solotick/internal/ops/diagnose"
	"github.com/solotick/solotick/internal/ops/status"
	"github.com/solotick/solotick/internal/ops/why"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/internal/repo/seed"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// wantReported checks that the first alert of the function "bad", status and why have the same cause.
func (s *neighbors) wantReported(cause string) {
	s.Helper()
	client, jobs := s.Client("bad")
	status, _, err := status.Read(s.Context(), client, jobs)
	s.Must(err)
	diagnosis, err := diagnose.Why(s.Context(), client, jobs[0].Spec.Name, "", joinArgs)
	s.Must(err)
	failure := status[0].Failure
	if bad, _ := s.alerts(); len(bad) == 0 || !strings.Contains(bad[0], failure) || !strings.Contains(failure, cause) || diagnosis.Failure != failure {
		s.Errorf("want %q everywhere\nalerts: %q\nstatus: %s\nwhy: %s", cause, bad, failure, diagnosis.Failure)
	}
	if diagnosis.Reason != why.Blocked || !slices.Contains([]string{"blocked", "failing"}, status[0].Health) {
		s.Errorf("status: %s; why: %s: %s", status[0].Health, diagnosis.Reason, diagnosis.Text)
	}
}

func TestInvalidDeploymentAlertsWithCause(t *testing.T) {
	slow.SkipIfRace(t)
	slow.SkipIfShort(t)
	t.Parallel()
	const hourly = `{"finishWithin":"30m","after":"import","schedule":"cron(0 * * * ? *)"`
	for name, c := range map[string]struct {
		spec, variable string
		timeout        int
		cause          string
	}{
		"days":               {spec: `{"after":"import","finishWithin":"1d"}`, cause: "the units h, m or s"},
		"list":               {spec: `{"after":["import"],"finishWithin":"1h"}`, cause: "must be a string"},
		"smart quotes":       {spec: `{“after”:“import”,“finishWithin”:“1h”}`, cause: "invalid character"},
		"no finishWithin":    {spec: `{"after":"import"}`, cause: "FinishWithin"},
		"time zone":          {spec: hourly + `,"timeZone":"Europe/Berln"}`, cause: "Europe/Berln"},
		"hour 24":            {spec: `{"after":"import","finishWithin":"1h","schedule":"cron(0 24 * * ? *)"}`, cause: "24"},
		"long settings":      {spec: `{"after":"import","finishWithin":"1h",` + strings.Repeat(" ", 3000) + `"retries":9}`, cause: "Retries is 9"},
		"timeout":            {spec: afterSpec, timeout: 3, cause: "a timeout of 3s is too short"},
		"negative maxAge":    {spec: `{"maxAge":"-10h"}`, cause: "MaxAge is -10h"},
		"huge margin":        {spec: `{"contendMargin":"2562047h"}`, cause: "ContendMargin"},
		"long lock name":     {spec: "{}", variable: "SOLOTICK_LOCK_NAME=" + accounttest.Secret + strings.Repeat("x", 2028), cause: "SOLOTICK_LOCK_NAME"},
		"newline in name":    {spec: "{}", variable: "SOLOTICK_LOCK_NAME=" + accounttest.Secret + "\n", cause: "SOLOTICK_LOCK_NAME"},
		"secret in inputs":   {spec: "{}", variable: "SOLOTICK_INPUTS=" + accounttest.Secret, cause: "SOLOTICK_INPUTS"},
		"secret in endpoint": {spec: "{}", variable: "SOLOTICK_FENCE=" + accounttest.Secret, cause: "SOLOTICK_FENCE"},
	} {
		t.Run(name, func(t *testing.T) {
			amongNeighbors(t, func(s *neighbors) {
				scheduled, valid := !strings.Contains(c.spec, "import"), afterSpec
				if scheduled {
					valid = "{}"
				}
				s.deploy("bad", valid, scheduled)
				s.Must(s.Observer.Check(s.Context(), true))
				s.pass(1)
				if f := s.deploy("bad", c.spec, scheduled, c.variable); c.timeout > 0 {
					f["Timeout"] = c.timeout
				}
				s.pass(1)
				s.wantReported(c.cause)
				s.wantNoLeak()
				functions, err := discovery.Find(s.Context(), s.Account.Config(), discovery.Query{Names: []string{"bad"}})
				s.Must(err)
				if got := opscheck.Scan(s.Context(), s.Account.Config(), functions); got[0].State != opscheck.Broken || !strings.Contains(fmt.Sprint(got[0].Problems), c.cause) {
					t.Errorf("scan: %+v", got[0])
				}

				s.deploy("bad", valid, scheduled)
				s.Must(s.Observer.Check(s.Context(), true))
				s.pass(1)
				if bad, _ := s.alerts(); !strings.HasPrefix(bad[len(bad)-1], "bad recovered") {
					t.Errorf("alerts after the correction: %q", bad)
				}
			})
		})
	}
}

func TestCorruptLockAlertsWithCause(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	for _, spec := range []string{"{}", longSpec} {
		amongNeighbors(t, func(s *neighbors) {
			s.deploy("bad", spec, true)
			s.pass(1)
			s.corrupt(badLock, lockitem.AttrFence, attribute.String("x"))
			s.Must(s.Observer.Check(s.Context(), true))
			s.wantReported("its lock item is invalid")
		})
	}
}

// A completed tick in the future supersedes every tick, so no run fails.
func TestFutureCompletedTickAlertsUntilRepaired(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	for name, c := range map[string]struct{ spec, lock string }{
		"plain": {"{}", badLock},
		"long":  {longSpec, badLock},
		"after": {afterSpec, accounttest.FunctionARN + "bad"},
	} {
		t.Run(name, func(t *testing.T) {
			amongNeighbors(t, func(s *neighbors) {
				setTick := func(tick time.Time) { s.corrupt(c.lock, lockitem.AttrTick, attribute.Number(tick.UnixMilli())) }
				s.deploy("bad", c.spec, c.spec != afterSpec)
				s.Must(s.Observer.Check(s.Context(), true))
				s.pass(1)

				setTick(midnight.AddDate(1, 0, 0))
				s.pass(2)
				if bad, _ := s.alerts(); len(bad) != 1 || !strings.HasPrefix(bad[0], "bad is overdue") {
					t.Errorf("alerts: %q", bad)
				}

				client, jobs := s.Client("bad")
				diagnosis, err := diagnose.Why(s.Context(), client, jobs[0].Spec.Name, "", joinArgs)
				s.Must(err)
				if diagnosis.Reason != why.Blocked || !strings.Contains(diagnosis.Text, "is in the future") {
					t.Errorf("why: %s: %s", diagnosis.Reason, diagnosis.Text)
				}

				// A skip would move the tick back, and record completed work as a gap.
				lock, err := client.Look(s.Context(), c.lock)
				s.Must(err)
				if _, err := client.Controls.Skip(s.Context(), lock, midnight); err == nil {
					t.Error("a completed tick was skipped")
				}

				setTick(midnight)
				delete(s.runs, "bad")
				s.pass(1)
				if s.runs["bad"] == nil {
					t.Error("the job did not run after the repair")
				}
				if bad, _ := s.alerts(); len(bad) != 2 || !strings.HasPrefix(bad[1], "bad recovered") {
					t.Errorf("alerts after the repair: %q", bad)
				}
			})
		})
	}
}

func TestInvalidDeploymentAlertsDespiteOpenAlert(t *testing.T) {
	slow.SkipIfRace(t)
	slow.SkipIfShort(t)
	t.Parallel()
	amongNeighbors(t, func(s *neighbors) {
		s.pass(2)
		s.deploy("flaky", `{"lease":"20 seconds"}`, true)
		for range 2 {
			s.Must(s.Observer.Check(s.Context(), true))
		}
		if got := s.Messages(); !strings.Contains(got[len(got)-1].Text, "20 seconds") || strings.Contains(got[len(got)-2].Text, "20 seconds") {
			t.Errorf("alerts %v", got)
		}
	})
}

func TestFunctionThatMayWorkGetsNoAlert(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	for name, change := range map[string]func(*neighbors){
		"no trigger and a short timeout": func(s *neighbors) { s.deploy("bad", "{}", false)["Timeout"] = 3 },
		"timeout without time for init":  func(s *neighbors) { s.deploy("bad", "{}", true)["Timeout"] = 5 },
		"copy of the layer": func(s *neighbors) {
			s.deploy("bad", afterSpec, false)["Layers"] = []accounttest.Object{{"Arn": "arn:aws:lambda:us-east-1:000000000000:layer:copy:1"}}
		},
	} {
		amongNeighbors(t, func(s *neighbors) {
			change(s)
			s.pass(2)
			if bad, _ := s.alerts(); bad != nil {
				t.Errorf("%s: %q", name, bad)
			}
		})
	}
}

func TestConstantInputOfLongJobAlertsOnlyIfEnabled(t *testing.T) {
	t.Parallel()
	for state, want := range map[string]int{"ENABLED": 1, "DISABLED": 0} {
		amongNeighbors(t, func(s *neighbors) {
			s.deploy("bad", longSpec, true, `SOLOTICK_INPUTS=[{"report":"daily"}]`)
			s.Account.Rule("daily", hourlyCron, "bad", `{"report":"daily"}`)["State"] = state
			s.Must(s.Observer.Check(s.Context(), true))
			if bad, _ := s.alerts(); len(bad) != want {
				t.Errorf("%s: alerts %q", state, bad)
			}
		})
	}
}

func TestRejectedInvocationAlertsOnlyItsJob(t *testing.T) {
	t.Parallel()
	amongNeighbors(t, func(s *neighbors) {
		delete(s.Account.Rules, "import") // no other job is invoked
		s.deploy("bad", longSpec, true)
		s.Account.Fail("Invoke", "ResourceConflictException")
		s.pass(1)
		if bad, _ := s.alerts(); len(bad) == 0 || !strings.Contains(bad[0], "ResourceConflictException") {
			t.Errorf("alerts %q", bad)
		}
	})
}

func TestTableOutageFailsCheck(t *testing.T) {
	t.Parallel()
	for _, fault := range []dynamotest.Fault{
		{Kind: dynamotest.FaultFailBefore},
		{Kind: dynamotest.FaultThrottle},
		{Kind: dynamotest.FaultBlackHole},
		{Kind: dynamotest.FaultDropAnswer},
		{Kind: dynamotest.FaultError, Code: "ResourceNotFoundException"},
		{Kind: dynamotest.FaultError, Code: "AccessDeniedException"},
	} {
		// The observer's queries still work, so only the requests for single jobs can fail the check.
		for _, fault.Operation = range []string{"GetItem", "UpdateItem"} {
			amongNeighbors(t, func(s *neighbors) {
				s.Must(s.Observer.Check(s.Context(), true))
				time.Sleep(70 * time.Minute) // the observer must record the undelivered tick of the long job
				fault.Count = -1
				s.DB.Inject(fault)
				s.TakeMessages()
				ctx, cancel := context.WithTimeout(s.Context(), 5*time.Minute)
				defer cancel()
				if err := s.Observer.Check(ctx, true); err == nil || strings.Contains(fmt.Sprint(s.Messages()), "failing") {
					t.Errorf("%+v: error %v, alerts %v", fault, err, s.Messages())
				}
			})
		}
	}
}

// badJob is a job with arbitrary settings and lock items.
type badJob struct {
	spec      string
	variable  string
	timeout   int
	scheduled bool
	lock      string
	item      map[string]types.AttributeValue
}

// drawSpec starts with valid settings, and changes some fields and sometimes the syntax.
func drawSpec(r *rand.Rand, valid string) string {
	var fields map[string]any
	json.Unmarshal([]byte(valid), &fields)
	for range pick(r, 0, 0, 1, 1, 2) {
		f := pick(r, reflect.VisibleFields(reflect.TypeFor[job.Spec]())...)
		if f.Name == "Name" { // a wrapped function with a name belongs to a stack
			continue
		}
		maps.DeleteFunc(fields, func(name string, _ any) bool { return strings.EqualFold(name, f.Name) })
		values := []any{"30m", "20s", "-10h", "1d", "2562047h", 1, 2, -1, 101, 1e30, []any{"import"}, true}
		if f.Type.Kind() == reflect.String {
			values = []any{hourlyCron, "cron(0 24 * * ? *)", "cron(0 * 30 2 ? *)", "rate(0 minutes)", "europe/berlin", "Europe/Berlin", "import", "bad", "import,", "plain", "queue", "\x00", strings.Repeat("x", 3000), 7}
		}
		fields[f.Name] = pick(r, values...)
	}
	text, _ := json.Marshal(fields)
	if r.IntN(8) == 0 {
		return pick(r, string(text[:r.IntN(len(text))+1])+",", strings.ReplaceAll(string(text), `"`, "'"), "\ufeff"+string(text))
	}
	return string(text)
}

func drawValue(r *rand.Rand, depth int) types.AttributeValue {
	switch r.IntN(3 + 2*min(depth, 1)) {
	case 0:
		return attribute.String(pick(r, "x", "", "LOCK", strings.Repeat("x", 5000)))
	case 1, 2:
		return &types.AttributeValueMemberN{Value: pick(r, "0", "1", "-1", "1.5", "946688400000", "99946688400000", "9223372036854775807", "1e30")}
	case 3:
		return &types.AttributeValueMemberL{Value: []types.AttributeValue{drawValue(r, depth-1)}}
	}
	fields := map[string]types.AttributeValue{}
	for range r.IntN(5) {
		fields[pick(r, "tick", "data", "since", "owner", "ms", "until", "token", "within", "next", "n")] = drawValue(r, depth-1)
	}
	return &types.AttributeValueMemberM{Value: fields}
}

func drawBadJob(r *rand.Rand) badJob {
	valid := pick(r, "{}", longSpec, afterSpec, `{"finishWithin":"30m","partitions":2}`)
	b := badJob{spec: drawSpec(r, valid), scheduled: valid != afterSpec, timeout: 30, variable: "SOLOTICK_PARTITIONED=true", item: lockkit.Item{}}
	switch r.IntN(10) {
	case 0:
		b.variable = pick(r, "SOLOTICK_INPUTS", "SOLOTICK_PARTITIONED", "SOLOTICK_FINAL", "SOLOTICK_FENCE") + "=" + accounttest.Secret
	case 1:
		b.timeout = pick(r, 1, 3, 5, 900)
	}
	if b.lock = badLock; !b.scheduled {
		b.lock = accounttest.FunctionARN + "bad"
	}
	if strings.Contains(valid, "partitions") && r.IntN(2) == 0 {
		b.lock = job.PartitionLock(b.lock, 1)
	}
	for range pick(r, 0, 1, 1, 2, 4) {
		b.item[pick(r, lockitem.AttrType, lockitem.AttrOwner, lockitem.AttrFence, lockitem.AttrLease, lockitem.AttrRun, lockitem.AttrPrev, lockitem.AttrTick, lockitem.AttrGap,
			lockitem.AttrPending, lockitem.AttrStep, lockitem.AttrCursor, lockitem.AttrStop, lockitem.AttrPaused, lockitem.AttrChain, lockitem.AttrRetry, lockitem.AttrRerun,
			lockitem.AttrWaiting, "upstream", "skipped", "fired", "undone", "ignored")] = drawValue(r, 2)
	}
	return b
}

func TestBadJobProperties(t *testing.T) {
	slow.SkipIfRace(t)
	t.Parallel()
	const hours = 5
	simulate := func(t *testing.T, b *badJob) (runs map[string][]string, bad, others []string) {
		t.Helper()
		amongNeighbors(t, func(s *neighbors) {
			if b != nil {
				s.deploy("bad", b.spec, b.scheduled, b.variable)["Timeout"] = b.timeout
			}
			s.Must(s.Observer.Check(s.Context(), true))
			if s.pass(1); b != nil {
				for _, name := range slices.Sorted(maps.Keys(b.item)) {
					s.corrupt(b.lock, name, b.item[name])
				}
			}
			s.pass(hours - 2)
			delete(s.runs, "bad")
			s.pass(1)
			s.wantNoLeak()
			if strings.Contains(s.ObserverLog(), "not checked") {
				t.Errorf("log: %s", s.ObserverLog())
			}
			runs = s.runs
			bad, others = s.alerts()
		})
		return runs, bad, others
	}
	wantRuns, _, wantAlerts := simulate(t, nil)
	if len(wantRuns["report"]) != 2*hours || len(wantAlerts) < 2 {
		t.Fatalf("without a bad job: runs %v, alerts %v", wantRuns, wantAlerts)
	}
	first := seed.First(t)
	for i := range uint64(seed.Cases(t, 12)) {
		t.Run(fmt.Sprint(first+i), func(t *testing.T) {
			b := drawBadJob(rand.New(rand.NewPCG(first+i, 0)))
			item, _ := json.Marshal(b.item)
			t.Logf("settings %.200s, %s, timeout %d, lock %s: %.400s", b.spec, b.variable, b.timeout, b.lock, item)
			runs, bad, others := simulate(t, &b)
			if open := len(bad) > 0 && !strings.HasPrefix(bad[len(bad)-1], "bad recovered"); runs["bad"] == nil && !open {
				t.Errorf("the job did not run in the last hour, but its alerts are %q", bad)
			}
			if delete(runs, "bad"); !reflect.DeepEqual(runs, wantRuns) || !slices.Equal(others, wantAlerts) {
				t.Errorf("the other jobs have the runs %v and alerts %q, want %v and %q", runs, others, wantRuns, wantAlerts)
			}
		})
	}
}
