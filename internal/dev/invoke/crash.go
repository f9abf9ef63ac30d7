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
	errNoWrites       = errors.New("the job neither writes to a DynamoDB table nor saves a checkpoint, so --crash has nothing to test")
	errInputConsumed  = errors.New("the job had less work in later runs, so --crash could not test it: use input that a run does not consume")
)

// checkpointTrials limits the trials of a job without writes, because each trial repeats the job's API
// calls. A loop over items saves its second checkpoint after its first item.
const checkpointTrials = 2

// Crashes reports whether a job recovers correctly from a crash after each of its writes. Each
// trial starts with new tables, kills the process before it receives the write's response, and
// lets the next run take over. The tables must then match the result of a run without a crash.
//
// A job that writes to no table is killed after its first checkpoints instead. The effects of such a
// job are all outside the emulator, so Crashes first calls confirm, and stops if it returns an error.
func Crashes(ctx context.Context, o Options, confirm func(question string) error) (ok bool, err error) {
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
		baseline[i], err = o.crashAfter(ctx, crashPoint{}, input)
		if err != nil {
			return false, err
		}
		if last := baseline[i].last; !o.completed(last) {
			spec := o.Functions[0].Spec
			return false, errors.Join(fmt.Errorf("%w (Retries is %d, FinishWithin is %s)", errBaselineFailed, spec.Retries, spec.FinishWithin), o.printResponse(last))
		}
	}

	points := baseline[0].crashPoints()
	if len(points) == 0 {
		return false, errNoWrites
	}
	if len(baseline[0].writes) == 0 {
		question := fmt.Sprintf("This job has run twice, and writes to no DynamoDB table. To kill it after its checkpoints, --crash runs it %s, which repeats its API calls and other effects",
			moreTimes(len(points)))
		if err := confirm(question); err != nil {
			return false, err
		}
	}

	want := baseline[0].tables
	differing := varyingAttributes(baseline[0].tables, baseline[1].tables)
	for _, attr := range differing {
		fmt.Fprintf(o.Response, "attribute %s is not compared, because its value differs between identical runs\n", attr)
	}

	ok = true
	var untested error
	for _, point := range points {
		got, err := o.crashAfter(ctx, point, input)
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
		} else if got.checkpoints < point.checkpoint {
			untested = errInputConsumed
			verdict = "not tested, because the run ended earlier"
		}
		fmt.Fprintf(o.Response, "killed after %s: %s\n", point.name, verdict)
	}

	if !ok {
		return false, nil
	}
	return untested == nil, untested
}

func moreTimes(n int) string {
	if n == 1 {
		return "once more"
	}
	return fmt.Sprintf("%d more times", n)
}

// crashPoint is the write or the checkpoint after which a trial kills the process. Both count from 1.
// The zero value kills nothing.
type crashPoint struct {
	write, checkpoint int
	name              string
}

// trial is the result of running one tick on new tables.
type trial struct {
	writes      []string // writes to the user's tables before the crash, in order
	checkpoints int      // transactions without such writes before the crash
	last        lambda.Result
	tables      contents
}

// crashPoints returns the points to test, given a trial without a crash.
func (w *trial) crashPoints() (points []crashPoint) {
	for i, write := range w.writes {
		points = append(points, crashPoint{write: i + 1, name: fmt.Sprintf("write %d of %d, %s", i+1, len(w.writes), write)})
	}
	if len(points) > 0 {
		return points
	}
	for n := 1; n <= min(w.checkpoints, checkpointTrials); n++ {
		points = append(points, crashPoint{checkpoint: n, name: fmt.Sprintf("checkpoint %d", n)})
	}
	return points
}

// record adds a job's successful request to the trial, and reports whether it is the crash point.
func (w *trial) record(c endpoint.Call, point crashPoint) bool {
	switch {
	case len(c.Writes) > 0:
		w.writes = append(w.writes, c.Operation+" in "+c.Writes[0].Table)
		return len(w.writes) == point.write
	case c.Operation == "TransactWriteItems" && c.Lock != "":
		w.checkpoints++
		return w.checkpoints == point.checkpoint
	default:
		return false
	}
}

// crashAfter runs a tick and kills the process at a crash point.
func (o Options) crashAfter(ctx context.Context, point crashPoint, input []byte) (w trial, err error) {
	var mu sync.Mutex
	var opened *playground.Playground
	killed := false
	o.OnRequest = func(c endpoint.Call) {
		mu.Lock()
		defer mu.Unlock()
		if killed || opened == nil || c.ErrorCode != "" {
			return
		}
		if sender := opened.Sender(c); sender != "" && w.record(c, point) {
			killed = opened.Lambda.Kill(sender) == nil
		}
	}
	_, err = o.withPlayground(ctx, func(ctx context.Context, p *playground.Playground) (bool, error) {
		mu.Lock()
		opened = p
		mu.Unlock()
		w.last, err = o.finishTick(ctx, p, input, point != crashPoint{})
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
