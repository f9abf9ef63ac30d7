//go:build runtimes

package runtimes

import (
	"cmp"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/internal/repo/wrappertest"
	"github.com/solotick/solotick/lockkit/singleton"
)

// varying lists the variables that differ between any two execution environments, and the one
// variable that the wrapper adds.
const varying = "AWS_LAMBDA_RUNTIME_API AWS_LAMBDA_LOG_STREAM_NAME AWS_ENDPOINT_URL_DYNAMODB _X_AMZN_TRACE_ID SOLOTICK_RUN"

// delivery is one invocation of both functions.
type delivery struct {
	event  string
	marked string // replaces event for the wrapped function
	tick   bool   // the event has a tick
	again  bool   // the tick is already completed
}

// deliveries returns events from schedules and from other callers.
func deliveries(t *testing.T) (all []delivery) {
	t.Helper()
	for _, event := range []string{
		`{"requestContext": {"http": {"method": "GET"}}, "body": "täglich <b> \u2028"}`, `{"Records": [{"tick": "2025-12-01T02:00:00Z"}]}`,
		`{"force": true, "since": "7d"}`, `{"tick": 5}`, `{"id": "00000000-0000-4d41-force?"}`, `{}`, `null`, `"text"`, `[1.0, 12345678901234567890]`,
		`"do-fail"`, `"do-nothing"`, `"do-large"`, `{"shelf": 1}`, `{"shelf": 1}`, `{"shelf": "do-fail"}`,
	} {
		all = append(all, delivery{event: event})
	}
	const rule, schedule = "arn:aws:events:eu-central-1:123456789012:rule/", "arn:aws:scheduler:eu-central-1:123456789012:schedule/default/"
	for _, s := range []trigger.Source{
		{ARN: rule + "a"},
		{ARN: rule + "do-fail"},
		{ARN: rule + "do-large"},
		{ARN: schedule + "a"},
		{ARN: schedule + "do-nothing"},
		{ARN: schedule + "b", Input: events.ScheduleInput},
		{ARN: schedule + "c", Input: `{"force": false, "tick": "<aws.scheduler.scheduled-time>", "since": "7d"}`},
	} {
		event := func(tick events.Tick) string {
			tick.Time = time.Date(2025, 12, 1, 2, 0, 0, 0, time.UTC)
			payload, err := trigger.Config{}.Payload(s, tick)
			if err != nil {
				t.Fatal(err)
			}
			return string(payload)
		}
		scheduled := event(events.Tick{Source: events.KindRule})
		all = append(all,
			delivery{event: scheduled, tick: true},
			delivery{event: scheduled, tick: true, again: !strings.HasSuffix(s.ARN, "do-fail")},
			delivery{event: event(events.Tick{}), marked: event(events.Tick{Force: true, Rerun: "r1"}), tick: true})
		if s.Input == "" { // the function invokes itself twice
			own := delivery{event: `{"resumed": true, ` + scheduled[1:]}
			all = append(all, own, own)
		}
	}
	return all
}

// environment is a function's configuration, apart from solotick's wrapper.
type environment struct {
	variables map[string]string
	other     string // shell script of another wrapper
	invalid   bool   // solotick's settings are invalid, so ticks fail
}

// Apart from the dropped duplicate of a tick, the wrapper changes neither what the handler
// observes nor what the caller receives.
func TestWrapperIsTransparent(t *testing.T) {
	t.Parallel()
	environments := map[string]environment{
		"defaults": {},
		"constant inputs": {variables: map[string]string{
			"SOLOTICK_INPUTS": `["input/5737d685a9de1103", {"shelf": "do-fail"}]`, "AWS_LAMBDA_LOG_LEVEL": "WARNING", "AWS_PROFILE": "absent",
		}},
		"application's variables": {variables: map[string]string{
			"DYNAMODB_ENDPOINT": "undefined", "AWS_RETRY_MODE": "legacy", "AWS_LAMBDA_LOG_LEVEL": "info", "AWS_MAX_ATTEMPTS": "many", "AWS_CA_BUNDLE": "/nowhere.pem",
		}},
		"offline endpoint on Lambda": {variables: map[string]string{"DYNAMODB_ENDPOINT": "http://127.0.0.1:0", "AWS_ACCESS_KEY_ID": "ASIAEXAMPLE"}},
		"invalid settings":           {variables: map[string]string{"SOLOTICK_SPEC": `{"policy": "skip-when-alive"}`}, invalid: true},
		"wrapper inserts an option":  {other: `first=$1; shift; exec "$first" "$OPTION" "$@"`},
		"wrapper adds a launcher":    {other: `exec env TRACED=true "$@"`},
		"wrapper stays the parent":   {other: `export TRACED=true; "$@"; exit $?`},
	}
	for language, option := range map[string]string{"Python": "-O", "Node.js": "--no-deprecation"} {
		for name, e := range environments {
			t.Run(language+"/"+name, func(t *testing.T) {
				t.Parallel()
				direct, wrapped := e.functions(t, built.languages[language], option)
				calls := 0
				for _, d := range deliveries(t) {
					if e.compare(t, direct, wrapped, d) {
						calls++
					}
				}
				if want, got := handlerCalls(direct, calls), handlerCalls(wrapped, calls); !slices.Equal(got, want) {
					t.Errorf("the handler's calls differ:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
				}
			})
		}
	}
}

// functions creates the same function without and with solotick's wrapper.
func (e environment) functions(t *testing.T, l language, option string) (direct, wrapped *wrappertest.Function) {
	t.Helper()
	variables := map[string]string{"VARYING": varying, "OPTION": option}
	maps.Copy(variables, e.variables)
	create := func(command ...string) *wrappertest.Function {
		command = slices.Concat(command, l.command[:len(l.command)-1], []string{"echo.handler"})
		return wrappertest.NewSandboxed(t, lambda.Function{
			Bootstrap: command[0], Args: command[1:], Root: l.dir, Handler: "echo.handler", Env: maps.Clone(variables), Timeout: time.Minute,
		})
	}
	if e.other == "" {
		return create(), create(built.wrapper)
	}
	script := writeScript(t, e.other)
	direct = create(script)
	variables["SOLOTICK_WRAPPER"] = script
	return direct, create(built.wrapper)
}

// writeScript returns the path of a new shell script. No process may start during the write,
// because it would inherit the open file, and the script would fail with "text file busy".
func writeScript(t *testing.T, commands string) string {
	t.Helper()
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()

	script := filepath.Join(t.TempDir(), "other")
	if err := os.WriteFile(script, []byte("#!/bin/sh\n"+commands+"\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	return script
}

// compare delivers an event, and reports whether both handlers should have been called.
func (e environment) compare(t *testing.T, direct, wrapped *wrappertest.Function, d delivery) (called bool) {
	t.Helper()
	event := cmp.Or(d.marked, d.event)
	switch {
	case d.tick && e.invalid:
		wrapped.MustFail(event, "Solotick.Configuration", "skip-when-alive")
		return false
	case d.again:
		wrapped.MustSucceed(event, singleton.Duplicate)
		return false
	}
	response := func(res lambda.Result) string {
		return res.FunctionError + " " + strings.ReplaceAll(string(res.Payload), res.RequestID, "REQUEST")
	}
	if want, got := response(direct.Invoke(d.event)), response(wrapped.Invoke(event)); got != want {
		t.Fatalf("event %s:\ngot  %.3000s\nwant %.3000s", event, got, want)
	}
	return true
}

// handlerCalls waits for n calls of the handler, and returns all calls that it logged.
func handlerCalls(f *wrappertest.Function, n int) (calls []string) {
	f.Helper()
	for begin := time.Now(); len(calls) < n; time.Sleep(time.Millisecond) {
		if time.Since(begin) > time.Minute {
			f.Fatalf("%d of %d calls were logged:\n%s", len(calls), n, f.Printed())
		}
		calls = slices.DeleteFunc(strings.Split(f.Printed(), "\n"), func(line string) bool { return !strings.HasPrefix(line, "called: ") })
	}
	return calls
}
