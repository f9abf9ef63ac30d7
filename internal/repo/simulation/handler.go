package simulation

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/aws/aws-lambda-go/lambdacontext"

	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/repo/runtest"
	"github.com/solotick/solotick/lockkit/singleton"
)

// ErrDown is the default error of a handler with [Function.Fails].
var ErrDown = errors.New("the database is down")

// Due is a time at which a function's trigger was due.
type Due struct {
	At  time.Time
	Off bool // the trigger was disabled, deleted or outside its dates
}

// String returns the time.
func (d Due) String() string { return d.At.Format(time.RFC3339) }

// effect is a unit of a handler's work.
type effect struct {
	due  int64 // Unix time
	item int
}

func (e effect) key() string { return fmt.Sprintf("%d/%03d", e.due, e.item) }

// call is one call of a function's handler.
type call struct {
	s         *Installation
	f         *Function
	behavior  Function // a copy of f from the start of the call
	tick      time.Time
	catchesUp bool // the handler processes the time in Run.Interval
}

// handle calls a function's handler. The run is nil if the function takes no lock.
func (s *Installation) handle(ctx context.Context, c call, run *singleton.Run) error {
	s.mu.Lock()
	c.behavior = *c.f
	c.f.calls++
	if c.f.FailingAttempts > 0 && c.f.countAttempt(ctx) <= c.f.FailingAttempts {
		c.behavior.Fails = true
	}
	s.running++
	s.peak = max(s.peak, s.running)
	s.mu.Unlock()
	defer func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.running--
	}()

	takes := c.behavior.Takes
	if takes == 0 {
		takes = 2 * s.latency
	}
	if takes > 0 && !wait.For(ctx, takes) {
		return context.Cause(ctx)
	}
	switch {
	case c.behavior.Work != nil:
		return c.behavior.Work(ctx, run)
	case run != nil && run.Final:
		return nil
	case run != nil && c.behavior.Items > 0:
		return c.loop(ctx, run)
	case c.behavior.Fails:
		return c.failure()
	}
	due := c.due()
	for item := range max(c.behavior.Items, 1) {
		c.apply(effect{due: due.Unix(), item: item}, rand.Text())
	}
	return nil
}

func (c call) failure() error { return cmp.Or(c.behavior.Err, ErrDown) }

// countAttempt returns the number of handler calls for the context's request, including this one.
func (f *Function) countAttempt(ctx context.Context) int {
	invocation, _ := lambdacontext.FromContext(ctx)
	if f.attempts == nil {
		f.attempts = map[string]int{}
	}
	f.attempts[invocation.AwsRequestID]++
	return f.attempts[invocation.AwsRequestID]
}

// due returns the latest due time that is not after the event's time, or after now if it has none.
func (c call) due() time.Time {
	at := c.tick
	if at.IsZero() {
		at = time.Now()
	}
	for _, d := range slices.Backward(c.s.Dues(c.f)) {
		if !d.At.After(at) {
			return d.At
		}
	}
	return at.Truncate(time.Minute)
}

func (c call) loop(ctx context.Context, run *singleton.Run) error {
	since := runtest.Since(run)
	if !c.catchesUp {
		since = c.due().Add(-time.Second)
	}
	c.behavior.IgnoresError = c.behavior.IgnoresError && run.Cursor == ""
	err := singleton.Items(ctx, run, singleton.Loop[effect]{
		Key: effect.key, Handle: c.handleItem, MaxSkips: 1000, Shared: true,
		List: func(_ context.Context, after string) ([]effect, bool, error) {
			all := c.itemsBetween(since, run.Tick)
			return slices.DeleteFunc(all, func(e effect) bool { return e.key() <= after }), false, nil
		},
	})
	if c.behavior.IgnoresError && errors.Is(err, c.failure()) {
		return nil
	}
	return err
}

func (c call) itemsBetween(since, tick time.Time) (items []effect) {
	for _, d := range c.s.Dues(c.f) {
		if !d.At.After(since) || d.At.After(tick) {
			continue
		}
		for item := range c.behavior.Items {
			items = append(items, effect{due: d.At.Unix(), item: item})
		}
	}
	return items
}

func (c call) handleItem(ctx context.Context, e effect, idempotencyKey string) error {
	b := c.behavior
	if b.ItemTakes > 0 && !wait.For(ctx, b.ItemTakes) {
		return context.Cause(ctx)
	}
	if e.item == b.FailAt && (b.Fails || b.IgnoresError) {
		return c.failure()
	}
	if b.BadItem != nil && b.BadItem(e.item) {
		return singleton.Skip(errors.New("bad address"))
	}
	c.apply(e, idempotencyKey)
	return nil
}

// apply calls an API that ignores a repeated idempotency key.
func (c call) apply(e effect, idempotencyKey string) {
	c.s.mu.Lock()
	defer c.s.mu.Unlock()
	if c.f.effects == nil {
		c.f.effects = map[effect]map[string]bool{}
	}
	if c.f.effects[e] == nil {
		c.f.effects[e] = map[string]bool{}
	}
	c.f.effects[e][idempotencyKey] = true
}

// Dues returns a function's due times so far, oldest first. [Installation.Fire] does not add to them.
// The caller must not modify the result.
func (s *Installation) Dues(f *Function) []Due {
	source := s.source(f)
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clip(source.dues)
}

// AddDue adds a due time that the test fires itself, so that the tick has work. It must be the newest.
func (s *Installation) AddDue(f *Function, at time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f.dues = append(f.dues, Due{At: at})
}

// Effects returns how often the least and the most frequent effect of a due time has happened. Both are 1
// if the work was done exactly once.
func (s *Installation) Effects(f *Function, due time.Time) (least, most int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	counts := make([]int, max(f.Items, 1))
	for item := range counts {
		counts[item] = len(f.effects[effect{due: due.Unix(), item: item}])
	}
	return slices.Min(counts), slices.Max(counts)
}

// Audit returns the due times before a time that lack an effect, and all due times with a repeated effect.
func (s *Installation) Audit(f *Function, before time.Time) (missing, repeated []Due) {
	for _, d := range s.Dues(f) {
		least, most := s.Effects(f, d.At)
		if least == 0 && d.At.Before(before) {
			missing = append(missing, d)
		}
		if most > 1 {
			repeated = append(repeated, d)
		}
	}
	return missing, repeated
}

// Calls returns the number of handler calls of each function that has any.
func (s *Installation) Calls() map[string]int {
	s.mu.Lock()
	defer s.mu.Unlock()
	calls := map[string]int{}
	for name, f := range s.functions {
		if f.calls > 0 {
			calls[name] = f.calls
		}
	}
	return calls
}

// PeakConcurrency returns the highest number of handlers that ran at the same time.
func (s *Installation) PeakConcurrency() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.peak
}

// ResetCalls resets [Installation.Calls] and [Installation.PeakConcurrency].
func (s *Installation) ResetCalls() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.peak = 0
	for _, f := range s.functions {
		f.calls = 0
	}
}
