package clock

import (
	"context"
	"sync"
	"time"
)

func (c *pausable) WithDeadlineCause(parent context.Context, d time.Time, cause error) (context.Context, context.CancelFunc) {
	inner, stop := context.WithCancelCause(parent)
	l := &pausableContext{Context: inner, stop: stop, clock: c, deadline: d, paused: c.Now().Paused, done: make(chan struct{})}
	timer := c.AfterFunc(time.Until(d), func() { l.end(context.DeadlineExceeded, cause) })
	context.AfterFunc(inner, func() {
		timer.Stop()
		l.end(inner.Err(), context.Cause(inner))
	})
	return l, func() { l.end(context.Canceled, nil) }
}

func (c *pausable) Adopt(ctx context.Context) (context.Context, context.CancelFunc) {
	deadline, ok := ctx.Deadline()
	if !ok {
		return ctx, func() {}
	}
	return c.WithDeadlineCause(context.WithoutCancel(ctx), deadline, nil)
}

// pausableContext is a context whose deadline moves while the clock is paused.
type pausableContext struct {
	context.Context // canceled with this context; holds the cause
	stop            context.CancelCauseFunc
	clock           *pausable
	deadline        time.Time
	paused          time.Duration // total paused time when the deadline was set

	once sync.Once
	done chan struct{} // closed when err is set
	err  error
}

func (l *pausableContext) end(err, cause error) {
	l.once.Do(func() {
		if cause == nil {
			cause = err
		}
		l.err = err
		l.stop(cause)
		close(l.done)
	})
}

// Deadline returns the original deadline, extended by all debugger pauses since it was set.
func (l *pausableContext) Deadline() (time.Time, bool) {
	d := l.deadline.Add(l.clock.Now().Paused - l.paused)
	if parent, ok := l.Context.Deadline(); ok && parent.Before(d) {
		return parent, true
	}
	return d, true
}

// Done implements [context.Context]. It returns a separate channel, so that child contexts get
// this context's error instead of the embedded context's.
func (l *pausableContext) Done() <-chan struct{} { return l.done }

// Err implements [context.Context].
func (l *pausableContext) Err() error {
	select {
	case <-l.done:
		return l.err
	default:
		return nil
	}
}
