package fence

import (
	"context"
	"fmt"
	"sync"
)

// Store records the highest token of each resource and runs guarded operations, called
// effects. [Handler] uses a Store to guard HTTP requests.
//
// An implementation must compare the token, raise the mark and run the effect atomically.
// Otherwise a writer could stall after the comparison and overwrite a newer holder's data.
// [MemoryStore] holds a lock on the resource during the effect. [SQLStore] runs the effect in
// the transaction that raises the mark.
type Store interface {
	// Do stores the token as the resource's mark (the highest token seen) and calls the effect
	// function once. If the mark is already higher, Do returns a [StaleError] without running the
	// effect. Effects on one resource never overlap. The mark is raised before the effect becomes
	// visible.
	//
	// If the effect fails, Do rolls back what it can and returns an error that matches the
	// effect's error. The mark stays raised. For example, after an effect reports "not found", a
	// stale holder can no longer create the resource. If the store itself fails, it is unknown
	// whether the effect was applied or the mark was raised.
	//
	// Canceling ctx stops the wait for an earlier effect. The effect's context derives from ctx.
	// If the effect panics, Do rolls back what it can and propagates the panic.
	Do(ctx context.Context, resource string, token int64, effect func(context.Context) error) error
}

// MemoryStore is an in-memory [Store] for tests and demos. The tokens that it records are not
// shared between processes, and it accepts stale writes after a restart. It never forgets a
// resource, so memory use grows with the number of resources.
//
// The zero value is ready to use. A MemoryStore is safe for concurrent use and must not be
// copied after first use.
type MemoryStore struct {
	mu    sync.Mutex
	marks map[string]*memoryMark
}

type memoryMark struct {
	running chan struct{} // holds one value while an effect runs
	highest int64         // guarded by the store's mu
}

// Do implements [Store]. Concurrent calls for one resource run one at a time, in unspecified
// order. A stale token is rejected without waiting.
func (s *MemoryStore) Do(ctx context.Context, resource string, token int64, effect func(context.Context) error) error {
	if err := checkToken(resource, token); err != nil {
		return err
	}
	m := s.mark(resource)
	if err := s.compare(m, resource, token, false); err != nil {
		return err
	}
	select {
	case m.running <- struct{}{}:
		defer func() { <-m.running }()
	case <-ctx.Done():
	}
	if ctx.Err() != nil { // select may pick either case if both are ready
		return fmt.Errorf("fence: wait for the previous write to %q: %w", resource, context.Cause(ctx))
	}
	// Compare again, because a writer with a higher token may have run while this call waited.
	if err := s.compare(m, resource, token, true); err != nil {
		return err
	}
	return effect(ctx)
}

// Highest returns the highest token that the resource has seen, 0 if none.
func (s *MemoryStore) Highest(resource string) int64 {
	m := s.mark(resource)
	s.mu.Lock()
	defer s.mu.Unlock()
	return m.highest
}

func (s *MemoryStore) mark(resource string) *memoryMark {
	s.mu.Lock()
	defer s.mu.Unlock()
	m := s.marks[resource]
	if m == nil {
		if s.marks == nil {
			s.marks = map[string]*memoryMark{}
		}
		m = &memoryMark{running: make(chan struct{}, 1)}
		s.marks[resource] = m
	}
	return m
}

func (s *MemoryStore) compare(m *memoryMark, resource string, token int64, raise bool) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if token < m.highest {
		return &StaleError{Resource: resource, Token: token, Highest: m.highest}
	}
	if raise {
		m.highest = token
	}
	return nil
}
