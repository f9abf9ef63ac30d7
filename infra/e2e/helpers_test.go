//go:build e2e

package e2e

import (
	"encoding/json"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	cftypes "github.com/aws/aws-sdk-go-v2/service/cloudformation/types"
	"github.com/aws/aws-sdk-go-v2/service/lambda"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton"
)

// stepTimeout is a generous timeout for any single step.
const stepTimeout = 30 * time.Second

// eventually calls missing until it returns "". Any other result describes what the test is still
// waiting for, and becomes the failure message after stepTimeout.
func eventually(t *testing.T, missing func() string) {
	t.Helper()
	for end := time.Now().Add(stepTimeout); ; time.Sleep(50 * time.Millisecond) {
		what := missing()
		if what == "" {
			return
		}
		if time.Now().After(end) {
			t.Fatalf("after %s: %s", stepTimeout, what)
		}
	}
}

// lockState reads a job's lock.
func (d *deployment) lockState(t *testing.T, job string) control.State {
	t.Helper()
	state, err := d.controls.Look(t.Context(), job)
	if err != nil {
		t.Fatal(err)
	}
	return state
}

// completed waits until a tick is completed and returns the lock state.
func (d *deployment) completed(t *testing.T, job string, tick time.Time) control.State {
	t.Helper()
	var state control.State
	eventually(t, func() string {
		if state = d.lockState(t, job); state.Tick.Equal(tick) && !state.Held() {
			return ""
		}
		return "the tick " + tick.Format(time.RFC3339) + " is not done: " + state.String()
	})
	t.Logf("%s completed the tick %s with token %d", job, tick.Format(time.RFC3339), state.Token)
	return state
}

// lastTick is the latest tick that any test used. Jobs skip older ticks.
var lastTick time.Time

// newTick returns the current time in whole seconds. It first waits until that time is later than
// lastTick, so that no job skips the new tick as a duplicate.
func newTick() time.Time {
	for !time.Now().Truncate(time.Second).After(lastTick) {
		time.Sleep(20 * time.Millisecond)
	}
	lastTick = time.Now().Truncate(time.Second).UTC()
	return lastTick
}

// delivery returns the event that EventBridge Scheduler sends for a tick.
func delivery(tick time.Time) []byte {
	return []byte(strings.NewReplacer(
		"<aws.scheduler.scheduled-time>", tick.UTC().Format(time.RFC3339),
		"<aws.scheduler.execution-id>", "e2e", "<aws.scheduler.attempt-number>", "1",
	).Replace(events.ScheduleInput))
}

// invoke runs a function and returns its result, or its error.
func (d *deployment) invoke(t *testing.T, function string, event []byte) (r singleton.Result, failure string) {
	t.Helper()
	out, err := d.functions.Invoke(t.Context(), &lambda.InvokeInput{FunctionName: &function, Payload: event})
	if err != nil {
		t.Fatal(err)
	}
	if out.FunctionError != nil {
		return r, string(out.Payload)
	}
	if err := json.Unmarshal(out.Payload, &r); err != nil {
		t.Fatalf("%v: %s", err, out.Payload)
	}
	return r, ""
}

// update updates a stack and waits for the update to complete.
func update(t *testing.T, cfg aws.Config, in *cloudformation.UpdateStackInput) {
	t.Helper()
	client := cloudformation.NewFromConfig(cfg)
	in.Capabilities = []cftypes.Capability{cftypes.CapabilityCapabilityIam}
	if _, err := client.UpdateStack(t.Context(), in); err != nil {
		t.Fatal(err)
	}
	wait := cloudformation.NewStackUpdateCompleteWaiter(client, func(o *cloudformation.StackUpdateCompleteWaiterOptions) {
		o.MinDelay, o.MaxDelay = 100*time.Millisecond, time.Second
	})
	if err := wait.Wait(t.Context(), &cloudformation.DescribeStacksInput{StackName: in.StackName}, stepTimeout); err != nil {
		t.Fatal(err)
	}
}

// read returns a file of the repository.
func read(t *testing.T, name string) []byte {
	t.Helper()
	content, err := os.ReadFile(root + "/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return content
}
