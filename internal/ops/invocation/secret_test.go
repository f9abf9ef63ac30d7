package invocation

import (
	"testing"

	"github.com/solotick/solotick/internal/function/runtimeapi"
	"github.com/solotick/solotick/internal/function/trigger"
)

func TestOnlyErrorsOfUserCodeMayHaveSecret(t *testing.T) {
	for _, c := range []struct {
		kind, message string
		want          bool
	}{
		{"OutcomeError", `singleton: job "a": failed: disk full`, true},
		{"", `singleton: job "a": out_of_time: disk full`, true},
		{"CalledProcessError", "exit status 1", true},
		{"Runtime.UnhandledPromiseRejection", "Error: Command failed", true},
		{"string", "a panic's value", true},
		{"InputError", "a handler's own class", true},
		{"", "a custom runtime's report", true},

		{"AssertionError", "", false},
		{"OutcomeError", `singleton: job "a": blocked: AccessDenied`, false},
		{"errorString", `singleton: job "a": paused: ` + trigger.NotRun + "the job is paused", false},
		{"wrapError", `singleton: job "a": not started: the deadline passed`, false},
		{"InputError", "events: unknown fields", false},
		{"Solotick.Configuration", "a timeout of 3s is too short", false},
		{"Runtime.ImportModuleError", "No module named 'requests'", false},
		{"Runtime.ExitError", "exit status 2", false},
		{"Sandbox.Timedout", "Task timed out", false},
		{"", "Task timed out", false},
	} {
		if got := MayHaveSecret(runtimeapi.Report{Type: c.kind, Message: c.message}); got != c.want {
			t.Errorf("%s %q: got %t, want %t", c.kind, c.message, got, c.want)
		}
	}
}
