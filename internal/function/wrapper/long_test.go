//go:build unix

package wrapper_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/contract/describe"
	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/internal/function/wrapper"
	"github.com/solotick/solotick/lockkit/singleton"
)

// longHandler needs two invocations to finish. The first saves a checkpoint and then yields or
// hangs, depending on the event. The final step of a partitioned tick needs only one
// invocation.
func longHandler(ctx context.Context, event struct{ Do string }) (string, error) {
	var run struct {
		Cursor                string
		Partition, Partitions int
		Final                 bool
	}
	err := requestRunAPI(ctx, http.MethodGet, "/run", "", &run)
	if err == nil && run.Cursor == "" && !run.Final {
		err = requestRunAPI(ctx, http.MethodPost, "/checkpoint", `{"Cursor": "half"}`, new(any))
		if event.Do == "hang" {
			time.Sleep(time.Hour)
		}
		err = errors.Join(err, requestRunAPI(ctx, http.MethodPost, "/yield", "", new(any)))
	}
	return fmt.Sprint(event.Do, " ", run), err
}

func continuation(marker string) string {
	return `{"do": "own", "tick": "2026-12-01T02:01:00Z", "solotick_continue": ` + marker + `}`
}

func TestHandlerRunsPartitionsAndFinalStep(t *testing.T) {
	t.Parallel()
	f := function(t, "long runtime", map[string]string{
		describe.Spec: `{"name": "long", "finishWithin": "1h", "partitions": 2}`, describe.Continuations: "true", describe.Final: "true",
	}, time.Minute)
	if a := f.MustSucceed(tick(1, ""), singleton.Continued); a.Response != nil {
		t.Errorf("the opening run called the handler: %s", a.Response)
	}
	for _, step := range []struct {
		marker, response string
		outcome          singleton.Outcome
	}{
		{`{"partition": 1}`, "own { 1 2 false}", singleton.Continued},
		{`{"partition": 0}`, "own { 0 2 false}", singleton.Continued},
		{`{"partition": 0}`, "own {half 0 2 false}", singleton.Continued},
		{`{"partition": 1}`, "own {half 1 2 false}", singleton.Continued},
		{`{}`, "own { 0 2 true}", singleton.Completed},
	} {
		if got := f.MustSucceed(continuation(step.marker), step.outcome).Response; string(got) != strconv.Quote(step.response) {
			t.Errorf("%s: response %s, want %q", step.marker, got, step.response)
		}
	}
}

func TestHandlerKilledAfterCheckpointIsContinued(t *testing.T) {
	t.Parallel()
	f := function(t, "long runtime", map[string]string{
		describe.Spec: `{"name": "long", "finishWithin": "1h", "lease": "2s", "contendMargin": "10ms"}`, describe.Continuations: "true",
	}, 6*time.Second)
	f.MustSucceed(tick(1, "hang"), singleton.Continued)
	if got := f.MustSucceed(continuation("{}"), singleton.Completed).Response; string(got) != `"own {half 0 1 false}"` {
		t.Errorf("response %s", got)
	}
}

func TestAdoptedHandlerRunsPartitionsAndFinalStep(t *testing.T) {
	t.Parallel()
	env := map[string]string{describe.Spec: `{"finishWithin": "1h", "partitions": 2}`, describe.Final: "true"}
	if errs, _ := wrapper.Check(env); len(errs) != 1 || !strings.Contains(errs[0].Error(), trigger.PartitionedVariable) {
		t.Errorf("without the confirmation, Check returned %v", errs)
	}
	env[trigger.PartitionedVariable] = "true"
	if errs, _ := wrapper.Check(env); len(errs) > 0 {
		t.Errorf("Check returned %v", errs)
	}
	f := function(t, "long runtime", env, time.Minute)
	event := func(tick events.Tick) string {
		tick.Time, tick.Source = time.Date(2025, 12, 1, 2, 0, 0, 0, time.UTC), cmp.Or(tick.Source, events.KindContinuation)
		payload, err := trigger.Config{}.Payload(trigger.Source{ARN: "arn:aws:events:eu-central-1:123456789012:rule/nightly"}, tick)
		if err != nil {
			t.Fatal(err)
		}
		return string(payload)
	}
	f.MustSucceed(event(events.Tick{Source: events.KindRule}), singleton.Continued)
	for i, partition := range []int{1, 0, 0, 1} {
		res := f.MustSucceed(event(events.Tick{Partitioned: true, Partition: partition}), singleton.Continued)
		if *res.Partition != partition || res.PartitionDone != (i >= 2) || !strings.Contains(res.Job, "#rule/nightly") {
			t.Errorf("invocation %d: %+v", i, res)
		}
	}
	if res := f.Invoke(event(events.Tick{})); string(res.Payload) != `" { 0 2 true}"` {
		t.Errorf("the final step responded %s", res.Payload)
	}
	f.MustSucceed(event(events.Tick{}), singleton.Duplicate)
}

func TestNamedJobWithFinishWithinRequiresConstruct(t *testing.T) {
	t.Parallel()
	env := map[string]string{describe.Spec: `{"name": "from-template", "finishWithin": "1h"}`}
	function(t, "long runtime", env, time.Minute).MustFail(tick(1, ""), "Solotick.Configuration", "cdk.NewSingletonJob")
}
