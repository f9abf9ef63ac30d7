package operator

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awsmiddleware "github.com/aws/aws-sdk-go-v2/aws/middleware"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/lambda/types"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/ops/why"
	"github.com/solotick/solotick/internal/schedule"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/manifest"
)

// Ran is what became of a run that somebody asked for, for programs: field names
// stay.
type Ran struct {
	Job       string            `json:"job" doc:"name"`
	Tick      time.Time         `json:"tick,omitzero" doc:"the due time"`
	Outcome   string            `json:"outcome" doc:"one of package singleton's, or error"`
	Error     string            `json:"error,omitempty" doc:"of a run that failed"`
	RequestID string            `json:"request_id,omitempty" doc:"of the invocation, by which its log is found"`
	Result    *singleton.Result `json:"result,omitempty" doc:"what the function answered: singleton.Result; absent for a run that failed"`
	Response  json.RawMessage   `json:"response,omitempty" doc:"what a function in another language returned"`
	Why       *why.Answer       `json:"why,omitempty" doc:"of a run that was killed and still holds the lock: what why answers"`
	Warning   string            `json:"warning,omitempty" doc:"such as an event that was not published"`
}

// noOutcome is the outcome of a run that failed without saying how.
const noOutcome = "error"

// Done reports whether the run completed.
func (r Ran) Done() bool { return r.Outcome == string(singleton.Completed) }

// Answer is what a function made of an input.
type Answer struct {
	Payload   []byte // what it returned, or its error as Lambda writes it
	Failed    string // how it failed, in Lambda's words; "": it did not
	Log       []byte // the end of what it logged, at most 4 KB
	RequestID string // Lambda's
	Warning   string // such as an event that was not published
}

// Send gives a job's deployed function an input and waits for its end, as [Client.Invoke] does
// with a tick.
func (c *Client) Send(ctx context.Context, j manifest.Job, input []byte, by string) (Answer, error) {
	return c.byHand(ctx, j, tickOf(input), by, "", func() (Answer, error) { return c.send(ctx, j, input) })
}

// send gives a function an input and waits for its end. The error says that nobody knows
// what became of it.
func (c *Client) send(ctx context.Context, j manifest.Job, input []byte) (Answer, error) {
	if j.Function == "" {
		return Answer{}, errors.New("a table knows no functions: use --stack, or run a command with exec")
	}
	client := lambda.NewFromConfig(c.aws.Config, func(o *lambda.Options) {
		o.RetryMaxAttempts = 1 // a second run would only find the first at work
		if client, ok := o.HTTPClient.(*awshttp.BuildableClient); ok {
			o.HTTPClient = client.WithTimeout(cmp.Or(j.Spec.Timeout, job.MaxTimeout) + time.Minute) // the answer comes at its end, and a cold start on top
		}
	})
	out, err := client.Invoke(ctx, &lambda.InvokeInput{FunctionName: &j.Function, Payload: input, LogType: types.LogTypeTail})
	if _, is := errors.AsType[*types.InvalidParameterValueException](err); is {
		// Lambda Managed Instances reject a request for the log tail. The function has not run.
		out, err = client.Invoke(ctx, &lambda.InvokeInput{FunctionName: &j.Function, Payload: input})
	}
	if full, is := errors.AsType[*types.TooManyRequestsException](err); is && full.Reason == types.ThrottleReasonReservedFunctionConcurrentInvocationLimitExceeded {
		return Answer{}, &ServiceError{Err: err, Text: fmt.Sprintf("the function %s may not start: its reserved concurrency is used up, or 0, as while the lock table is restored. `%s` ends that",
			j.Function, c.aws.command("lambda", "delete-function-concurrency", "--function-name", j.Function))}
	}
	if err != nil {
		return Answer{}, c.aws.explain(err, "lambda:InvokeFunction", "the function "+j.Function)
	}
	log, err := base64.StdEncoding.DecodeString(aws.ToString(out.LogResult))
	if err != nil {
		return Answer{}, fmt.Errorf("the log of the function %s is not readable: %w", j.Function, err)
	}
	id, _ := awsmiddleware.GetRequestIDMetadata(out.ResultMetadata)
	return Answer{Payload: out.Payload, Failed: aws.ToString(out.FunctionError), Log: log, RequestID: id}, nil
}

// Invoke runs a job's deployed function for a tick, zero for none, waits for its end, and
// leaves on record who did. The error says that nobody knows what became of it; a run that
// failed is no error.
func (c *Client) Invoke(ctx context.Context, j manifest.Job, tick time.Time, force bool, by, reason string) (Ran, error) {
	asked := events.Tick{Time: tick, Source: events.KindManual, Force: force}
	if force && !tick.IsZero() {
		since, err := c.forcedSince(ctx, j, tick)
		if err != nil {
			return Ran{}, err
		}
		asked.Since = since
	}
	input, err := tickInput(j, asked)
	if err != nil {
		return Ran{}, err
	}
	out, err := c.byHand(ctx, j, asked, by, reason, func() (Answer, error) { return c.sendTick(ctx, j, asked, input) })
	ran := out.became()
	ran.Job, ran.Tick, ran.Warning, ran.RequestID = j.Spec.Name, tick, out.Warning, out.RequestID
	if err == nil && ran.Outcome == "" {
		err = fmt.Errorf("the function %s did not answer with the result of a run: is it a singleton job?", j.Function)
	}
	return ran, err
}

// became says how the run ended that an answer is of. Without an Outcome it is of none.
func (a Answer) became() Ran {
	if a.Failed != "" {
		var said struct{ ErrorMessage string }
		if json.Unmarshal(a.Payload, &said) != nil || said.ErrorMessage == "" {
			said.ErrorMessage = a.Failed
		}
		outcome, cause := outcomeOf(said.ErrorMessage)
		return Ran{Outcome: outcome, Error: cause}
	}
	var said struct {
		singleton.Result
		Response *json.RawMessage // the wrapper adds it; nil: a Go job's, or it returned nothing
	}
	if json.Unmarshal(a.Payload, &said) != nil {
		return Ran{}
	}
	ran := Ran{Outcome: string(said.Outcome), Result: &said.Result}
	if said.Response != nil {
		ran.Response = *said.Response
	}
	return ran
}

// tickInput is what a job's function is given for a tick.
func tickInput(j manifest.Job, tick events.Tick) ([]byte, error) {
	input, err := events.Encode(tick, time.Now())
	if err != nil {
		return nil, err
	}
	return j.Input(input)
}

// sendTick gives a job's deployed function the input for a tick. One that was deployed before a
// run could be told where to begin refuses that, and gets the tick without.
func (c *Client) sendTick(ctx context.Context, j manifest.Job, tick events.Tick, input []byte) (Answer, error) {
	out, err := c.send(ctx, j, input)
	if err != nil || out.Failed == "" || tick.Since.IsZero() || !strings.Contains(string(out.Payload), `unknown fields \"since\"`) {
		return out, err
	}
	tick.Since = time.Time{}
	if input, err = tickInput(j, tick); err != nil {
		return Answer{}, err
	}
	return c.send(ctx, j, input)
}

// forcedSince returns where the interval of a forced run is to begin: at the due time before
// its tick or, where the tick is the end of the gap that status shows, at the beginning
// of that. Zero: nobody here knows, and the function's own numbers decide.
func (c *Client) forcedSince(ctx context.Context, j manifest.Job, tick time.Time) (time.Time, error) {
	state, err := c.Look(ctx, j.Spec.Name)
	if err != nil {
		return time.Time{}, err
	}
	if gap := state.Gap; gap != nil && gap.To.Equal(tick) {
		return gap.From, nil
	}
	if j.Spec.Schedule == "" {
		return time.Time{}, nil
	}
	s, err := schedule.Parse(j.Spec.Schedule, j.Spec.TimeZone)
	if err != nil {
		return time.Time{}, err
	}
	return s.Before(tick), nil
}

// Text says what became of the run, and what may help. It names the tick with its date:
// who asked for 12:00 may have meant another day.
func (r Ran) Text(zone *time.Location) string {
	words, res := show.In(zone), r.Result
	if res == nil {
		res = &singleton.Result{Outcome: singleton.Outcome(r.Outcome), Tick: r.Tick, Error: r.Error}
		if r.Outcome == noOutcome {
			res.Outcome = singleton.Failed
		}
	}
	name := cmp.Or(r.Job, res.Job)
	if !res.Tick.IsZero() {
		name += " of " + words.Tick(res.Tick)
	}
	became, because := words.Outcome(*res)
	text := name + " " + became
	if because != "" {
		text += " because " + because
	}
	if res.Outcome == singleton.Completed {
		text += fmt.Sprintf(" after %s of work, token %d", show.Span(time.Duration(res.WorkedMS)*time.Millisecond), res.Token)
	}
	if res.Error != "" {
		text += ": " + res.Error
	}
	text += "."
	if r.Response != nil {
		text += " It returned " + show.Short(show.CleanJSON(r.Response), 300) + "." // --json has all of it
	}
	if res.Outcome == singleton.Paused {
		text += " Resume it first."
	}
	return text
}

// outcomeOf takes the message of a failed run apart: its outcome, and the cause without
// the job and tick, which the reader knows. What is no run's message has [noOutcome].
func outcomeOf(message string) (outcome, cause string) {
	if rest, is := strings.CutPrefix(message, "singleton: job "); is {
		job, _ := strconv.QuotedPrefix(rest) // "": what follows is no outcome either
		_, rest, _ = strings.Cut(rest[len(job):], ": ")
		if outcome, cause, is = strings.Cut(rest, ": "); is && singleton.Outcome(outcome).Err() {
			return outcome, cause
		}
	}
	return noOutcome, message
}
