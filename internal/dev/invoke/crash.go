package invoke

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/solotick/solotick/internal/dev/endpoint"
	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/dev/playground"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/lockkit/singleton"
)

var (
	errBaselineFailed = errors.New("the tick does not complete even without a crash")
	errNoWrites       = errors.New("the job does not write to any DynamoDB table, so --crash has nothing to test")
)

// Crashes reports whether a job recovers correctly from a crash after each of its writes. Each
// trial starts with new tables, kills the process before it receives the write's response, and
// lets the next run take over. The tables must then match the result of a run without a crash.
func Crashes(ctx context.Context, o Options) (ok bool, err error) {
	o.Log = playground.Shared(o.Log)
	input, err := o.input()
	if err != nil {
		return false, err
	}
	defer fmt.Fprintln(o.Log, "--crash compares only DynamoDB tables. Every trial repeated the job's other effects, such as email, files and SQL, without checking them.")
	o.printNotes()
	o.notesPrinted = true
	var baseline [2]trial
	for i := range baseline {
		baseline[i], err = o.crashAfter(ctx, 0, input)
		if err != nil {
			return false, err
		}
		if last := baseline[i].last; !o.completed(last) {
			spec := o.Functions[0].Spec
			return false, errors.Join(fmt.Errorf("%w (Retries is %d, FinishWithin is %s)", errBaselineFailed, spec.Retries, spec.FinishWithin), o.printResponse(last))
		}
	}
	writes := baseline[0].writes
	if len(writes) == 0 {
		return false, errNoWrites
	}
	want := baseline[0].tables
	differing := varyingAttributes(baseline[0].tables, baseline[1].tables)
	for _, attr := range differing {
		fmt.Fprintf(o.Response, "attribute %s is not compared, because its value differs between identical runs\n", attr)
	}
	ok = true
	for n := 1; n <= len(writes); n++ {
		got, err := o.crashAfter(ctx, n, input)
		if err != nil {
			return false, err
		}
		verdict := "recovered"
		if !o.completed(got.last) {
			ok = false
			verdict = "the next run did not complete: " + show.CleanJSON(bytes.TrimSpace(got.last.Payload))
		} else if diff := difference(want, got.tables, differing); diff != "" {
			ok = false
			verdict = "wrong data after recovery: " + show.Clean(diff)
		}
		fmt.Fprintf(o.Response, "killed after write %d of %d, %s: %s\n", n, len(writes), writes[n-1], verdict)
	}
	return ok, nil
}

// trial is the result of running one tick on new tables.
type trial struct {
	writes []string // writes before the crash, in order
	last   lambda.Result
	tables contents
}

// crashAfter runs a tick and kills the process after the given number of writes to the user's tables.
// If that number is 0, nothing is killed.
func (o Options) crashAfter(ctx context.Context, kill int, input []byte) (w trial, err error) {
	var mu sync.Mutex
	var opened *playground.Playground
	killed := false
	o.OnRequest = func(c endpoint.Call) {
		mu.Lock()
		defer mu.Unlock()
		if killed || opened == nil || c.ErrorCode != "" || len(c.Writes) == 0 {
			return
		}
		sender := opened.Sender(c)
		if sender == "" {
			return
		}
		w.writes = append(w.writes, c.Operation+" in "+c.Writes[0].Table)
		if len(w.writes) == kill {
			killed = opened.Lambda.Kill(sender) == nil
		}
	}
	_, err = o.withPlayground(ctx, func(ctx context.Context, p *playground.Playground) (bool, error) {
		mu.Lock()
		opened = p
		mu.Unlock()
		w.last, err = o.finishTick(ctx, p, input, kill > 0)
		if err != nil {
			return false, err
		}
		w.tables, err = contentsOf(ctx, p.Client, o.Tables)
		return true, err
	})
	return w, err
}

// finishTick invokes the function until the tick completes or cannot continue, and returns the
// last result. If a job without FinishWithin runs out of time, finishTick retries it at most
// Retries times, as Lambda would.
func (o Options) finishTick(ctx context.Context, p *playground.Playground, input []byte, crashes bool) (lambda.Result, error) {
	spec := o.Functions[0].Spec
	retries, follow := spec.Retries, playground.Follow{Serial: true, Waits: o.reportWait} // each trial must write in the same order
	follow.Ended = func(lambda.Result) { o.awaitAsync(ctx, p) }
	if crashes {
		follow.Crashes = 1
		retries++ // waiting for the killed run's lease can use up the next invocation
	}
	// Later runs may skip the tick until they can tell that the killed holder is dead, so keep
	// invoking the function for this long.
	takeoverLimit := spec.Timeout + 3*spec.Lease
	for deadline := time.Now().Add(takeoverLimit); ; {
		result, err := p.Finish(ctx, spec.Name, input, follow)
		switch {
		case err != nil || o.completed(result.Result):
			return result.Result, err
		case result.Run.Outcome == string(singleton.OutOfTime) && retries > 0:
			retries--
			deadline = time.Now().Add(takeoverLimit)
		case !crashes, time.Now().After(deadline), result.FunctionError != "" && result.FunctionError != lambda.ErrorExit:
			return result.Result, nil
		}
	}
}

// completed reports whether an invocation left its tick complete. A response without an
// outcome counts as complete.
func (o Options) completed(r lambda.Result) bool {
	if o.Functions[0].Adopted() != nil { // the wrapper returns the handler's response, which has no outcome
		return r.FunctionError == ""
	}
	return r.FunctionError == "" && slices.Contains([]singleton.Outcome{"", singleton.Completed, singleton.Duplicate}, outcomeOf(r))
}

// outcomeOf returns the outcome in a response, or "" if the response has none.
func outcomeOf(r lambda.Result) singleton.Outcome {
	var response struct{ Outcome singleton.Outcome }
	_ = json.Unmarshal(r.Payload, &response) // a response in another format leaves Outcome empty
	return response.Outcome
}
