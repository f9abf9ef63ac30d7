package install

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/solotick/solotick/internal/base/awserr"
	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/ops/invocation"
)

const (
	probeStack = "solotick-probe"
	// propagationTimeout limits the wait for IAM to apply a new policy. It is long because
	// giving up too early would lead the user to choose a less restrictive policy.
	propagationTimeout = 6 * time.Minute
	// optionalTimeout limits the further wait for the optional actions, after locks work.
	optionalTimeout = time.Minute
)

// ErrPolicy reports that the per-function lock policy does not work in an account.
var ErrPolicy = errors.New("the per-function lock policy failed its test and was not published")

// verify tests the lock policy, the key and a new topic in a temporary stack. Its table and role
// are new, so DynamoDB cannot have cached the key for them. If ctx is canceled, the stack remains
// until the next install or uninstall.
func (a *Account) verify(ctx context.Context, p *Plan, code Code) error {
	settings := map[string]string{installation.AlertTopic: p.newTopic()}
	for _, name := range []string{installation.CodeBucket, installation.PermissionsBoundary, installation.LockAccess, installation.TableKey} {
		settings[name] = p.settings[name]
	}
	s, err := a.deploy(ctx, stack{name: probeStack}, code.render(probeTemplate), settings)
	if err == nil {
		err = a.probe(ctx, s.outputs[installation.FunctionOutput], p.verifies())
	}
	if errors.Is(err, ErrPolicy) && p.verifies() {
		err = fmt.Errorf("%w. To let every job use every lock instead, add --lock-access table", err)
	}
	if key := settings[installation.TableKey]; err == nil && key != "" {
		a.logf("  passed: a function can use a table that is encrypted with %s", key)
	}
	if topic := p.newTopic(); err == nil && topic != "" {
		err = a.probeTopic(ctx, s, topic)
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return errors.Join(err, a.deleteStack(ctx, probeStack))
}

// probe waits until a function can use its own locks. If ownOnly is true, it then checks that the
// function cannot use other locks. The order matters, because IAM denies every request until the
// policy has propagated.
func (a *Account) probe(ctx context.Context, function string, ownOnly bool) error {
	a.logf("Testing the lock policy. IAM can take a few minutes to apply it.")

	own := "LOCK#" + function
	deadline := time.Now().Add(propagationTimeout)
	lastFailure := time.Now()
	for {
		denied, err := a.expect(ctx, function, true, own, own+"#alias/live#rule/hourly")
		// DynamoDB calls KMS only after IAM has allowed the request, so the policy has propagated.
		if limit := time.Now().Add(optionalTimeout); errors.Is(err, ErrKey) && limit.Before(deadline) {
			deadline = limit
		}
		if err != nil {
			lastFailure = time.Now()
		} else if len(denied) == 0 || time.Since(lastFailure) > optionalTimeout {
			for _, action := range denied {
				a.logf("  warning: %s failed, so %s", action, effectOf(action))
			}
			break
		}

		failedTooLong := err != nil && time.Now().After(deadline)
		if failedTooLong || cannotInvoke(err) {
			return err
		}
		if !wait.For(ctx, maxPollInterval) {
			return ctx.Err()
		}
	}

	if !ownOnly {
		return nil
	}
	if _, err := a.expect(ctx, function, false, own+"-2", own+"-2#rule/hourly", "LOCK#", "RUN#"+function); err != nil {
		return err
	}

	a.logf("  passed: a function can use its own locks and no others")
	return nil
}

// cannotInvoke reports whether the user lacks lambda:InvokeFunction. Lambda returns the same code
// while it cannot assume the function's new role.
func cannotInvoke(err error) bool {
	return awserr.HasCode(err, "AccessDeniedException") && !strings.Contains(err.Error(), "cannot be assumed")
}

// effectOf describes what jobs lose without an optional action. It returns "" for an action that
// locks need.
func effectOf(action string) string {
	switch action {
	case installation.ProbeTransaction:
		return "fenced writes to your own tables need an additional policy that allows the lock table without the dynamodb:LeadingKeys condition"
	case installation.ProbeEvents:
		return "runs may be missing from the history: check your service control policies and permissions boundary"
	}
	return ""
}

// expect makes the test function access the given partition keys. If allowed is true, IAM must
// allow every action that locks need, and expect returns the optional actions that failed.
// Otherwise, IAM must deny every action. On a mismatch, expect returns [ErrPolicy].
func (a *Account) expect(ctx context.Context, function string, allowed bool, keys ...string) (optional []string, _ error) {
	results, err := a.invokeProbe(ctx, function, keys...)
	if err != nil {
		return nil, err
	}
	for i, r := range results {
		if allowed && mentionsKMS.MatchString(r.Reason) {
			return nil, fmt.Errorf("%w: %s\n%s", ErrKey, r.Reason, keyRemedy)
		}
		decision := "allowed"
		wrong := r.Allowed
		if allowed {
			decision = "denied"
			wrong = nil
			for _, action := range r.Denied {
				if effectOf(action) == "" {
					wrong = append(wrong, action)
				} else if !slices.Contains(optional, action) {
					optional = append(optional, action)
				}
			}
		}
		if len(wrong) > 0 {
			return nil, fmt.Errorf("%w: IAM %s %s on %s\nCheck your service control policies and permissions boundary",
				ErrPolicy, decision, strings.Join(wrong, ", "), keys[i])
		}
	}
	return optional, nil
}

func (a *Account) invokeProbe(ctx context.Context, function string, keys ...string) ([]installation.Probe, error) {
	payload, err := json.Marshal(keys)
	if err != nil {
		return nil, err
	}
	out, err := invocation.Call(ctx, a.functions, function, payload)
	if err != nil {
		return nil, fmt.Errorf("invoke the probe function: %w", err)
	}
	var results []installation.Probe
	if out.Failed != "" || json.Unmarshal(out.Payload, &results) != nil || len(results) != len(keys) {
		return nil, fmt.Errorf("the probe function failed: %s", out.Payload)
	}
	return results, nil
}
