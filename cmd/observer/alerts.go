package main

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"reflect"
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

// discoveryTimeout leaves two of the function's five minutes to check the known jobs.
const discoveryTimeout = 3 * time.Minute

// alerts is the configuration of shared monitoring.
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
		topic: alert.Topic{Client: sns.NewFromConfig(app.AWS), ARN: topic, Command: cmp.Or(getenv(installation.CommandVariable), "solotick")},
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

// checkAndAlert checks the jobs and publishes each change in their health. If discovery fails, it
// checks the jobs of the last successful discovery and then returns the error.
func (o *observer) checkAndAlert(ctx context.Context, jobs []overdue.Job) ([]alert.Record, error) {
	var listErr error
	if o.alerts.discover != nil {
		jobs, listErr = o.alerts.discover(ctx)
	}
	known, err := o.alerts.store.Load(ctx)
	if err != nil {
		return nil, errors.Join(listErr, err)
	}
	if listErr != nil {
		for _, name := range slices.Sorted(maps.Keys(known)) {
			jobs = append(jobs, known[name].Job)
		}
	}
	records := make([]alert.Record, len(jobs))
	failures := wait.Each(jobs, concurrentChecks, func(i int, j overdue.Job) error {
		before, now := known[j.Name], time.Now()
		records[i] = before
		records[i].Job = j
		seen, err := o.checkJob(ctx, j, now)
		// An incomplete check can prove a problem, but not a recovery.
		if next := records[i].Next(seen, now); err == nil || next.State != alert.Healthy {
			records[i] = next
		}
		if err != nil || records[i].State != before.State || reflect.DeepEqual(j, before.Job) {
			return err
		}
		return o.alerts.store.Save(ctx, records[i]) // a new or reconfigured job
	})
	for _, batch := range alert.Batches(changes(known, records)) {
		failures = append(failures, o.publish(ctx, batch))
	}
	return records, errors.Join(listErr, errors.Join(failures...))
}

// changes returns the records whose state differs from the last reported state.
func changes(known map[string]alert.Record, records []alert.Record) (changed []alert.Record) {
	missing := maps.Clone(known)
	for _, r := range records {
		if delete(missing, r.Job.Name); r.State != known[r.Job.Name].State {
			changed = append(changed, r)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(missing)) {
		reason := "its function, wrapper or trigger was removed or replaced, so the lock " + name + " is no longer monitored"
		changed = append(changed, alert.Record{Job: missing[name].Job, State: alert.Disappeared, Reason: reason})
	}
	return changed
}

// publish sends one message and then stores the states that it reported.
func (o *observer) publish(ctx context.Context, batch []alert.Record) error {
	if err := o.alerts.topic.Publish(ctx, batch); err != nil {
		return err
	}
	return errors.Join(wait.Each(batch, concurrentChecks, func(_ int, r alert.Record) error {
		o.logger.LogAttrs(ctx, slog.LevelWarn, "job alert", slog.String("job", r.Name()), slog.String("state", r.State.String()), slog.String("reason", r.Reason))
		if r.State == alert.Disappeared { // if the job returns, the ticks in between are not overdue
			if err := o.history.Watch(ctx, r.Job.Name, history.Watched{Rhythm: overdue.Disabled}); err != nil {
				return err
			}
		}
		return o.alerts.store.Save(ctx, r)
	})...)
}
