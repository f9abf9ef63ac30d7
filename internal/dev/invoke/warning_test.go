package invoke

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/dev/lambda"
)

func TestWarningOfCompletedRunHasItsOwnLine(t *testing.T) {
	const result = `{"msg":"run ended","outcome":"completed","warning":"work is left"}`
	for _, response := range []string{result, `{"statusCode":500}`} { // a Go job, and an adopted function
		var out strings.Builder
		p := logPrinter{out: &out, pending: map[string][]string{}}
		p.observe(lambda.Event{Kind: lambda.EventLog, Line: result})
		p.observe(lambda.Event{Kind: lambda.EventEnded, Result: &lambda.Result{Payload: []byte(response)}})
		if strings.Count(out.String(), "Warning: work is left.\n") != 1 {
			t.Errorf("response %s: printed %q", response, out.String())
		}
	}
}

func TestLocalWarnsOfErrorAfterCommit(t *testing.T) {
	t.Parallel()
	for _, partitions := range []int{0, 1} {
		o, log, _ := longOptions(t, "", time.Hour, partitions)
		o.Functions[0].Env["JOB_MODE"] = "fail after commit"
		if ok, err := Local(t.Context(), o); !ok || err != nil {
			t.Errorf("%d partitions: got %v, %v, but Lambda reports success", partitions, ok, err)
		}
		if got := log.String(); !strings.HasPrefix(got, "Warning: ") || !strings.HasSuffix(got, "no mailbox.\n") {
			t.Errorf("%d partitions: printed %q", partitions, got)
		}
	}
}
