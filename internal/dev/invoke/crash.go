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

// Crashes finds out whether a job can be trusted to be run again after a crash. It runs the
// function on new tables for each of its writes, kills the process when the write is done and
// before the function knows, and has the next run take over. That has to leave what a run leaves
// that nothing disturbs. ok reports whether it always did.
func Crashes(ctx context.Context, o Options) (ok bool, err error) {
	o.Log = playground.Shared(o.Log)
	input, err := o.input()
	if err != nil {
		return false, err
	}
	var undisturbed [2]world
	for i := range undisturbed {
		if undisturbed[i], err = o.crashAfter(ctx, 0, input); err != nil {
			return false, err
		}
		if last := undisturbed[i].last; !completed(last) {
			return false, errors.Join(errors.New("the run does not complete, also where nothing disturbs it"), o.answer(last))
		}
	}
	writes := undisturbed[0].writes
	if len(writes) == 0 {
		return false, errors.New("the run writes to no table, so no crash in it can be seen there")
	}
	want, differing := undisturbed[0].tables, changing(undisturbed[0].tables, undisturbed[1].tables)
	for _, of := range differing {
		fmt.Fprintf(o.Answer, "%s is not compared: each run writes another one\n", of)
	}
	ok = true
	for n := 1; n <= len(writes); n++ {
		got, err := o.crashAfter(ctx, n, input)
		if err != nil {
			return false, err
		}
		became := "the next run left what it should"
		if !completed(got.last) {
			ok, became = false, "the next run did not complete: "+show.CleanJSON(bytes.TrimSpace(got.last.Payload))
		} else if wrong := difference(want, got.tables, differing); wrong != "" {
			ok, became = false, "the next run left something else than without the crash: "+show.Clean(wrong)
		}
		fmt.Fprintf(o.Answer, "killed after write %d of %d, %s: %s\n", n, len(writes), writes[n-1], became)
	}
	return ok, nil
}

// world is what became of a tick, on tables of its own.
type world struct {
	writes []string // what the first run wrote, in order
	last   lambda.Result
	tables contents
}

// crashAfter has a tick run until it is done, and kills the first run's process after so many
// writes to the user's tables; 0: never.
func (o Options) crashAfter(ctx context.Context, kill int, input []byte) (w world, err error) {
	var mu sync.Mutex
	var opened *playground.Playground
	killed := false
	o.OnRequest = func(c endpoint.Call) {
		mu.Lock()
		defer mu.Unlock()
		if killed || opened == nil || c.Refused != "" || len(c.Writes) == 0 {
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
	_, err = o.play(ctx, func(ctx context.Context, p *playground.Playground) (bool, error) {
		mu.Lock()
		opened = p
		mu.Unlock()
		spec := o.Functions[0].Spec
		// A run may leave a dead one alone for as long as it may live.
		for deadline := time.Now().Add(spec.Timeout + 3*spec.Lease); ; {
			if w.last, err = p.Invoke(ctx, spec.Name, input); err != nil {
				return false, err
			}
			mu.Lock()
			again := kill > 0 && !completed(w.last) && time.Now().Before(deadline) && (w.last.FunctionError == "" || w.last.FunctionError == lambda.ErrorExit)
			mu.Unlock()
			if !again {
				break
			}
		}
		w.tables, err = contentsOf(ctx, p.Client, o.Tables)
		return true, err
	})
	return w, err
}

// completed reports whether a tick is done after an invocation. A function that is no job says
// nothing of ticks.
func completed(r lambda.Result) bool {
	var said struct{ Outcome singleton.Outcome }
	_ = json.Unmarshal(r.Payload, &said) // else it has no outcome
	return r.FunctionError == "" && slices.Contains([]singleton.Outcome{"", singleton.Completed, singleton.Duplicate}, said.Outcome)
}
