//go:build runtimes

package runtimes

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/repo/wrappertest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// handlerResponse is the test handlers' response.
type handlerResponse struct {
	Event     map[string]any
	At        int64
	PID, Left int
}

func tick(minute int, do string) string { return wrappertest.Tick(minute, do, "") }

func response(t *testing.T, a wrappertest.Reply) (r handlerResponse) {
	t.Helper()
	if err := json.Unmarshal(a.Response, &r); err != nil {
		t.Fatalf("%v: %s", err, a.Response)
	}
	return r
}

func TestTickRunsOnce(t *testing.T) {
	forEachLanguage(t, func(s languageTest) {
		t, l := s.T, s.language
		f := function(t, l, time.Minute)
		began := time.Now()
		first := response(t, f.MustSucceed(wrappertest.Tick(1, "work", `"report": "täglich <b>"`), singleton.Completed))
		// The handler's deadline must be the function's timeout minus DefaultReserve. If it is,
		// used is the time that passed before the handler ran, which cannot exceed the duration of
		// the call.
		used := time.Minute - job.DefaultReserve - time.Duration(first.Left)*time.Millisecond
		if first.Event["report"] != "täglich <b>" || used < 0 || used > time.Since(began) {
			t.Errorf("the handler got %+v", first)
		}
		f.MustSucceed(tick(1, "work"), singleton.Duplicate)
		f.MustSucceed(tick(0, "work"), singleton.Superseded)
		if second := response(t, f.MustSucceed(tick(2, "work"), singleton.Completed)); second.PID != first.PID {
			t.Errorf("the process was not reused: %+v, %+v", first, second)
		}
		if ran := strings.Count(f.Printed(), "handler started"); ran != 2 {
			t.Errorf("the handler ran %d times, want 2", ran)
		}
	})
}

// The same tick and a later tick are delivered while a run is in progress.
func TestRunsDoNotOverlap(t *testing.T) {
	forEachLanguage(t, func(s languageTest) {
		t, l := s.T, s.language
		f := function(t, l, 12*time.Second)
		first := make(chan lambda.Result, 1)
		go func() {
			defer close(first) // a failed Invoke exits this goroutine without a result
			first <- f.Invoke(tick(1, "sleep"))
		}()
		f.Await("the first run", func(e lambda.Event) bool { return strings.Contains(e.Line, "handler started") })
		f.MustSucceed(tick(1, "work"), singleton.Duplicate)
		f.MustSucceed(tick(2, "work"), singleton.Skipped)
		if ran := strings.Count(f.Printed(), "handler started"); ran != 1 {
			t.Errorf("the handler ran %d times, want 1", ran)
		}
		// The first run then times out. It is killed and the lock is released immediately.
		if failure := <-first; failure.FunctionError != "OutcomeError" || !strings.Contains(failure.ErrorMessage, ": out_of_time: the process was killed") || failure.Duration >= 12*time.Second {
			t.Errorf("after %s: %s", failure.Duration, failure.Payload)
		}
		if a := f.MustSucceed(tick(1, "work"), singleton.Completed); a.Takeover != nil {
			t.Errorf("got %+v, want no takeover", a)
		}
	})
}

// Lambda receives the runtime's error type and stack trace, and retries in the same process.
func TestHandlerErrorReachesLambda(t *testing.T) {
	forEachLanguage(t, func(s languageTest) {
		t, l := s.T, s.language
		f := function(t, l, time.Minute)
		failure := f.MustFail(tick(1, "fail"), l.errorType, `singleton: job "mail-digest" tick 2026-12-01T02:01:00Z: failed: `+l.errorType+": no such customer")
		if !strings.Contains(string(failure.Payload), l.stack) {
			t.Errorf("no stack trace in %s", failure.Payload)
		}
		if _, err := f.Service.InvokeAsync("function", []byte(tick(2, "fail")), 1); err != nil {
			t.Fatal(err)
		}
		last := f.Await("a dead letter", func(e lambda.Event) bool { return e.Kind == lambda.EventDeadLetter }).DeadLetter
		if last.Attempts != 3 || last.ErrorType != l.errorType {
			t.Errorf("%+v", last)
		}
		f.MustSucceed(tick(2, "work"), singleton.Completed)
		if started := len(f.Seen(lambda.EventStarting)); started != 1 {
			t.Errorf("started %d processes, want 1", started)
		}
	})
}

func TestMissingModule(t *testing.T) {
	forEachLanguage(t, func(s languageTest) {
		t, l := s.T, s.language
		l.command = append(l.command[:len(l.command)-1:len(l.command)-1], l.missing)
		l.handler = l.missing
		f := function(t, l, time.Minute)
		f.MustFail(tick(1, "work"), l.importError, "owhere")
	})
}

func TestAdoptedFunctionKeepsEventsResponsesAndErrors(t *testing.T) {
	forEachLanguage(t, func(s languageTest) {
		f := function(s.T, s.language, 30*time.Second, "SOLOTICK_SPEC=", `SOLOTICK_INPUTS=[{"do": "constant"}]`)
		for event, fields := range map[string]int{tick(1, "work"): 4, `{"do": "constant"}`: 1, `{"do": "direct"}`: 1} {
			var got handlerResponse
			if res := f.Invoke(event); json.Unmarshal(res.Payload, &got) != nil || len(got.Event) != fields {
				s.Errorf("%s: response %s", event, res.Payload)
			}
		}
		f.MustSucceed(tick(1, "work"), singleton.Duplicate)
		for _, event := range []string{tick(2, "fail"), `{"do": "fail"}`} {
			if res := f.MustFail(event, s.errorType, ""); res.ErrorMessage != "no such customer" {
				s.Errorf("%s: error %s", event, res.Payload)
			}
		}
	})
}
