package observer

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"path"
	"slices"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/monitor/alert"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/monitor/discovery"
	"github.com/solotick/solotick/internal/monitor/ownitems"
)

// canaryEventTimeout ends the handling of a canary's event before the function times out, because
// Lambda would then send the event to the dead-letter queue.
const canaryEventTimeout = time.Minute

// Serve is the function's handler. It passes the requests and events of `solotick check --canary` to
// a separate observer, and all other input to [Observer.Handle].
//
// A canary must not notify anyone. Regular checks do not discover its functions. Its observer has
// separate items, and sends alerts only to the canary's queue. Serve returns no error for a canary,
// because an error can raise an alarm. The response is nil for any input except a canary's request.
// A stack's observer has no canaries.
func (o *Observer) Serve(ctx context.Context, input json.RawMessage) (*installation.CanaryResponse, error) {
	jobs, installed := o.Jobs.(*installationJobs)
	if !installed {
		return nil, o.Handle(ctx, input)
	}
	var request installation.CanaryRequest
	if json.Unmarshal(input, &request) == nil && request.Canary != nil {
		response := &installation.CanaryResponse{Version: installation.CanaryVersion}
		if err := o.checkCanary(ctx, jobs, request.Canary.Queue, response); err != nil {
			response.Error = err.Error()
		}
		return response, nil
	}
	return nil, o.handle(ctx, input, func(ctx context.Context, e events.Envelope) error {
		if canaryOf(e.Detail.About().Job) != "" {
			o.onCanaryEvent(ctx, jobs, e.Detail)
			return nil
		}
		return o.handleEvent(ctx, e)
	})
}

// canaryOf returns the ID of the canary that owns a lock, or "" for a regular job.
func canaryOf(lock string) string { return installation.CanaryOf(discovery.FunctionName(lock)) }

// checkCanary makes a full check of the canary that owns the queue, and lists its jobs in the
// response. A request without a queue only asks for the version.
func (o *Observer) checkCanary(ctx context.Context, installed *installationJobs, queue string, response *installation.CanaryResponse) error {
	if queue == "" {
		return nil
	}
	id := installation.CanaryOf(path.Base(queue))
	if id == "" {
		return fmt.Errorf("invalid queue %q: must be the URL of a canary's queue", queue)
	}
	canary := o.forCanary(installed, id, queue)
	checkErr := canary.Check(ctx, true)
	monitored, err := canary.Alerts.Load(ctx)
	response.Jobs = slices.Sorted(maps.Keys(monitored))
	return errors.Join(checkErr, err)
}

// onCanaryEvent continues a canary's long job, if a check has stored that job, and otherwise ignores the event.
// It stores no history and searches for no job, so that a late event leaves nothing behind after the canary's
// cleanup. An error is only logged.
func (o *Observer) onCanaryEvent(ctx context.Context, installed *installationJobs, event events.Detail) {
	ctx, cancel := context.WithTimeout(ctx, canaryEventTimeout)
	defer cancel()
	lock := event.About().Job
	canary := o.forCanary(installed, canaryOf(lock), "")
	long, err := canary.Jobs.Long(ctx)
	if _, stored := long[lock]; stored {
		err = canary.wake(ctx, event)
	}
	if err != nil {
		canary.Logger.LogAttrs(ctx, slog.LevelWarn, "event not handled", slog.String("job", lock), slog.String("error", err.Error()))
	}
}

// canaryScope returns the observer name in the keys of a canary's items.
func canaryScope(id string) string { return installation.CanaryName(id, "observer") }

// forCanary returns a copy of the observer that discovers only one canary's jobs, keeps separate items
// and sends its alerts to the queue.
func (o *Observer) forCanary(installed *installationJobs, id, queue string) *Observer {
	app := *installed.app
	app.Logger = slog.New(canaryLog{o.Logger.Handler()})
	jobs := newInstallationJobs(newStackJobs(&app, "", ""), &app, installed.items, canaryScope(id))
	jobs.canary = id
	config := o.Config
	config.Jobs = jobs
	config.Logger = app.Logger
	config.Alerts = &Messages{
		Store:     alert.Store{Table: installed.items, Scope: canaryScope(id)},
		Publisher: canaryQueue{client: sqs.NewFromConfig(app.AWS), url: queue},
	}
	return NewFromConfig(config)
}

// CanaryKeys returns the partition keys of the items that the observer can write for a canary whose
// jobs have these locks. The observer stops invoking the jobs after the items of the first key are
// deleted.
func CanaryKeys(id string, locks []string) []string {
	jobs := newInstallationJobs(nil, nil, ownitems.Table{}, canaryScope(id)) // only its keys are used
	alerts := alert.Store{Scope: canaryScope(id)}
	keys := append([]string{jobs.key, jobs.positionKey}, alerts.Keys()...)
	for _, lock := range locks {
		keys = append(keys, "RUN#"+lock, jobs.invocationKey(catalog.FromTable(lock)))
	}
	return keys
}

// canaryQueue sends each alert as an [installation.CanaryAlert]. The queue's policy allows this, so
// the observer's role needs no permission.
type canaryQueue struct {
	client *sqs.Client
	url    string
}

func (q canaryQueue) Publish(ctx context.Context, batch []alert.Record) error {
	for _, r := range batch {
		state, reason := r.Change()
		body, err := json.Marshal(installation.CanaryAlert{Lock: r.Job.Name, State: state.String(), Reason: reason})
		if err != nil {
			return err
		}
		if _, err := q.client.SendMessage(ctx, &sqs.SendMessageInput{QueueUrl: &q.url, MessageBody: new(string(body))}); err != nil {
			return fmt.Errorf("send an alert to the canary's queue: %w", err)
		}
	}
	return nil
}

// canaryLog prefixes each message, so that it matches no metric filter or dashboard query. Otherwise
// the summary of a canary's check could clear the observer's alarm.
type canaryLog struct{ slog.Handler }

func (h canaryLog) Handle(ctx context.Context, r slog.Record) error {
	r.Message = "canary: " + r.Message
	return h.Handler.Handle(ctx, r)
}

func (h canaryLog) WithAttrs(attrs []slog.Attr) slog.Handler {
	return canaryLog{h.Handler.WithAttrs(attrs)}
}

func (h canaryLog) WithGroup(name string) slog.Handler { return canaryLog{h.Handler.WithGroup(name)} }
