// Package invoke runs a function once with an input that somebody chose, and shows
// what it logged and answered.
package invoke

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/dev/playground"
	"github.com/solotick/solotick/internal/toolkit/show"
)

// Options say what to run on this machine, and how.
type Options struct {
	playground.Options           // with one function
	Event              string    // see Input
	Log                io.Writer // gets what the function says, line by line
	Answer             io.Writer // gets its answer, or its error, as Lambda returns it
}

// Local runs a function's real program once behind the local Lambda, with the tables of
// its repository, which are gone afterwards. It reports whether the function answered
// without an error. An error says that it could not be run, or is the cause of ctx.
func Local(ctx context.Context, o Options) (ok bool, err error) {
	input, err := o.input()
	if err != nil {
		return false, err
	}
	return o.play(ctx, func(ctx context.Context, p *playground.Playground) (bool, error) {
		result, err := p.Invoke(ctx, o.Functions[0].Spec.Name, input)
		if err != nil {
			return false, err
		}
		return result.FunctionError == "", o.answer(result)
	})
}

// input is the event as the function gets it.
func (o Options) input() ([]byte, error) {
	spec := o.Functions[0].Spec
	due, err := LastDue(spec, time.Now())
	if err != nil {
		return nil, err
	}
	input, err := Input(o.Event, due, spec.MaxAge)
	if err == nil && o.Event == "" {
		input, err = o.Functions[0].Input(input)
	}
	return input, err
}

// Dates is [Local] for what the job's schedule has on some days, one run after another. It
// stops at the first that does not complete, and says so.
func Dates(ctx context.Context, o Options, d playground.Dates) (ok bool, err error) {
	o.Log = playground.Shared(o.Log)
	return o.play(ctx, func(ctx context.Context, p *playground.Playground) (bool, error) {
		var unread error
		err := p.PlayDates(ctx, o.Functions[0].Spec.Name, d, playground.Progress{
			Begins: func(text string) { _, _ = fmt.Fprintln(o.Log, text) },
			Ended:  func(result lambda.Result) { unread = errors.Join(unread, o.answer(result)) },
		})
		if stopped, is := errors.AsType[*playground.StoppedError](err); is && ctx.Err() == nil {
			_, _ = fmt.Fprintln(o.Log, stopped)
			return false, unread
		}
		return err == nil, errors.Join(err, unread)
	})
}

// play opens a playground for as long as something is done in it.
func (o Options) play(ctx context.Context, do func(context.Context, *playground.Playground) (ok bool, err error)) (ok bool, err error) {
	for _, note := range slices.Concat(o.Notes, o.Problems) {
		fmt.Fprintln(o.Log, note)
	}
	if o.Profile != nil {
		fmt.Fprintln(o.Log, o.Profile)
	}
	if o.DotEnvNote != "" {
		fmt.Fprintln(o.Log, o.DotEnvNote)
	}
	o.OnLambdaEvent = func(e lambda.Event) {
		var said string
		switch e.Kind {
		case lambda.EventLog:
			said = show.Clean(e.Line)
		case lambda.EventAwaits:
			said = fmt.Sprintf("The work begins when a debugger is attached and lets it run: dlv attach %d, or attach your editor to process %d.", e.PID, e.PID)
		default:
			return
		}
		_, _ = fmt.Fprintln(o.Log, said) // a log that cannot be written does not spoil the answer
	}
	o.Listen = "127.0.0.1:0"
	p, over, err := playground.Open(ctx, o.Options)
	if err != nil {
		return false, err
	}
	ok, err = do(over, p)
	if closing := p.Close(context.WithoutCancel(ctx)); err == nil {
		err = closing
	}
	if over.Err() != nil && !errors.Is(context.Cause(over), context.Canceled) {
		return false, context.Cause(over)
	}
	return ok && err == nil, err
}

func (o Options) answer(result lambda.Result) error {
	_, err := fmt.Fprintln(o.Answer, show.CleanJSON(bytes.TrimSpace(result.Payload)))
	return err
}
