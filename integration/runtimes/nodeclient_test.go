//go:build runtimes

package runtimes

import (
	"cmp"
	"os"
	"strings"
	"testing"
	"time"
)

func TestBuiltInNodeClientMatchesAWS(t *testing.T) {
	const result = `"result"`
	for runtime, c := range map[string]struct {
		aws  string            // environment variable that holds the command of AWS's runtime client
		want map[string]string // response or error type of each handler
	}{
		"nodejs22.x": {"RUNTIME_NODEJS22", map[string]string{
			"later": "null worked", "noCallback": "null worked", "waits": result + " worked", "value": "null", "pending": "null",
			"returned": result, "noWait": result, "twice": result, "mixed": result, "succeed": result, "done": result, "thenable": result,
			"error": "TypeError", "throws": "TypeError", "uncaught": "TypeError", "fail": "string", "unhandled": "Runtime.UnhandledPromiseRejection",
		}},
		"nodejs24.x": {"RUNTIME_NODEJS", map[string]string{
			"busy": "null", "value": result, "thenable": result, "throws": "TypeError", "succeed": "TypeError", "returned": "Runtime.CallbackHandlerDeprecated",
		}},
	} {
		for name, want := range c.want {
			handler := "styles." + name
			builtIn := built.languages["Node.js without AWS's client"].command
			for client, command := range map[string][]string{
				"AWS":      append(strings.Fields(os.Getenv(c.aws)), handler),
				"built-in": {builtIn[0], builtIn[1], handler, runtime},
			} {
				t.Run(runtime+"/"+name+"/"+client, func(t *testing.T) {
					t.Parallel()
					command := append([]string{"env", "AWS_EXECUTION_ENV=AWS_Lambda_" + runtime}, command...)
					f := function(t, language{command: command, dir: "testdata", handler: handler}, time.Minute, "SOLOTICK_SPEC=")
					for minute := range 2 { // cold and warm
						res := f.Invoke(tick(minute, ""))
						got := cmp.Or(res.FunctionError, string(res.Payload))
						if underLock, _, _ := strings.Cut(string(res.Log), "run ended"); strings.Contains(underLock, "worked") {
							got += " worked"
						}
						if got != want {
							t.Errorf("invocation %d: got %s, want %s\n%s", minute, got, want, f.Printed())
						}
					}
				})
			}
		}
	}
}
