package invocation

import (
	"slices"
	"strings"

	"github.com/solotick/solotick/internal/function/runtimeapi"
	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/lockkit/singleton"
)

// MayHaveSecret reports whether the user's code may have written a part of an error from Lambda. Lambda
// returns the original text, and only the function knows the variables to mask. So a command that stores
// or quotes such an error uses the function's own record instead, or else [Omitted].
func MayHaveSecret(report runtimeapi.Report) bool {
	if outcome, cause := OutcomeOf(report.Message); outcome != NoOutcome {
		return outcome != string(singleton.Blocked) && !strings.HasPrefix(cause, trigger.NotRun)
	}

	return report.Message != "" && !isFromLambda(report) && !isFromSolotick(report)
}

func isFromLambda(report runtimeapi.Report) bool {
	if report.Type == "" { // a custom runtime can omit the type too
		return strings.Contains(report.Message, "Task timed out") || strings.Contains(report.Message, "Runtime exited")
	}

	group, _, _ := strings.Cut(report.Type, ".")
	return slices.Contains([]string{"Sandbox", "Function", "Extension"}, group) || slices.Contains([]string{
		"Runtime.ExitError", "Runtime.OutOfMemory", "Runtime.InvalidEntrypoint",
		"Runtime.ImportModuleError", "Runtime.HandlerNotFound", "Runtime.MalformedHandlerName",
	}, report.Type)
}

func isFromSolotick(report runtimeapi.Report) bool {
	if report.Type == "InputError" && strings.HasPrefix(report.Message, "events: ") { // a handler's class can have that name too
		return true
	}
	return strings.HasPrefix(report.Type, "Solotick.") ||
		strings.HasPrefix(report.Message, "singleton: job ") || strings.HasPrefix(report.Message, "invalid SOLOTICK_")
}

// Omitted describes an error without its message; see [MayHaveSecret].
func Omitted(report runtimeapi.Report) string {
	const reason = "the message may contain a secret, so only the function's log has it"
	if !HasTypeName(report) {
		return reason
	}
	return report.Type + ": " + reason
}

// HasTypeName reports whether an error's type tells an operator anything. Most of Go's errors share a few types.
func HasTypeName(report runtimeapi.Report) bool {
	return !slices.Contains([]string{"", "errorString", "wrapError", "wrapErrors", "joinError", "maskedError", "OutcomeError"}, report.Type)
}
