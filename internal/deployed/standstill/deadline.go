package standstill

import (
	"context"
	"sync"
	"time"
)

// WithDeadlineCause is [context.WithDeadlineCause] with a deadline that moves on while the
// job's time stands still.
func (c *Clock) WithDeadlineCause(parent context.Context, d time.Time, cause error) (context.Context, context.CancelFunc) {
	if c == nil {
		return context.WithDeadlineCause(parent, d, cause)
	}
	inner, stop := context.WithCancelCause(parent)
	l := &limited{Context: inner, stop: stop, clock: c, deadline: d, total: c.Total(), done: make(chan struct{})}
	timer := c.AfterFunc(time.Until(d), func() { l.end(context.DeadlineExceeded, cause) })
	context.AfterFunc(inner, func() {
		timer.Stop()
		l.end(inner.Err(), context.Cause(inner))
	})
	return l, func() { l.end(context.Canceled, nil) }
}

// Unbound returns a context that keeps to the deadline of a caller who knows nothing of
// standstills, and so ends it too early.
func (c *Clock) Unbound(ctx context.Context) (context.Context, context.CancelFunc) {
	deadline, is := ctx.Deadline()
	if c == nil || !is {
		return ctx, func() {}
	}
	return c.WithDeadlineCause(context.WithoutCancel(ctx), deadline, nil)
}

// limited is a context with a deadline that moves.
type limited struct {
	context.Context // ends with this one, and has the cause
	stop            context.CancelCauseFunc
	clock           *Clock
	deadline        time.Time
	total           time.Duration // of the standstills when the deadline was set

	once sync.Once
	done chan struct{} // closed when err is set
	err  error
}

func (l *limited) end(err, cause error) {
	l.once.Do(func() {
		if cause == nil {
			cause = err
		}
		l.err = err
		l.stop(cause)
		close(l.done)
	})
}

// Deadline returns the deadline as it is now.
func (l *limited) Deadline() (time.Time, bool) {
	d := l.deadline.Add(l.clock.Total() - l.total)
	if of, is := l.Context.Deadline(); is && of.Before(d) {
		return of, true
	}
	return d, true
}

// Done implements [context.Context]. It is not the inner context's, so that those made of
// this one end with its error.
func (l *limited) Done() <-chan struct{} { return l.done }

// Err implements [context.Context].
func (l *limited) Err() error {
	select {
	case <-l.done:
		return l.err
	default:
		return nil
	}
}
