//go:build runtimes

package runtimes

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
)

func TestInvokeTemplateInputs(t *testing.T) {
	long := `'["` + strings.Repeat("x", 5000) + `", "<aws.scheduler.execution-id>"]'`
	runTemplateCases(t, map[string]templateCase{
		"long input": {
			template: samFunction("") + schedulerResource("A", "rate(1 day)", "Arn: !GetAtt Job.Arn, Input: "+long),
			returns:  "len(event[0])", stdout: "5000", stderr: []string{`4096.*"tick"`, "completed"},
		},
	})
}

func TestInvokeUsesOwnEventBus(t *testing.T) {
	t.Parallel()
	var received atomic.Bool
	bus := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); strings.Contains(string(body), `"EventBusName":"mine"`) {
			received.Store(true)
		}
		io.WriteString(w, `{"FailedEntryCount": 0, "Entries": [{"EventId": "1"}]}`)
	}))
	defer bus.Close()
	p := newSAMProject(t, map[string]string{"template.yaml": samFunction(hourly("")), "app.py": pythonReturning("1")})
	if _, log := p.shell("solotick invoke Job --env SOLOTICK_EVENT_BUS=mine --env AWS_ENDPOINT_URL_EVENTBRIDGE="+bus.URL, true); !received.Load() {
		t.Errorf("the bus received no event:\n%s", log)
	}
}

func TestInvokeWarnsOnlyOfSkippedSelfInvocation(t *testing.T) {
	t.Parallel()
	const added = `{**event, "more": True}`
	rule := samFunction(hourly(""))
	tickInput := samFunction("") + schedulerResource("A", "rate(1 day)", `Arn: !GetAtt Job.Arn, Input: '{"tick": "<aws.scheduler.scheduled-time>"}'`)

	for name, c := range map[string]struct{ template, payload, batches string }{
		"same default event":         {rule, "event", "x"},
		"default event with a field": {rule, added, "xxxxx"},
		"tick with a field":          {tickInput, added, "xx"},
		"tick removed":               {tickInput, "{}", "xxxxx"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newSAMProject(t, map[string]string{"template.yaml": c.template, "app.py": selfInvokingJob(c.payload)})
			_, log := p.shell("solotick invoke Job", true)

			if got, _ := p.shell("cat batches", true); got != c.batches {
				t.Errorf("ran %d batches, want %d:\n%s", len(got), len(c.batches), log)
			}
			if warned := strings.Contains(log, "invoked itself"); warned != (len(c.batches) < 5) {
				t.Errorf("warned: %t\n%s", warned, log)
			}
		})
	}
}

// The handler sends its own event again, with the same extra field each time.
func TestSelfInvocationsRunEveryBatch(t *testing.T) {
	t.Parallel()
	p := newSAMProject(t, map[string]string{
		"template.yaml": samFunction(hourly("")),
		"wait.sh":       `solotick run Job && until grep -q xxxxx batches; do sleep 0.1; done`,
		"app.py":        selfInvokingJob(`{**event, "resumed": True}`),
	})
	for _, command := range []string{"solotick invoke Job", "solotick up --listen 127.0.0.1:0 --off all -- sh wait.sh"} {
		p.shell("rm -f batches", true)
		_, log := p.shell(command, true)
		if got, _ := p.shell("cat batches", true); got != "xxxxx" {
			t.Errorf("%s ran %d batches, want 5:\n%s", command, len(got), log)
		}
	}
}

// selfInvokingJob returns a handler that does one of five batches, and invokes itself with a Python expression.
func selfInvokingJob(payload string) string {
	return `import json
import boto3

def handler(event, context):
    with open("batches", "a") as file:
        file.write("x")
        done = file.tell()
    if done < 5:
        boto3.client("lambda").invoke(
            FunctionName=context.function_name, InvocationType="Event", Payload=json.dumps(` + payload + `))
`
}
