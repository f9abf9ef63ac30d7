package canary

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/monitor/sample"
	"github.com/solotick/solotick/internal/ops/check"
	"github.com/solotick/solotick/internal/ops/invocation"
)

const (
	// warmUp is the time after the deployment in which failures are retried, because IAM may not have
	// applied the new roles and tags.
	warmUp = 2 * time.Minute
	// deliveryTimeout is the time after the deployment in which each trigger must deliver a tick.
	deliveryTimeout = 5 * time.Minute
	// stallTimeout limits the wait for a long tick's next page.
	stallTimeout = 2 * time.Minute
	// alertTimeout limits the wait for an alert. The observer reports a killed run after a minute.
	alertTimeout = 3 * time.Minute

	pollInterval = 3 * time.Second
	// retryInterval separates attempts that invoke a function.
	retryInterval = 10 * time.Second
)

const (
	checkPolicies = "Check your service control policies, your permissions boundary and the policy of any KMS key."
	reportBug     = " If they allow it, report a bug with the output of --json."
)

// step is one check.
type step struct {
	name, promise string
	remedy        string // for a failure
	run           func(*run, context.Context) (seen string, _ error)
}

// steps returns the checks in the order in which they run.
func steps() []step {
	all := []step{{
		name:    "stack",
		promise: "CloudFormation deploys functions with the layer and the lock policy",
		remedy:  "Read CloudFormation's reason in the progress output. Your credentials must be able to create IAM roles and read the code bucket. If the bucket lacks the code, run `solotick install`.",
		run:     (*run).deploy,
	}}

	for _, s := range layerSamples() {
		all = append(all, step{
			name:    s.part(),
			promise: fmt.Sprintf("the layer starts and the client imports on %s and %s", s.runtime, s.architecture),
			remedy:  "Read the function's error in the progress output. " + checkPolicies + " If only the lock policy denies the lock, run `solotick install --lock-access table`.",
			run:     func(r *run, ctx context.Context) (string, error) { return r.checkLayer(ctx, s) },
		})
	}

	all = append(all,
		step{
			name:    "observer",
			promise: "the observer discovers and checks new jobs",
			remedy:  "Read the observer's error in the progress output. " + checkPolicies + reportBug,
			run:     (*run).checkDiscovery,
		},
		step{
			name:    "continuation",
			promise: fmt.Sprintf("a Go tick of %d invocations finishes through a tagged alias", sample.Pages),
			remedy:  "Functions must be able to send events to the bus solotick, whose rule must be enabled, and the observer must be able to invoke tagged functions. " + checkPolicies + reportBug,
			run:     (*run).checkContinuation,
		},
		step{
			name:    "loop-detection",
			promise: "Lambda's loop detection drops no continuation",
			remedy:  "Set RecursiveLoop to Allow on each function with finishWithin, and report a bug with the output of --json.",
			run:     (*run).checkLoopDetection,
		},
	)

	for _, t := range []struct{ part, what, service string }{
		{part: rulePart, what: "a rule", service: "EventBridge"},
		{part: schedulePart, what: "a schedule without an input", service: "Scheduler"},
		{part: scheduleInputPart, what: "a schedule with the tick in its input", service: "Scheduler"},
	} {
		all = append(all, step{
			name:    t.part,
			promise: t.what + " delivers a tick",
			remedy:  t.service + " must be able to invoke functions, and this computer's clock must be right. " + checkPolicies + reportBug,
			run:     func(r *run, ctx context.Context) (string, error) { return r.checkDelivery(ctx, t.part) },
		})
	}

	const lockBug = "Do not rely on this installation. Report a bug with the output of --json."
	return append(all,
		step{
			name:    "duplicate",
			promise: "a duplicate of a delivered tick is dropped",
			remedy:  lockBug,
			run:     (*run).checkDuplicate,
		},
		step{
			name:    "alert",
			promise: "the observer sends an alert about a killed run",
			remedy:  "The observer must be able to write its items in the lock table and, for the canary, to call sqs:SendMessage. " + checkPolicies + reportBug,
			run:     (*run).checkAlert,
		},
		step{
			name:    "untagged",
			promise: "the observer is denied a function without the tag " + installation.ContinueTag,
			remedy:  "Remove any extra policy that lets the observer's role invoke functions. If it has none, report a bug with the output of --json.",
			run:     (*run).checkUntagged,
		},
		step{
			name:    "takeover",
			promise: "the next run takes over from a killed run",
			remedy:  "Read the function's error in the progress output, if any. " + checkPolicies + reportBug,
			run:     (*run).checkTakeover,
		},
		step{
			name:    "stale-write",
			promise: "a write of the killed run is rejected after the takeover",
			remedy:  lockBug,
			run:     (*run).checkStaleWrite,
		},
	)
}

func cleanupStep() step {
	return step{
		name: "cleanup", promise: "this canary and earlier canaries leave nothing behind",
		remedy: "Read the error in the progress output. Run the canary again, which repeats the cleanup.",
	}
}

// Checks returns the names of the checks, in the order of their findings.
func Checks() (all []string) {
	for _, s := range append(steps(), cleanupStep()) {
		all = append(all, s.name)
	}
	return all
}

// run is the state that the steps share.
type run struct {
	*Canary
	deployed time.Time // zero until the stack exists
	queue    string    // URL
	withARM  bool

	discovered bool
	long       longTick
	delivered  []job
	alerts     []installation.CanaryAlert
	alerted    bool

	killedTick time.Time
	killErr    error // why no run was killed
	takeover   sample.Result
}

// checkAll runs the steps until ctx is canceled.
func (r *run) checkAll(ctx context.Context, report func(check.Finding)) {
	for i, s := range steps() {
		seen := ""
		err := needs("stack")
		if ctx.Err() == nil && (i == 0 || !r.deployed.IsZero()) {
			seen, err = s.run(r, ctx)
		}
		if ctx.Err() != nil {
			return
		}
		report(r.finding(s, seen, err))
	}
}

// until repeats try until it succeeds or the deadline passes, and returns its last error. It makes at
// least one attempt.
func until(ctx context.Context, deadline time.Time, interval time.Duration, try func() error) error {
	for {
		err := try()
		if err == nil || !time.Now().Before(deadline) {
			return err
		}
		if !wait.For(ctx, interval) {
			return err
		}
	}
}

// warmingUp retries until IAM has had time to apply the stack's roles.
func (r *run) warmingUp(ctx context.Context, try func() error) error {
	return until(ctx, r.deployed.Add(warmUp), retryInterval, try)
}

// invoke decodes a function's response into out. If the function fails, invoke returns a [failure].
// It ignores cancellation, because a function that is still running could write after the cleanup.
func (c *Canary) invoke(ctx context.Context, function string, payload []byte, out any) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), invokeTimeout)
	defer cancel()
	call := invocation.CallWithLog
	if function == installation.Observer { // its log has lines about the user's jobs
		call = invocation.Call
	}
	response, err := call(ctx, c.functions, function, payload)
	if err != nil {
		return err
	}
	if response.Failed != "" {
		return &failure{"the function failed" + quoteCode(response.Report().Type), string(response.Payload) + "\n" + string(response.Log)}
	}
	if json.Unmarshal(response.Payload, out) != nil {
		return &failure{"the function's response is invalid", string(response.Payload)}
	}
	return nil
}

// send invokes a job with the event that its trigger sends for a tick.
func (c *Canary) send(ctx context.Context, j job, tick time.Time, out any) error {
	event, err := j.source.Event(tick)
	if err != nil {
		return err
	}
	return c.invoke(ctx, j.target, event, out)
}

// requestCheck makes the observer check the canary's jobs, and returns their locks.
func (r *run) requestCheck(ctx context.Context) ([]string, error) {
	var response installation.CanaryResponse
	request, err := json.Marshal(installation.CanaryRequest{Canary: &installation.CanaryCheck{Queue: r.queue}})
	if err == nil {
		err = r.invoke(ctx, installation.Observer, request, &response)
	}
	if err == nil && response.Error != "" {
		err = &failure{got: "the observer's check failed", detail: response.Error}
	}
	return response.Jobs, err
}
