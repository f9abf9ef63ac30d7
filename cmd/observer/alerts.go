package main

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/sns"

	"github.com/solotick/solotick/events/history"
	"github.com/solotick/solotick/internal/deployed/alert"
	"github.com/solotick/solotick/internal/deployed/discovery"
	"github.com/solotick/solotick/internal/deployed/installation"
	"github.com/solotick/solotick/internal/deployed/wait"
	"github.com/solotick/solotick/internal/deployed/wiring"
	"github.com/solotick/solotick/internal/overdue"
)

// discoveryTimeout limits the search for jobs. The function times out after five minutes, so two
// minutes remain to check the jobs that it already knows.
const discoveryTimeout = 3 * time.Minute

// alerts configures shared monitoring, in which the observer publishes alerts to SNS instead of
// each job having CloudWatch alarms.
type alerts struct {
	topic alert.Topic
	store alert.Store
	// discover lists the installation's jobs. It is nil if the schedule's input lists the jobs.
	discover func(context.Context) ([]overdue.Job, error)
}

// newAlerts returns nil if the stack uses per-job alarms instead.
func newAlerts(getenv func(string) string, app *wiring.App, client *dynamodb.Client) *alerts {
	topic := getenv(installation.TopicVariable)
	if topic == "" {
		return nil
	}
	a := &alerts{
		topic: alert.Topic{Client: sns.NewFromConfig(app.AWS), ARN: topic, Table: app.Locks.Table(), Command: cmp.Or(getenv(installation.CommandVariable), "solotick")},
		store: alert.Store{Client: client, Table: app.Locks.Table(), PartitionKey: app.PartitionKey, SortKey: app.SortKey, Scope: getenv("AWS_LAMBDA_FUNCTION_NAME")},
	}
	if getenv(installation.LayerVariable) == "" {
		return a
	}
	a.discover = func(ctx context.Context) (jobs []overdue.Job, err error) {
		ctx, cancel := context.WithTimeout(ctx, discoveryTimeout)
		defer cancel()
		functions, err := discovery.Find(ctx, app.AWS, discovery.Query{})
		for _, found := range discovery.Jobs(functions) {
			j := overdue.NewJob(found.Spec, found.Trigger.Window, found.Trigger.Disabled)
			j.Label, j.Tickless = found.Name, found.Tickless()
			jobs = append(jobs, j)
		}
		return jobs, err
	}
	return a
}

// list returns the jobs to check and their last reported states. If discovery fails, list
// returns the previously known jobs along with the error. The map of states is nil if alerts are
// disabled or the states cannot be read.
func (a *alerts) list(ctx context.Context, jobs []overdue.Job) (_ []overdue.Job, known map[string]alert.Record, listErr error) {
	if a == nil {
		return jobs, nil, nil
	}
	if a.discover != nil {
		jobs, listErr = a.discover(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	known, err := a.store.Load(ctx)
	if listErr != nil {
		for _, name := range slices.Sorted(maps.Keys(known)) {
			jobs = append(jobs, known[name].Job)
		}
	}
	return jobs, known, errors.Join(listErr, err)
}

// report publishes each change in the jobs' health, and counts the jobs by state.
func (o *observer) report(ctx context.Context, known map[string]alert.Record, polled []polledJob) (map[alert.State]int, error) {
	count, missing, functions := map[alert.State]int{}, maps.Clone(known), map[string]bool{}
	var changed, storeOnly []alert.Record
	for _, p := range polled {
		before := known[p.job.Name]
		r := before
		r.Job = p.job
		// If a read failed during the poll, still report any problem found, but do not mark the job
		// as healthy.
		if next := r.Next(p.Observation, p.at); p.err == nil || next.State != alert.Healthy {
			r = next
		}
		if r.State != before.State {
			changed = append(changed, r)
		} else if r.Job != before.Job { // a new or reconfigured job
			storeOnly = append(storeOnly, r)
		}
		count[r.State]++
		delete(missing, p.job.Name)
		functions[discovery.FunctionName(r.Name())] = true
	}
	for _, name := range slices.Sorted(maps.Keys(missing)) {
		reason := "its function, wrapper or trigger was removed or replaced, so the lock " + name + " is no longer monitored"
		r := alert.Record{Job: missing[name].Job, State: alert.Disappeared, Reason: reason}
		if r.Job.Schedule == "" && functions[r.Name()] {
			// The function still exists and now has its first trigger. The trigger's job replaces
			// this record, so no alert is needed.
			storeOnly = append(storeOnly, r)
		} else {
			changed = append(changed, r)
		}
	}
	var failures []error
	for _, batch := range alert.Batches(changed) {
		failures = append(failures, o.publish(ctx, batch))
	}
	saved := wait.Each(storeOnly, concurrentChecks, func(_ int, r alert.Record) error { return o.alerts.store.Save(ctx, r) })
	return count, errors.Join(append(failures, saved...)...)
}

// publish sends one SNS message for a batch of jobs. It then saves their states, so that the next
// poll does not repeat the alert.
func (o *observer) publish(ctx context.Context, batch []alert.Record) error {
	if err := o.alerts.topic.Publish(ctx, batch); err != nil {
		return err
	}
	return errors.Join(wait.Each(batch, concurrentChecks, func(_ int, r alert.Record) error {
		o.logger.LogAttrs(ctx, slog.LevelWarn, "job alert", slog.String("job", r.Name()), slog.String("state", r.State.String()), slog.String("reason", r.Reason))
		// Mark the job as disabled. If it reappears, the ticks during its absence then do not count
		// as missed.
		if r.State == alert.Disappeared {
			if err := o.history.Watch(ctx, r.Job.Name, history.Watched{Rhythm: overdue.Disabled}); err != nil {
				return err
			}
		}
		return o.alerts.store.Save(ctx, r)
	})...)
}
