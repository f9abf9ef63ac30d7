//go:build unix

package wrapper_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/function/runapi"
	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/internal/repo/wrappertest"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton"
)

// adopted returns a function that keeps its own triggers. Each variable is NAME=VALUE.
func adopted(t *testing.T, timeout time.Duration, variables ...string) *wrappertest.Function {
	t.Helper()
	env := map[string]string{"SOLOTICK_SPEC": ""}
	for _, variable := range variables {
		name, value, _ := strings.Cut(variable, "=")
		env[name] = value
	}
	return function(t, "runtime", env, timeout)
}

// scheduled returns the event that an EventBridge rule sends. The do argument tells the test
// handler what to do. It is passed in the event ID, because the ID does not affect the lock
// name.
func scheduled(rule string, minute int, do string) string {
	return fmt.Sprintf(`{"id":  "do %s", "source": "aws.events", "detail-type": "Scheduled Event", "time": "2025-12-01T02:%02d:00Z",
		"resources": ["arn:aws:events:eu-central-1:123456789012:rule/%s"], "detail": {}}`, do, minute, rule)
}

// mustEcho checks that the handler receives the event unchanged and that its response is not wrapped.
func mustEcho(t *testing.T, f *wrappertest.Function, event string) (got handlerResponse) {
	t.Helper()
	if res := f.Invoke(event); json.Unmarshal(res.Payload, &got) != nil || got.Event != event {
		t.Fatalf("event %s: response %s\n%s", event, res.Payload, f.Printed())
	}
	return got
}

// loggedRun waits for the "run ended" line of a request, which must be valid JSON.
func loggedRun(f *wrappertest.Function, requestID string) (res singleton.Result) {
	f.Helper()
	f.Await("the run's log line", func(e lambda.Event) bool {
		return e.RequestID == requestID && strings.Contains(e.Line, "run ended") && json.Unmarshal([]byte(e.Line), &res) == nil
	})
	return res
}

// invokeAsync invokes the function and returns when the handler has started the given action.
func invokeAsync(f *wrappertest.Function, event, do string) <-chan lambda.Result {
	f.Helper()
	done := make(chan lambda.Result, 1)
	go func() { done <- f.Invoke(event) }()
	f.Await("the run", func(e lambda.Event) bool { return e.Line == "handling: "+do })
	return done
}

func TestAdoptedFunctionNeedsNoVariables(t *testing.T) {
	t.Parallel()
	var published atomic.Bool
	bus := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if strings.Contains(string(body), `"EventBusName":"solotick"`) {
			published.Store(true)
		}
		_, _ = io.WriteString(w, "{}")
	}))
	t.Cleanup(bus.Close)
	f := adopted(t, 30*time.Second, "SOLOTICK_LOCK_TABLE=", "AWS_ENDPOINT_URL_EVENTBRIDGE="+bus.URL)
	if err := dynamotest.CreateTable(t.Context(), f.DB.Client(), trigger.DefaultResource, "pk", "sk"); err != nil {
		t.Fatal(err)
	}
	first := mustEcho(t, f, scheduled("remind", 1, ""))
	if run := loggedRun(f, first.ID); run.Job != first.ARN+"#rule/remind" || !run.Marked {
		t.Errorf("run %+v", run)
	}
	f.MustSucceed(scheduled("remind", 1, "repeat"), singleton.Duplicate)
	f.MustFail(scheduled("remind", 0, ""), "OutcomeError", ": superseded: ")
	if other := mustEcho(t, f, scheduled("purge", 1, "")); other.Seen != 2 {
		t.Errorf("the handler ran %d times, want once for each rule", other.Seen)
	}
	if res := f.Invoke(scheduled("purge", 2, "read run")); !strings.Contains(string(res.Payload), `"tick":"2025-12-01T02:02:00Z"`) {
		t.Errorf("GET /run: %s", res.Payload)
	}
	if !published.Load() {
		t.Error("no event reached the default bus")
	}
}

func TestAdoptedFunctionKeepsResponsesAndErrors(t *testing.T) {
	t.Parallel()
	f := adopted(t, time.Minute)
	for minute, do := range []string{"fail", "long", "nothing"} {
		direct, locked := f.Invoke(`{"do": "`+do+`"}`), f.Invoke(scheduled("a", minute, do))
		want := map[string]string{"fail": `{"errorMessage":"no such customer"`, "long": `"` + strings.Repeat("x", 200_000) + `"`, "nothing": "null"}[do]
		if !strings.HasPrefix(string(direct.Payload), want) || !slices.Equal(direct.Payload, locked.Payload) || direct.FunctionError != locked.FunctionError {
			t.Errorf("%s: direct %.200s, locked %.200s", do, direct.Payload, locked.Payload)
		}
	}
	f.MustFail(scheduled("a", 5, "too long"), lambda.ErrorResponseSize, "")
	f.MustFail(`{"do": "exit"}`, lambda.ErrorExit, "exit status 9")
}

func TestOtherEventsBypassTheLock(t *testing.T) {
	t.Parallel()
	f := adopted(t, 3*time.Second, `SOLOTICK_INPUTS=[{"shelf": 1}]`)
	before := len(f.DB.Requests())
	for _, event := range []string{`{"requestContext": {}}`, `{"Records": []}`, `{"RequestType": "Create"}`, `{"shelf":  2}`, `{}`, `[1]`, `null`} {
		mustEcho(t, f, event)
	}
	f.MustFail(`{"shelf": 1}`, "Solotick.Configuration", " 6 seconds")
	if sent := f.DB.Requests()[before:]; len(sent) > 0 {
		t.Errorf("requests to DynamoDB: %v", sent)
	}
}

func TestOverlappingEventWaits(t *testing.T) {
	t.Parallel()
	for name, events := range map[string][2]string{
		"tick":           {scheduled("a", 1, "nap"), scheduled("a", 2, "")},
		"constant input": {`{"do":"nap"}`, `{"do":"nap"}`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := adopted(t, time.Minute, `SOLOTICK_SPEC={"lease": "4s"}`, `SOLOTICK_INPUTS=[{"do": "nap"}]`)
			first := invokeAsync(f, events[0], "nap")
			second := mustEcho(t, f, events[1])
			if res := <-first; res.FunctionError != "" {
				t.Errorf("first run: %s", res.Payload)
			}
			loggedRun(f, second.ID)
			if log := f.Printed(); strings.LastIndex(log, "handling") < strings.Index(log, "awake") {
				t.Errorf("the runs overlapped:\n%s", log)
			}
		})
	}
}

func TestDroppedTickFailsUnlessSkippingIsChosen(t *testing.T) {
	t.Parallel()
	for _, policy := range []string{"", "skip_when_alive"} {
		t.Run("policy="+policy, func(t *testing.T) {
			t.Parallel()
			f := adopted(t, time.Minute, `SOLOTICK_SPEC={"lease": "3s", "workTime": "53s", "policy": "`+policy+`"}`)
			dropped := func(event string, outcome singleton.Outcome) {
				if policy == "" {
					f.MustFail(event, "OutcomeError", ": "+string(outcome)+": ")
				} else {
					f.MustSucceed(event, outcome)
				}
			}
			name := mustEcho(t, f, `{}`).ARN + "#rule/a"
			first := invokeAsync(f, scheduled("a", 1, "sleep"), "sleep")
			dropped(scheduled("a", 2, ""), singleton.Skipped)
			mustEcho(t, f, scheduled("b", 2, ""))

			locks, err := lockkit.New(f.DB.Client(), wrappertest.Table)
			if err != nil {
				t.Fatal(err)
			}
			controls := control.New(locks)
			state, err := controls.Look(t.Context(), name)
			if err != nil {
				t.Fatal(err)
			}
			if err := controls.Stop(t.Context(), name, state.Token, "operator"); err != nil {
				t.Fatal(err)
			}
			if res := <-first; res.FunctionError != "" {
				t.Errorf("Lambda would retry the stopped run: %s", res.Payload)
			}
			if _, err := controls.Pause(t.Context(), name, control.Pause{By: "operator", Why: "maintenance"}); err != nil {
				t.Fatal(err)
			}
			dropped(scheduled("a", 3, ""), singleton.Paused)
			mustEcho(t, f, `{"Records": []}`)
		})
	}
}

func TestFenceCoversOnlyLockedEvents(t *testing.T) {
	t.Parallel()
	f := adopted(t, time.Minute, "SOLOTICK_FENCE=dynamodb")
	loggedRun(f, mustEcho(t, f, scheduled("a", 1, "")).ID)
	mustEcho(t, f, `{"do": "put"}`)
	if run := loggedRun(f, mustEcho(t, f, scheduled("a", 2, "put")).ID); run.Counts["fenced_requests"] != 1 {
		t.Errorf("counts %v", run.Counts)
	}
	mustEcho(t, f, `{"do": "put"}`)
	var writes []string
	for _, r := range f.DB.Requests() {
		if r.Operation == "PutItem" || r.Operation == "TransactWriteItems" {
			writes = append(writes, r.Operation)
		}
	}
	if !slices.Equal(writes, []string{"PutItem", "TransactWriteItems", "PutItem"}) {
		t.Errorf("writes %v", writes)
	}
	if n := strings.Count(f.Printed(), runapi.UnusedFenceWarning); n != 1 {
		t.Errorf("%d warnings, want one for the first run", n)
	}
}

func TestRunLineFollowsUnfinishedOutput(t *testing.T) {
	t.Parallel()
	f := adopted(t, time.Minute)
	loggedRun(f, mustEcho(t, f, scheduled("a", 1, "print")).ID)
	loggedRun(f, mustEcho(t, f, scheduled("a", 2, "")).ID)
	if log := f.Printed(); !strings.Contains(log, "\nworking...\n") || strings.Contains(log, "\n\n") {
		t.Errorf("log:\n%s", log)
	}
}

// A 30-second lease needs a 43-second timeout, but the function has 42 seconds. The first
// invocation is accepted, because initialization may have used the missing time. The second
// invocation had no initialization, so it is rejected.
func TestSlowInitDoesNotRejectRun(t *testing.T) {
	t.Parallel()
	for spec, kind := range map[string]string{`{"name": "a"}`: "errorString", `{"lease": "30s"}`: "Solotick.Configuration"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			f := function(t, "slow runtime", map[string]string{"SOLOTICK_SPEC": spec}, 42*time.Second)
			if res := f.Invoke(tick(1, "work")); res.FunctionError != "" {
				t.Errorf("first invocation: %s", res.Payload)
			}
			f.MustFail(tick(2, "work"), kind, "timeout")
		})
	}
}

func TestWaitingTicksRunInOrder(t *testing.T) {
	t.Parallel()
	f := adopted(t, 5*time.Minute, `SOLOTICK_SPEC={"lease": "3s"}`)
	locks, err := lockkit.New(f.DB.Client(), wrappertest.Table)
	if err != nil {
		t.Fatal(err)
	}
	name := mustEcho(t, f, `{}`).ARN + "#rule/a"
	lease, err := locks.Acquire(t.Context(), name, 3*time.Second)
	if err != nil {
		t.Fatal(err)
	}
	results := make(chan lambda.Result, 3)
	for minute := range cap(results) {
		go func() { results <- f.Invoke(scheduled("a", minute, "")) }()
	}
	key, _ := locks.Key(name)
	f.Await("three waiting ticks", func(lambda.Event) bool {
		list, ok := f.DB.Item(wrappertest.Table, key)[lockitem.AttrWaiting].(*types.AttributeValueMemberL)
		return ok && len(list.Value) >= cap(results)
	})
	if err := lease.Release(t.Context()); err != nil {
		t.Error(err)
	}
	for range cap(results) {
		if res := <-results; res.FunctionError != "" {
			t.Errorf("%s", res.Payload)
		}
	}
}

func TestPlainFunctionWaitsForStartWithoutRetry(t *testing.T) {
	t.Parallel()
	f := adopted(t, time.Minute, "SOLOTICK_FIRST_RUN_BY=")

	f.MustSucceed(scheduled("a", 1, "read run"), singleton.NoStart) // the handler returns the request's error

	if _, err := f.Service.InvokeAsync("function", []byte(scheduled("a", 2, "read run")), 1); err != nil {
		t.Fatal(err)
	}
	if err := f.Service.Idle(t.Context()); err != nil {
		t.Fatal(err)
	}
	if letters := f.Service.DeadLetters("function"); len(letters) > 0 {
		t.Errorf("got the dead letters %v, want none", letters)
	}
	if calls := strings.Count(f.Printed(), "handling: read run"); calls != 2 {
		t.Errorf("the handler ran %d times, want once for each tick", calls)
	}

	mustEcho(t, f, `{"Records": []}`)
	mustEcho(t, f, scheduled("a", 3, "")) // a handler that does not ask needs no start
}
