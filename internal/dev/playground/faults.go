package playground

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/solotick/solotick/internal/dev/endpoint"
)

// heldRequests are the requests to DynamoDB that are held back, by the fault for which they are.
type heldRequests struct {
	sync.Map // from a fault to its *endpoint.Hold
}

// fault is one of the two that a process may have at a time.
type fault struct{ environment, kind string }

const (
	frozen = "frozen"  // a write is on its way
	cutOff = "cut off" // no request arrives
)

// take removes the hold of a fault and returns it, nil if there is none.
func (h *heldRequests) take(f fault) *endpoint.Hold {
	found, _ := h.LoadAndDelete(f)
	hold, _ := found.(*endpoint.Hold)
	return hold
}

// add stores a hold, and releases one that is there already.
func (h *heldRequests) add(f fault, hold *endpoint.Hold) {
	h.release(f)
	h.Store(f, hold)
}

func (h *heldRequests) release(faults ...fault) {
	for _, f := range faults {
		if hold := h.take(f); hold != nil {
			hold.Release()
		}
	}
}

// freeze stops a process. If it is at work, it is stopped with a write on its way, where that
// does the most harm: the write arrives when the process is thawed, before it can look at a
// clock.
func (p *Playground) freeze(ctx context.Context, id string) error {
	env, err := p.environment(id)
	if err != nil {
		return err
	}
	caller := endpoint.CallerOf(env.LogStream)
	write := p.Endpoint.Hold(func(c endpoint.Call) bool { return c.Caller == caller && c.Operation == "TransactWriteItems" })
	// A job that does not write in transactions is not waited for.
	sent := p.Board.CommitsNow(id) && isWithin(ctx, write.Arrived, 1500*time.Millisecond)
	return p.freezeWith(id, write, sent)
}

// freezeWith stops a process whose next write is held back, or was sent already.
func (p *Playground) freezeWith(id string, write *endpoint.Hold, sent bool) error {
	if err := p.Lambda.Freeze(id); err != nil {
		write.Release()
		return err
	}
	p.held.add(fault{id, frozen}, write)
	if sent {
		p.Board.AddSent(id, "a write")
	}
	return nil
}

func (p *Playground) thaw(ctx context.Context, id string) error {
	if write := p.held.take(fault{id, frozen}); write != nil {
		write.Release()
		select {
		case <-write.Arrived:
			isWithin(ctx, write.Answered, endpoint.AnswerWithin)
		default: // it had sent none
		}
	}
	return p.Lambda.Thaw(id)
}

// disconnect holds back every request of a process to DynamoDB, until reconnect.
func (p *Playground) disconnect(id string) error {
	env, err := p.environment(id)
	if err != nil {
		return err
	}
	caller := endpoint.CallerOf(env.LogStream)
	p.held.add(fault{id, cutOff}, p.Endpoint.Hold(func(c endpoint.Call) bool { return c.Caller == caller }))
	p.Board.SetCutOff(id, true)
	return nil
}

func (p *Playground) reconnect(id string) error {
	hold := p.held.take(fault{id, cutOff})
	if hold == nil {
		return fmt.Errorf("process %s is not cut off", id)
	}
	p.Board.SetCutOff(id, false)
	hold.Release()
	return nil
}

// isWithin waits for an event, and reports false after the timeout.
func isWithin(ctx context.Context, event <-chan struct{}, timeout time.Duration) bool {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	select {
	case <-event:
		return true
	case <-ctx.Done():
		return false
	}
}
