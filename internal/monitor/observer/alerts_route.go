package observer

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/arn"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge/types"

	"github.com/solotick/solotick/internal/base/awserr"
	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/function/wiring"
	"github.com/solotick/solotick/internal/monitor/alert"
	"github.com/solotick/solotick/internal/monitor/discovery"
	"github.com/solotick/solotick/lockkit"
)

const (
	// flushTime limits how long a check starts publications. The next check continues.
	flushTime = 40 * time.Second
	// routeTimeout limits one read of tags or one publication, including the SDK's retries.
	routeTimeout = 5 * time.Second
	// publishInterval uses a quarter of the lowest default PutEvents quota, which the jobs share.
	publishInterval = time.Second / 100
	// tagPatience is how long an event waits for a tag that cannot be read. It then has no tag.
	tagPatience = 3 * time.Minute
	// stuckAfter is the age at which an event that EventBridge rejects fails the check. That raises an
	// alarm, which does not depend on the bus.
	stuckAfter = 15 * time.Minute
	// After maxRouteFailures consecutive failures, a check makes no more requests to the service.
	maxRouteFailures = 10
)

// router publishes each job's alert as an event, at least once. A check queues the events in the lock
// table before it sends SNS messages, and publishes them before the messages that are paced. A nil router
// publishes nothing.
type router struct {
	states      alert.Store
	incidents   alert.Incidents
	topic       alert.Topic
	client      *eventbridge.Client
	bus, tagKey string
	tags        func(ctx context.Context, arn string) (map[string]string, error)
	logger      *slog.Logger
	published   publishedMark
}

// newRouter returns nil if the observer has no bus for alert events.
func newRouter(getenv func(string) string, app *wiring.App, states alert.Store, topic alert.Topic) *router {
	bus := getenv(installation.AlertBusVariable)
	if bus == "" {
		return nil
	}
	return &router{
		states:    states,
		incidents: states.Incidents(),
		topic:     topic,
		client:    eventbridge.NewFromConfig(app.AWS),
		bus:       bus,
		tagKey:    cmp.Or(getenv(installation.AlertTagVariable), installation.DefaultAlertTag),
		tags:      discovery.TagReader(app.AWS),
		logger:    app.Logger,
		published: publishedMark{items: states.Table, key: "ALERT#" + states.Scope + "#published"},
	}
}

// origin returns what identifies this observer in its alert events.
func (r *router) origin(ctx context.Context) alert.Origin {
	return alert.Origin{Topic: r.topic, Home: r.topic.Home(ctx), Scope: r.states.Scope}
}

// queue stores the events for a check's updates. It only logs an error, because SNS messages must
// follow, and because the next check opens or resolves the incidents that this check missed.
//
// It adds new records to the outbox for the open incidents that have none but still apply; see
// [check.abandoned]. It also sets c.incidents and box.repeat. A nil router does nothing.
func (r *router) queue(ctx context.Context, c *check, updates []alert.Update, box *outbox) {
	if r == nil {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	incidents, loadErr := r.incidents.Load(ctx) // continue after an error: each write then needs a second attempt
	origin := r.origin(ctx)
	resolved, reopened := c.abandoned(incidents)
	updates = append(updates, resolved...)
	box.storeOnly = append(box.storeOnly, reopened...)

	// Write only the incidents that an update changes.
	updates = slices.DeleteFunc(updates, func(u alert.Update) bool {
		_, changed := origin.Apply(incidents[u.After.Job.Name], u)
		return !changed
	})

	var mu sync.Mutex
	updated := map[string]alert.Incident{}
	maps.Copy(updated, incidents)
	errs := writeEach(ctx, updates, func(u alert.Update) error {
		lock := u.After.Job.Name
		u.Function = c.functionOf(u.After)
		return r.incidents.Change(ctx, lock, incidents[lock], func(stored alert.Incident) (alert.Incident, bool) {
			next, changed := origin.Apply(stored, u)
			mu.Lock()
			defer mu.Unlock()
			updated[lock] = next
			return next, changed
		})
	})

	for i, u := range updates {
		if mustRepeat(u, errs[i]) {
			box.repeat = append(box.repeat, u.After.Job.Name)
		}
	}

	errs = append(errs, loadErr)
	if err := cmp.Or(errs...); err != nil {
		r.logger.LogAttrs(ctx, slog.LevelWarn, "alert events not queued", slog.String("error", err.Error()))
		return
	}

	c.incidents = updated
}

// mustRepeat reports whether the next check must find an alert again, because its event may not be queued.
// Only a transient error repeats an alert: after a permanent error, each check would send the message.
//
// An alert that opens or resolves its incident needs no repetition, because the next check repairs the incident.
// Its record must be stored, or a change back to the previous state would have no message. The job's states
// identify such an alert, because the incident may not have been read.
func mustRepeat(u alert.Update, writeErr error) bool {
	hadProblem := u.Before.State != alert.Healthy
	hasProblem := u.After.State != alert.Healthy && u.After.State != alert.Disappeared
	opensOrResolves := hadProblem != hasProblem
	return u.HasEvent() && !opensOrResolves && lockkit.IsTransient(writeErr)
}

// abandoned handles the open incidents of jobs that have neither a listing nor a record. If the job's
// trigger still bypasses the lock, it returns a record for the job. Otherwise it returns an update that
// resolves the incident. It returns nothing unless the check is full, because no other check lists all jobs.
func (c *check) abandoned(incidents map[string]alert.Incident) (resolved []alert.Update, reopened []alert.Record) {
	if !c.full {
		return nil, nil
	}
	unlisted := maps.Clone(incidents)
	for _, j := range c.Jobs {
		delete(unlisted, j.Spec.Name)
	}
	for lock, incident := range unlisted {
		_, known := c.known[lock]
		if known || !incident.Open || c.mayHaveMissed(incident.Record.Name()) {
			continue
		}
		if _, bypassed := discovery.Bypassing(c.functions, incident.Record.Name(), lock, incident.Record.Trigger); bypassed {
			reopened = append(reopened, incident.Reopen())
		} else {
			resolved = append(resolved, alert.Update{Before: incident.Record, After: incident.Record.Disappear(), Alerts: true, At: time.Now()})
		}
	}
	return resolved, reopened
}

// functionOf returns the name of a job's function, or "" if it is unknown.
func (c *check) functionOf(r alert.Record) string {
	if r.Job.Label != "" { // a discovered job is named after its function
		return discovery.FunctionName(r.Job.Label)
	}
	target := c.schedules[r.Job.Name].function
	if target == "" {
		long, _ := c.long() // continuing the job reports the error
		target = long[r.Job.Name].Function
	}
	return discovery.FunctionName(target)
}

// readTag returns the value of a function's routing tag, or "" if the function has no such tag or no
// longer exists. It prefers the exact key, and otherwise ignores the key's case.
func (r *router) readTag(ctx context.Context, function string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, routeTimeout)
	defer cancel()
	home := r.topic.Home(ctx)
	target := arn.ARN{Partition: home.Partition, Service: "lambda", Region: home.Region, AccountID: home.AccountID, Resource: "function:" + function}
	tags, err := r.tags(ctx, target.String())
	if err != nil && !awserr.HasCode(err, "ResourceNotFoundException") {
		return "", fmt.Errorf("read the tags of function %s: %w", function, err)
	}
	exactKeyFirst := append([]string{r.tagKey}, slices.Sorted(maps.Keys(tags))...)
	for _, key := range exactKeyFirst {
		if tags[key] != "" && strings.EqualFold(key, r.tagKey) {
			return tags[key], nil
		}
	}
	return "", nil
}

// put publishes events with a tag in one request, so the caller must pass at most ten. It returns an
// error or nil for each event. If the bus accepts any, put sets the [publishedMark].
func (r *router) put(ctx context.Context, all []alert.Event, tag string) []error {
	ctx, cancel := context.WithTimeout(ctx, routeTimeout)
	defer cancel()

	var in eventbridge.PutEventsInput
	for _, e := range all {
		e.Tag = tag
		detail, err := json.Marshal(e)
		if err != nil {
			return slices.Repeat([]error{err}, len(all))
		}
		in.Entries = append(in.Entries, types.PutEventsRequestEntry{
			EventBusName: &r.bus, Source: new(installation.AlertSource), DetailType: new(alert.EventType), Detail: new(string(detail)),
		})
	}

	out, err := r.client.PutEvents(ctx, &in)
	failures := make([]error, len(all))
	for i, e := range all {
		var cause error
		switch { // a request can succeed although entries have failed
		case err != nil:
			cause = err
		case i >= len(out.Entries):
			cause = errors.New("the response has no result for the event")
		case out.Entries[i].EventId == nil:
			cause = fmt.Errorf("%s: %s", aws.ToString(out.Entries[i].ErrorCode), aws.ToString(out.Entries[i].ErrorMessage))
		}
		if cause != nil {
			failures[i] = fmt.Errorf("publish the alert of %s to event bus %s: %w", e.Job, r.bus, cause)
		}
	}

	if anyAccepted := slices.Contains(failures, nil); anyAccepted {
		r.published.set(ctx)
	}
	return failures
}

// test sends a test alert as an event and as an SNS message. Unlike a real alert, it is not retried,
// and fails if the tag cannot be read. A later check resolves its incident.
func (r *router) test(ctx context.Context, job installation.TestedJob) error {
	if r == nil {
		return errors.New("this observer does not publish alert events: pass it to cdk.NewMonitoring, and deploy the stack")
	}
	function := discovery.FunctionName(job.Function)
	var tag string
	if job.Function != "" {
		var err error
		tag, err = r.readTag(ctx, function)
		if err != nil {
			return err
		}
	}
	record, trigger, incident := r.origin(ctx).Test(job.Job, function, tag, time.Now())
	create := func(alert.Incident) (alert.Incident, bool) { return incident, true }
	if err := r.incidents.Change(ctx, record.Job.Name, alert.Incident{}, create); err != nil {
		return err
	}
	failures := r.put(ctx, []alert.Event{trigger}, tag)
	return errors.Join(failures[0], r.sendTestMessage(ctx, record))
}

// sendTestMessage waits for the writer's turn, because one command can test every job.
func (r *router) sendTestMessage(ctx context.Context, record alert.Record) error {
	for {
		sent := false
		err := r.states.Exclusively(ctx, func(ctx context.Context) (bool, error) {
			sent = true
			return true, r.topic.Publish(ctx, []alert.Record{record})
		})
		if sent || err != nil {
			return err
		}
		wait.For(ctx, turnInterval) // the next attempt reports a cancellation
	}
}
