package canary

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/solotick/solotick/internal/monitor/sample"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton"
)

var handlerError = regexp.MustCompile(`HandlerErrorCode: (\w+)`)

// deploy creates the stack. It ignores cancellation, because the cleanup could miss a stack whose
// creation is in flight, and must wait for the creation anyway.
func (r *run) deploy(ctx context.Context) (string, error) {
	r.logf("Ctrl-C takes effect after the deployment, and then cleans up.")
	uncanceled, cancel := context.WithTimeout(context.WithoutCancel(ctx), stackTimeout)
	defer cancel()
	err := r.create(uncanceled, true)
	if err != nil && strings.Contains(strings.ToLower(err.Error()), "architectures") && ctx.Err() == nil {
		r.logf("%v\nRetrying without arm64", err)
		if err = r.Stacks.DeleteCanary(uncanceled, r.Stack()); err == nil {
			err = r.create(uncanceled, false)
		}
	}
	if err == nil {
		return "deployed the samples for solotick " + cmp.Or(release.FindString(r.installed.Version), "of an unknown version"), nil
	}
	what := "the stack"
	code := codeOf(err)
	for _, id := range slices.Sorted(maps.Keys(r.resources(true, time.Now()))) {
		if strings.Contains(err.Error(), ": "+id+": ") {
			what = "the resource " + id
		}
	}
	if match := handlerError.FindStringSubmatch(err.Error()); match != nil {
		code = quoteCode(match[1])
	}
	return "", &failure{got: what + " was not created" + code, detail: err.Error()}
}

func (r *run) create(ctx context.Context, withARM bool) error {
	template, err := r.template(r.resources(withARM, time.Now()))
	if err != nil {
		return err
	}
	outputs, err := r.Stacks.CreateCanary(ctx, r.Stack(), template, r.parameters())
	if err == nil {
		r.deployed = time.Now()
		r.queue = outputs[queueOutput]
		r.withARM = withARM
	}
	return err
}

func (r *run) checkLayer(ctx context.Context, s layerSample) (string, error) {
	if s.architecture == arm && !r.withARM {
		return "", &skipped{reason: "this Region rejects arm64 functions", remedy: "Use x86_64 in this Region."}
	}
	var response struct {
		sample.Result
		Machine string `json:"machine"`
	}
	err := r.warmingUp(ctx, func() error {
		return r.invoke(ctx, r.functionARN(s.part()), fmt.Appendf(nil, `{"tick": %q}`, time.Now().UTC().Format(time.RFC3339)), &response)
	})
	native := strings.Replace(response.Machine, "aarch64", arm, 1) == s.architecture
	switch {
	case err != nil:
		return "", err
	case response.Token == 0:
		return "", failf("the client returned no fencing token")
	case !native && r.Emulated:
		return "", needsAWS("the emulator does not run functions on " + s.architecture)
	case !native:
		return "", failf("the function did not run on %s", s.architecture)
	}
	return "the " + s.runtime + " handler ran under its lock, and its client read the fencing token", nil
}

// checkDelivery waits for a completed tick on the lock that discovery predicts for a trigger.
func (r *run) checkDelivery(ctx context.Context, part string) (string, error) {
	j := r.ticking(part)
	announced := false
	var lock control.State
	err := until(ctx, r.deployed.Add(deliveryTimeout), pollInterval, func() (err error) {
		lock, err = control.New(r.locks).Look(ctx, j.lock())
		completed := !lock.Tick.IsZero() && lock.Prev != nil
		if err != nil || completed {
			return err
		}
		if !announced {
			announced = true
			r.logf("Waiting for a tick of the %s, which fires every minute", part)
		}
		if lock.Prev != nil {
			return &failure{got: "a tick arrived, but its run did not complete", detail: lock.Prev.Outcome + ": " + lock.Prev.Err}
		}
		return failf("no tick took the trigger's lock within %s", deliveryTimeout)
	})
	if err != nil {
		return "", err
	}
	r.delivered = append(r.delivered, j)
	return fmt.Sprintf("the run of tick %s started after %s", lock.Prev.Tick.UTC().Format(time.RFC3339), lock.Prev.Started.Sub(lock.Prev.Tick).Round(100*time.Millisecond)), nil
}

// checkDuplicate sends each trigger's last completed tick again.
func (r *run) checkDuplicate(ctx context.Context) (string, error) {
	if len(r.delivered) == 0 {
		return "", needs(rulePart)
	}
	for _, j := range r.delivered {
		var response struct {
			sample.Result
			Outcome singleton.Outcome `json:"outcome"`
		}
		// If the next tick completes first, the function rejects the event as superseded.
		err := until(ctx, time.Now().Add(time.Minute), retryInterval, func() error {
			lock, err := control.New(r.locks).Look(ctx, j.lock())
			if err != nil {
				return err
			}
			return r.send(ctx, j, lock.Tick, &response)
		})
		switch {
		case err != nil:
			return "", err
		case response.Token != 0:
			return "", failf("the handler ran again for a completed tick")
		case response.Outcome != singleton.Duplicate:
			return "", failf("the run had another outcome%s", quoteCode(string(response.Outcome)))
		}
	}
	return fmt.Sprintf("for %d of 3 triggers, a repeated event was sent, and the handler did not run again", len(r.delivered)), nil
}

// kill starts the run that kills its process. It is called early, because the observer reports a
// killed run only after a minute.
func (r *run) kill(ctx context.Context) {
	r.killedTick = time.Now()
	r.killErr = r.warmingUp(ctx, func() error {
		invokeErr := r.send(ctx, r.idle(sample.Killed), r.killedTick, &sample.Result{})
		item, err := r.item(ctx, sample.Killed)
		if err != nil || item != nil {
			return err
		}
		return cmp.Or(invokeErr, failf("the run that should be killed wrote nothing"))
	})
}

func (r *run) checkTakeover(ctx context.Context) (string, error) {
	if r.killErr != nil {
		return "", r.killErr
	}
	j := r.idle(sample.Killed)
	before, err := control.New(r.locks).Look(ctx, j.lock())
	if err != nil {
		return "", err
	}
	r.logf("Waiting for the killed run's lease to expire")
	var result sample.Result
	if err := r.send(ctx, j, r.killedTick, &result); err != nil {
		return "", err
	}
	if !result.Takeover || result.Token <= before.Token {
		return "", failf("the next run did not take over the lock with a higher fencing token")
	}
	r.takeover = result
	return "the next run took over the lock with a higher fencing token", nil
}

func (r *run) checkStaleWrite(context.Context) (string, error) {
	switch {
	case !r.takeover.Takeover:
		return "", needs("takeover")
	case !r.takeover.StaleRejected:
		return "", failf("DynamoDB applied the write")
	}
	return "DynamoDB rejected a transaction with the killed run's lease condition check", nil
}
