//go:build verify

package verify

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/base/awserr"
	"github.com/solotick/solotick/lockkit"
)

// meter is a holder's DynamoDB client. It measures each write.
type meter struct {
	lockkit.Client
	updates, transactions samples
	dropUpdates           atomic.Bool
}

func (m *meter) UpdateItem(ctx context.Context, in *dynamodb.UpdateItemInput, options ...func(*dynamodb.Options)) (*dynamodb.UpdateItemOutput, error) {
	if m.dropUpdates.Load() {
		return nil, errors.New("simulated network failure")
	}

	began := time.Now()
	out, err := m.Client.UpdateItem(ctx, in, options...)
	m.updates.add(time.Since(began), err)
	return out, err
}

func (m *meter) TransactWriteItems(ctx context.Context, in *dynamodb.TransactWriteItemsInput, options ...func(*dynamodb.Options)) (*dynamodb.TransactWriteItemsOutput, error) {
	began := time.Now()
	out, err := m.Client.TransactWriteItems(ctx, in, options...)
	m.transactions.add(time.Since(began), err)
	return out, err
}

// samples holds the results of one kind of request.
type samples struct {
	mu                  sync.Mutex
	latencies           []time.Duration // of the successful requests
	conflicts, failures int
}

func (s *samples) add(latency time.Duration, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	switch {
	case err == nil:
		s.latencies = append(s.latencies, latency)
	case awserr.HasCode(err, "TransactionConflictException"), lockkit.WhyCancelled(err, 0) == lockkit.CancelledByConflict:
		s.conflicts++
	default:
		s.failures++
	}
}

func (s *samples) reset() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.latencies = nil
	s.conflicts = 0
	s.failures = 0
}

func (s *samples) counts() (successes, failures int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.latencies), s.failures
}

func (s *samples) String() string {
	s.mu.Lock()
	defer s.mu.Unlock()

	n := len(s.latencies)
	counts := fmt.Sprintf("%d succeeded, %d conflicted, %d failed", n, s.conflicts, s.failures)
	if n == 0 {
		return counts
	}

	slices.Sort(s.latencies)
	return fmt.Sprintf("%s; %d/%d ms", counts, s.latencies[n/2].Milliseconds(), s.latencies[n*99/100].Milliseconds())
}
