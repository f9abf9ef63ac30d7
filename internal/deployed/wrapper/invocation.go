package wrapper

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/aws/aws-lambda-go/lambdacontext"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/deployed/runtimeapi"
	"github.com/solotick/solotick/lockkit/singleton"
)

// invocation is one event, and what the runtime made of it.
type invocation struct {
	*wrapper
	event  *runtimeapi.Invocation
	answer runtimeapi.Answer
	exited bool // the runtime has, by itself
}

// serveNext takes an event from Lambda once the runtime asks for one, and answers it. The error
// says why the environment has to end.
func (w *wrapper) serveNext() error {
	idle := w.runtime.ended // over when the runtime ends while it waits
	if err := w.api.Await(idle); err != nil {
		return err
	}
	event, err := w.lambda.Next(idle)
	if w.runtime.exited() {
		return context.Cause(idle) // an event that came meanwhile fails as the process ends
	}
	if err != nil {
		return err
	}
	i := &invocation{wrapper: w, event: event}
	if err := i.respond(i.run()); err != nil {
		return err
	}
	if w.stuck != nil {
		return w.stuck
	}
	if w.runtime.exited() {
		return fmt.Errorf("the environment ends: %w", context.Cause(idle))
	}
	return nil
}

// run runs the job for the event. Package singleton panics where a work does not end, which
// is a runtime that the kernel cannot kill: it waits for a disk, say.
func (i *invocation) run() (res singleton.Result, err error) {
	defer func() {
		if v := recover(); v != nil {
			i.stuck = fmt.Errorf("%v", v)
			err = i.stuck
		}
	}()
	ctx, cancel := context.WithDeadline(context.Background(), i.event.Deadline)
	defer cancel()
	ctx = lambdacontext.NewContext(ctx, &lambdacontext.LambdaContext{AwsRequestID: i.event.ID, InvokedFunctionArn: i.event.Function})
	return singleton.Handler(i.app.Locks, i.spec, i.work, i.app.Options()...)(ctx, tickFields(i.event.Event))
}

// work hands the event to the runtime, while the job holds its lock. When ctx ends before
// the answer is there, the runtime has ended too when work returns.
//
//nolint:contextcheck // the end of the runtime is no part of the run's context
func (i *invocation) work(ctx context.Context, run *singleton.Run) (err error) {
	defer i.address.Serve(run)()
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	ended := i.runtime.ended
	defer context.AfterFunc(ended, func() { end(context.Cause(ended)) })()
	event, began := *i.event, time.Now()
	event.Event = withTick(event.Event, run.Tick)
	i.answer, err = i.api.Invoke(ctx, &event)
	i.exited = i.runtime.exited()
	if ctx.Err() != nil {
		i.runtime.kill() // also what one that has exited has left
	}
	switch {
	case i.exited:
		return context.Cause(ended)
	case err != nil:
		return killedError(time.Since(began), err)
	case i.answer.Failure != nil:
		return errors.New(i.answer.Failure.Text())
	}
	return nil
}

// killedError is that of a function whose process was killed during its work.
func killedError(after time.Duration, why error) error {
	err := fmt.Errorf("the function's process was killed after %s: %w", after.Round(100*time.Millisecond), why)
	if errors.Is(why, singleton.ErrOutOfTime) {
		err = fmt.Errorf("%w; raise its timeout, or do less", err)
	}
	return err
}

// withTick adds the tick to an event that has none, such as that of a run by hand, so that a
// function always finds the field.
func withTick(event []byte, tick time.Time) []byte {
	var fields map[string]json.RawMessage
	if json.Unmarshal(event, &fields) != nil || fields == nil || fields["tick"] != nil {
		return event
	}
	value := "null"
	if !tick.IsZero() {
		value = `"` + tick.UTC().Format(time.RFC3339Nano) + `"`
	}
	if len(fields) > 0 {
		value += ","
	}
	_, others, _ := bytes.Cut(event, []byte("{"))
	return append([]byte(`{"tick":`+value), others...)
}

// respond tells Lambda how the run has ended.
func (i *invocation) respond(res singleton.Result, err error) error {
	ctx := context.Background()
	if err != nil {
		return i.lambda.Fail(ctx, i.event, i.failure(err))
	}
	body, err := json.Marshal(i.result(res))
	if err != nil {
		return fmt.Errorf("the result of the run cannot be written: %w", err)
	}
	return i.lambda.Answer(ctx, i.event, body)
}

// result is that of a run, with what the function has returned.
type result struct {
	singleton.Result
	Response json.RawMessage `json:"response,omitempty"`
}

func (i *invocation) result(res singleton.Result) result {
	r := result{Result: res}
	left := ""
	switch a := i.answer; {
	case a.Size == 0:
	case a.Response == nil:
		left = fmt.Sprintf("the function returned %d bytes, which is more than the %d that an answer has room for: they are left out", a.Size, runtimeapi.MaxResponse)
	case !json.Valid(a.Response):
		left = "the function returned something else than JSON: it is left out"
	default:
		r.Response = a.Response
	}
	if left != "" && r.Warning != "" {
		left = "; " + left
	}
	r.Warning += left
	return r
}

// failure is the error of a run as Lambda gets it. One of the function's own keeps what its
// runtime has reported, under the message of the run, by which operators know it.
func (i *invocation) failure(err error) runtimeapi.Failure {
	if own := i.answer.Failure; own != nil {
		return own.WithMessage(err.Error())
	}
	if _, is := errors.AsType[*events.InputError](err); is {
		return runtimeapi.NewFailure("InputError", err.Error()+"; fields of the function's own may stand beside the tick's")
	}
	kind := "errorString" // as a function in Go reports what is nothing but a text
	if i.exited {
		kind = "Runtime.ExitError"
	} else if _, is := errors.AsType[*singleton.OutcomeError](err); is {
		kind = "OutcomeError"
	}
	return runtimeapi.NewFailure(kind, err.Error())
}

// tickFields returns the part of an event that says which tick is to be run, for package
// events. The rest is the function's own. An event that has no such part is returned as it
// is: package events says what is wrong with it.
func tickFields(event []byte) []byte {
	d := json.NewDecoder(bytes.NewReader(event))
	if start, err := d.Token(); err != nil || start != json.Delim('{') {
		return event
	}
	type field struct {
		name  string
		value json.RawMessage
	}
	var ours []field // in their order, and twice what is there twice
	for d.More() {
		key, err := d.Token()
		if err != nil {
			return event
		}
		name, _ := key.(string)
		f := field{name: name}
		if err := d.Decode(&f.value); err != nil {
			return event
		}
		if slices.Contains([]string{"tick", "execution_id", "attempt", "force", "since"}, name) {
			ours = append(ours, f)
		}
	}
	if _, err := d.Token(); err != nil || d.More() || len(ours) == 0 {
		return event
	}
	bySchedule := slices.ContainsFunc(ours, func(f field) bool { return f.name == "execution_id" })
	part := []byte{'{'}
	for _, f := range ours {
		if bySchedule && (f.name == "force" || f.name == "since") {
			continue // by hand these say how to run a tick, and here they are the function's own
		}
		if len(part) > 1 {
			part = append(part, ',')
		}
		part = append(append(append(part, '"'), f.name...), `":`...)
		part = append(part, f.value...)
	}
	return append(part, '}')
}
