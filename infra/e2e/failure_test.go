//go:build e2e

package e2e

import (
	"encoding/json"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/lambda/types"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/functions"
	"github.com/solotick/solotick/internal/runner/control"
)

// The first attempt fails, and Lambda's retry completes the tick under a lease.
func TestFailedRunIsRetried(t *testing.T) {
	d, name := deployed, functions.CacheRefresh.Name
	var attempts atomic.Int32
	working := make(chan control.State, 1)
	documents.serve(func(w http.ResponseWriter, r *http.Request) {
		if attempts.Add(1) == 1 {
			http.Error(w, "not now", http.StatusServiceUnavailable)
			return
		}
		state, err := d.controls.Look(r.Context(), name)
		if err != nil {
			t.Error(err)
		}
		working <- state
		_, _ = w.Write([]byte("a document"))
	})
	before := len(documents.put())
	state := d.completed(t, name, d.fire(t, name))
	during := <-working
	if !during.Held() || during.Token != state.Token || during.Lease != functions.CacheRefresh.Lease {
		t.Errorf("lock during the run = %v, want token %d and lease %s", during, state.Token, functions.CacheRefresh.Lease)
	}
	t.Logf("lock during the retry: %v", during)
	if put := documents.put()[before:]; len(put) != 1 || put[0] != strconv.FormatInt(state.Token, 10) {
		t.Errorf("upload tokens = %v, want only %d", put, state.Token)
	}
}

func TestExhaustedTickBecomesDeadLetter(t *testing.T) {
	d := deployed
	job := d.job(t, functions.CacheRefresh.Name)
	var attempts atomic.Int32
	documents.serve(func(w http.ResponseWriter, _ *http.Request) {
		attempts.Add(1)
		http.Error(w, "never", http.StatusInternalServerError)
	})
	tick := newTick()
	if _, err := d.functions.Invoke(t.Context(), &lambda.InvokeInput{FunctionName: &job.Function, InvocationType: types.InvocationTypeEvent, Payload: delivery(tick)}); err != nil {
		t.Fatal(err)
	}
	var deadLetter struct {
		RequestPayload  json.RawMessage
		ResponsePayload struct{ ErrorMessage string }
	}
	eventually(t, func() string {
		out, err := d.queues.ReceiveMessage(t.Context(), &sqs.ReceiveMessageInput{QueueUrl: &job.Failed, VisibilityTimeout: 1})
		if err != nil {
			t.Fatal(err)
		}
		if len(out.Messages) == 0 {
			return "the queue is empty"
		}
		if err := json.Unmarshal([]byte(*out.Messages[0].Body), &deadLetter); err != nil {
			t.Fatal(err)
		}
		return ""
	})
	t.Logf("after %d attempts: error %s, event %s", attempts.Load(), deadLetter.ResponsePayload.ErrorMessage, deadLetter.RequestPayload)
	if got, err := events.Decode(deadLetter.RequestPayload, time.Now()); err != nil || !got.Time.Equal(tick) || int(attempts.Load()) != 1+job.Spec.Retries {
		t.Errorf("%+v, %v; want the tick %s after %d tries", got, err, tick, 1+job.Spec.Retries)
	}
	eventually(t, func() string { // wait for the message's visibility timeout
		output, _ := solotick(t, "why "+job.Spec.Name+" --at "+tick.Format(time.RFC3339))
		if !strings.Contains(output, "attempts and is in the dead-letter queue") {
			return "why does not report the dead letter: " + output
		}
		t.Log(output)
		return ""
	})
}
