package canary

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/monitor/alert"
	"github.com/solotick/solotick/internal/monitor/sample"
	"github.com/solotick/solotick/lockkit"
)

// checkInterval separates the observer's checks, which share API quotas with its regular checks.
const checkInterval = 15 * time.Second

func (r *run) checkDiscovery(ctx context.Context) (string, error) {
	r.kill(ctx)
	r.logf("Asking the observer to check the samples")
	err := until(ctx, time.Now().Add(warmUp), checkInterval, func() error {
		found, err := r.requestCheck(ctx)
		if err != nil {
			return err
		}
		var missing []string
		for _, part := range []string{rulePart, schedulePart, scheduleInputPart} {
			if !slices.Contains(found, r.ticking(part).lock()) {
				missing = append(missing, part)
			}
		}
		for _, part := range []string{sample.Long, sample.Untagged, sample.Killed} {
			if !slices.Contains(found, r.idle(part).lock()) {
				missing = append(missing, part)
			}
		}
		if missing != nil {
			return failf("the observer did not find these sample jobs: %s", strings.Join(missing, ", "))
		}
		return nil
	})
	r.discovered = err == nil
	return "the observer found the samples' rules, schedules and alias", err
}

// item returns a sample's item in the canary's table, or nil.
func (r *run) item(ctx context.Context, part string) (lockkit.Item, error) {
	out, err := r.db.GetItem(ctx, &dynamodb.GetItemInput{TableName: new(r.name(sample.Table)), Key: lockkit.Item{sample.Key: attribute.String(part)}, ConsistentRead: new(true)})
	if err != nil {
		return nil, err
	}
	return out.Item, nil
}

// written returns how many pages a sample has written, and in how many invocations.
func (r *run) written(ctx context.Context, part string) (pages, invocations int, _ error) {
	item, err := r.item(ctx, part)
	n, _ := attribute.Integer(item[sample.Writes]) // zero before the first page
	if requests, ok := item[sample.Requests].(*types.AttributeValueMemberSS); ok {
		invocations = len(requests.Value)
	}
	return int(n), invocations, err
}

// start sends a long job one tick, and returns after its first page.
func (r *run) start(ctx context.Context, part string) error {
	tick := time.Now()
	return r.warmingUp(ctx, func() error {
		invokeErr := r.send(ctx, r.idle(part), tick, &struct{}{})
		pages, _, err := r.written(ctx, part)
		if err != nil || pages > 0 {
			return err
		}
		return cmp.Or(invokeErr, failf("the first invocation wrote no page"))
	})
}

// awaitAlert requests checks until the queue has an alert about a job that contains text.
func (r *run) awaitAlert(ctx context.Context, part, text string) error {
	lock := r.idle(part).lock()
	arrived := func() bool {
		return slices.ContainsFunc(r.alerts, func(a installation.CanaryAlert) bool {
			return a.Lock == lock && a.State == alert.Failing.String() && strings.Contains(a.Reason, text)
		})
	}
	return until(ctx, time.Now().Add(alertTimeout), checkInterval, func() error {
		_, checkErr := r.requestCheck(ctx)
		for !arrived() {
			if received, err := r.receive(ctx); err != nil || !received {
				return cmp.Or(err, checkErr, failf("no alert arrived within %s", alertTimeout))
			}
		}
		return nil
	})
}

// receive adds the queue's next messages to r.alerts, and reports whether it had any.
func (r *run) receive(ctx context.Context) (bool, error) {
	out, err := r.queues.ReceiveMessage(ctx, &sqs.ReceiveMessageInput{QueueUrl: &r.queue, MaxNumberOfMessages: 10, WaitTimeSeconds: 1, VisibilityTimeout: 3600})
	if err != nil {
		return false, err
	}
	for _, m := range out.Messages {
		var a installation.CanaryAlert
		if json.Unmarshal([]byte(aws.ToString(m.Body)), &a) == nil {
			r.alerts = append(r.alerts, a)
		}
	}
	return len(out.Messages) > 0, nil
}

func (r *run) checkAlert(ctx context.Context) (string, error) {
	switch {
	case !r.discovered:
		return "", needs("observer")
	case r.killErr != nil:
		return "", needs("takeover")
	}
	r.logf("Waiting for an alert. The observer reports a killed run after a minute.")
	err := r.awaitAlert(ctx, sample.Killed, "")
	r.alerted = err == nil
	return "the alert arrived in the canary's queue; the alert topic and its subscriptions are not tested", err
}

// checkUntagged needs the alert as proof, because a tick can also stall for other reasons.
func (r *run) checkUntagged(ctx context.Context) (string, error) {
	if !r.alerted {
		return "", needs("alert")
	}
	r.logf("Running a long job without the tag")
	if err := r.start(ctx, sample.Untagged); err != nil {
		return "", err
	}
	alertErr := r.awaitAlert(ctx, sample.Untagged, installation.ContinueTag)
	pages, _, err := r.written(ctx, sample.Untagged)
	if pages > 1 {
		return "", failf("the observer invoked the function %d times", pages-1)
	}
	return "the observer did not invoke the function, and its alert names the tag", cmp.Or(err, alertErr)
}
