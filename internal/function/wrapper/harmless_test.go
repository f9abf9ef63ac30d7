//go:build unix

package wrapper_test

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/internal/function/wrapper"
	"github.com/solotick/solotick/lockkit/singleton"
)

const httpEvent = `{"requestContext": {}}`

// sources returns one trigger of each kind that sends a tick.
func sources() map[string]trigger.Source {
	const schedule = "arn:aws:scheduler:eu-central-1:123456789012:schedule/default/nightly"
	return map[string]trigger.Source{
		"rule":     {ARN: "arn:aws:events:eu-central-1:123456789012:rule/nightly"},
		"schedule": {ARN: schedule},
		"input":    {ARN: schedule, Input: `{"tick": "<aws.scheduler.scheduled-time>", "force": false}`},
	}
}

func payload(t *testing.T, s trigger.Source, minute int, tick events.Tick) string {
	t.Helper()
	tick.Time = time.Date(2025, 12, 1, 2, minute, 0, 0, time.UTC)
	event, err := trigger.Config{}.Payload(s, tick)
	if err != nil {
		t.Fatal(err)
	}
	return string(event)
}

func TestSelfInvocationRunsEveryTime(t *testing.T) {
	t.Parallel()
	f := adopted(t, time.Minute)
	for _, kind := range []string{"rule", "schedule"} {
		event := payload(t, sources()[kind], 0, events.Tick{Source: events.KindRule})
		lock := loggedRun(f, mustEcho(t, f, event).ID).Job
		for range 4 {
			if run := loggedRun(f, mustEcho(t, f, `{"resumed": true, `+event[1:]).ID); !strings.HasPrefix(run.Job, lock+"/input/") {
				t.Errorf("lock %s", run.Job)
			}
		}
		f.MustSucceed(event, singleton.Duplicate)
	}
}

func TestForcedRunGetsTheUsualEvent(t *testing.T) {
	t.Parallel()
	f := adopted(t, time.Minute)
	since := time.Date(2025, 12, 1, 1, 0, 0, 0, time.UTC)
	for kind, s := range sources() {
		usual := payload(t, s, 0, events.Tick{})
		lock := loggedRun(f, mustEcho(t, f, usual).ID).Job
		res := f.Invoke(payload(t, s, 0, events.Tick{Force: true, Since: since, Rerun: "r1"}))
		var got handlerResponse
		if json.Unmarshal(res.Payload, &got) != nil || got.Event != usual {
			t.Fatalf("%s: response %s, want the event %s", kind, res.Payload, usual)
		}
		if run := loggedRun(f, got.ID); run.Job != lock || !run.Forced || !run.Since.Equal(since) {
			t.Errorf("%s: run %+v", kind, run)
		}
	}
}

// checkpointAndYield needs two runs for each tick.
func checkpointAndYield(ctx context.Context) error {
	var run struct{ Cursor string }
	if err := requestRunAPI(ctx, http.MethodGet, "/run", "", &run); err != nil || run.Cursor != "" {
		return err
	}
	return errors.Join(requestRunAPI(ctx, http.MethodPost, "/checkpoint/1", "{}", new(any)), requestRunAPI(ctx, http.MethodPost, "/yield", "", new(any)))
}

func TestRerunSpansInvocations(t *testing.T) {
	t.Parallel()
	s := trigger.Source{ARN: sources()["schedule"].ARN, Input: `{"tick": "<aws.scheduler.scheduled-time>", "do": "page"}`}
	for _, c := range []struct{ spec, usual, rerun string }{
		{"", payload(t, s, 0, events.Tick{}), payload(t, s, 0, events.Tick{Force: true, Rerun: "r1"})},
		{`{"name": "a"}`, `{"tick": "2025-12-01T02:00:00Z", "do": "page"}`, `{"tick": "2025-12-01T02:00:00Z", "do": "page", "force": true, "solotick_rerun": "r1"}`},
	} {
		f := adopted(t, time.Minute, "SOLOTICK_SPEC="+c.spec)
		f.Invoke(c.usual)
		f.Invoke(c.usual)
		f.MustSucceed(c.rerun, singleton.Continued)
		if res := f.Invoke(c.rerun); loggedRun(f, res.RequestID).Outcome != singleton.Completed {
			t.Errorf("second invocation: %s", res.Payload)
		}
		if res := f.Invoke(c.rerun); loggedRun(f, res.RequestID).Outcome != singleton.Duplicate {
			t.Errorf("repeated request: %s", res.Payload)
		}
	}
}

// A rule may fire twice for one tick, with slightly different times.
func TestSecondFiringIsADuplicate(t *testing.T) {
	t.Parallel()
	f := adopted(t, time.Minute)
	at := func(clock string, source events.Kind) string {
		return strings.Replace(payload(t, sources()["rule"], 0, events.Tick{Source: source}), "02:00:00", clock, 1)
	}
	mustEcho(t, f, at("01:59:45", events.KindManual))
	mustEcho(t, f, at("02:00:10", events.KindRule))
	f.MustSucceed(at("02:00:12", events.KindRule), singleton.Duplicate)
	f.MustSucceed(at("02:00:08", events.KindRule), singleton.Duplicate)
	mustEcho(t, f, at("02:01:05", events.KindRule))
	mustEcho(t, f, at("02:01:10", events.KindManual))
}

func TestAdoptedHandlerResumesWithTheCursorsTime(t *testing.T) {
	t.Parallel()
	for kind, s := range sources() {
		f := function(t, "paging runtime", map[string]string{"SOLOTICK_SPEC": ""}, time.Minute)
		f.Invoke(payload(t, s, 1, events.Tick{}))
		f.MustFail(payload(t, s, 3, events.Tick{}), "joinError", "bad row")
		var calls []string
		want := []string{"event 3: (1,3]m", "event 5: (3,5]"}
		if err := json.Unmarshal(f.Invoke(payload(t, s, 5, events.Tick{})).Payload, &calls); err != nil || len(calls) < 2 || !slices.Equal(calls[2:], want) {
			t.Errorf("%s: calls %q, %v, want them to end with %q", kind, calls, err, want)
		}
	}
}

func TestInvalidSettingsFailOnlyTicks(t *testing.T) {
	t.Parallel()
	for variable, want := range map[string]string{
		`SOLOTICK_SPEC={"policy": "skip-when-alive"}`: "skip-when-alive",
		`SOLOTICK_SPEC={"lease": `:                    "invalid SOLOTICK_SPEC",
		`SOLOTICK_INPUTS={}`:                          "invalid SOLOTICK_INPUTS",
		`SOLOTICK_FENCE=dynamodb,Everything`:          "invalid SOLOTICK_FENCE",
		`SOLOTICK_EVENT_BUS=a b`:                      "invalid SOLOTICK_EVENT_BUS",
	} {
		f := adopted(t, time.Minute, "SOLOTICK_LOCK_TABLE=", variable)
		before := len(f.DB.Requests())
		res := f.MustFail(scheduled("a", 1, ""), "Solotick.Configuration", want)
		name, value, _ := strings.Cut(variable, "=")
		withoutValue := strings.NewReplacer(" "+strconv.Quote(value), "", ` "Everything"`, "")
		if name == "SOLOTICK_SPEC" {
			withoutValue = strings.NewReplacer()
		}
		if errs, _ := wrapper.Check(map[string]string{name: value}); len(errs) != 1 || withoutValue.Replace(errs[0].Error()) != res.ErrorMessage {
			t.Errorf("%s: predicted %q, got %q", variable, errs, res.ErrorMessage)
		}
		got := mustEcho(t, f, httpEvent)
		f.Await("the logged error", func(e lambda.Event) bool {
			return e.RequestID == got.ID && strings.Contains(e.Line, `"ERROR"`) && strings.Contains(e.Line, want)
		})
		if got.Seen != 1 || len(f.DB.Requests()) != before {
			t.Errorf("%s: %d handler calls, requests %v", variable, got.Seen, f.DB.Requests()[before:])
		}
	}
}

func TestAdoptedConcurrentEnvironmentReportsOnlyConcurrency(t *testing.T) {
	t.Parallel()
	f := function(t, "runtime", map[string]string{"SOLOTICK_SPEC": "", "SOLOTICK_LOCK_TABLE": ""}, time.Minute, func(f *lambda.Function) { f.MaxConcurrency = 10 })
	if res := f.MustFail(scheduled("a", 1, ""), "Solotick.Configuration", "AWS_LAMBDA_MAX_CONCURRENCY"); strings.Contains(res.ErrorMessage, "SOLOTICK_LOCK_TABLE") {
		t.Error(res.ErrorMessage)
	}
	mustEcho(t, f, httpEvent)
}

func TestLoopbackEndpointIsIgnoredOnlyOnLambda(t *testing.T) {
	t.Parallel()
	var requests atomic.Int64
	offline := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		requests.Add(1)
		w.WriteHeader(http.StatusBadRequest)
		_, _ = io.WriteString(w, `{"__type": "ResourceNotFoundException"}`)
	}))
	t.Cleanup(offline.Close)
	f := adopted(t, time.Minute, "DYNAMODB_ENDPOINT="+offline.URL, "AWS_ACCESS_KEY_ID=ASIAEXAMPLE", "AWS_RETRY_MODE=legacy", "AWS_LAMBDA_LOG_LEVEL=info")
	mustEcho(t, f, scheduled("a", 1, ""))
	f.MustSucceed(scheduled("a", 1, ""), singleton.Duplicate)
	if n := requests.Load(); n > 0 {
		t.Errorf("%d requests reached the application's endpoint", n)
	}
	if adopted(t, time.Minute, "DYNAMODB_ENDPOINT="+offline.URL).Invoke(scheduled("a", 1, "")); requests.Load() == 0 {
		t.Error("the emulator's endpoint was ignored")
	}
}

func TestCheck(t *testing.T) {
	for variable, want := range map[string][2]int{ // errors and warnings
		"AWS_RETRY_MODE=legacy":                   {},
		"AWS_LAMBDA_LOG_LEVEL=info":               {},
		"DYNAMODB_ENDPOINT=undefined":             {},
		"DYNAMODB_ENDPOINT=http://localhost:8000": {},
		"SOLOTICK_WRAPPER=/opt/datadog_wrapper":   {},
		"DYNAMODB_ENDPOINT=http://dynamodb:8000":  {0, 1},
		"AWS_ENDPOINT_URL=https://store.example":  {0, 1},
		"SOLOTICK_WRAPPER=/opt/bootstrap":         {1, 0},
		"AWS_LAMBDA_EXEC_WRAPPER=/opt/bootstrap":  {1, 0},
		"AWS_SAM_LOCAL=true":                      {1, 0},
	} {
		name, value, _ := strings.Cut(variable, "=")
		if errs, warnings := wrapper.Check(map[string]string{name: value}); [2]int{len(errs), len(warnings)} != want {
			t.Errorf("%s: errors %q, warnings %q", variable, errs, warnings)
		}
	}
}

func TestSAMLocalStartsTheRuntimeDirectly(t *testing.T) {
	t.Parallel()
	f := adopted(t, time.Minute, "AWS_SAM_LOCAL=true", "SOLOTICK_LOCK_TABLE=")
	before := len(f.DB.Requests())
	mustEcho(t, f, scheduled("a", 1, ""))
	mustEcho(t, f, scheduled("a", 1, ""))
	if sent := f.DB.Requests()[before:]; len(sent) > 0 {
		t.Errorf("requests to DynamoDB: %v", sent)
	}
	f = adopted(t, time.Minute, "AWS_SAM_LOCAL=true") // with a table and an endpoint, as under `solotick up`
	mustEcho(t, f, scheduled("a", 1, ""))
	f.MustSucceed(scheduled("a", 1, ""), singleton.Duplicate)
}

// An image starts the wrapper twice if its entry point begins with the wrapper, and its bootstrap
// also honors AWS_LAMBDA_EXEC_WRAPPER.
func TestWrapperUnderWrapperTakesNoSecondLock(t *testing.T) {
	t.Parallel()
	f := function(t, "runtime", map[string]string{"SOLOTICK_SPEC": ""}, time.Minute, func(f *lambda.Function) {
		f.Args = append([]string{"wrapper", f.Bootstrap}, f.Args...)
	})
	mustEcho(t, f, scheduled("a", 1, ""))
	f.MustSucceed(scheduled("a", 1, ""), singleton.Duplicate)
}

func TestExpiredCredentialsEndTheEnvironment(t *testing.T) {
	t.Parallel()
	db := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusBadRequest)
		_, _ = io.WriteString(w, `{"__type": "com.amazon.coral.service#ExpiredTokenException"}`)
	}))
	t.Cleanup(db.Close)
	f := adopted(t, 15*time.Second, "DYNAMODB_ENDPOINT="+db.URL) // the run retries for half of its timeout
	f.MustFail(scheduled("a", 1, ""), "OutcomeError", "ExpiredTokenException")
	f.Await("the process to exit", ofKind(lambda.EventExited))
	mustEcho(t, f, httpEvent)
}

func TestRejectedRunAPIRequestFailsTheRun(t *testing.T) {
	t.Parallel()
	f := adopted(t, time.Minute)
	f.MustFail(scheduled("a", 1, "get yield"), "OutcomeError", `GET "/yield"`)
	mustEcho(t, f, scheduled("a", 1, ""))
}
