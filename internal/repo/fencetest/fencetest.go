// Package fencetest has the checks shared by the tests of lockkit/fence and its SQL tests,
// which are in the integration module.
package fencetest

import (
	"errors"
	"fmt"
	"math"
	"net/http"
	"strconv"
	"sync"
	"testing"

	"pgregory.net/rapid"

	"github.com/solotick/solotick/lockkit/fence"
)

// Tokens that a float64 cannot distinguish from their neighbors.
const (
	Exact    = int64(9007199254740993)
	Greatest = int64(math.MaxInt64)
)

// Ledger records the writes to one resource in order and detects fencing violations.
type Ledger struct {
	mu         sync.Mutex
	open       int
	Applied    []int64
	rejected   []int64
	Violations []string
}

// Begin records the start of a write. No other write may begin until [Ledger.Apply] is called.
func (l *Ledger) Begin() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.open++
	if l.open > 1 {
		l.Violations = append(l.Violations, fmt.Sprintf("%d concurrent effects", l.open))
	}
}

// Apply records that the write started with [Ledger.Begin] was applied with the given token.
func (l *Ledger) Apply(token int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.open--
	l.Applied = append(l.Applied, token)
}

// Reject records a rejected write.
func (l *Ledger) Reject(token int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.rejected = append(l.rejected, token)
}

// Errorf records a violation.
func (l *Ledger) Errorf(format string, args ...any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.Violations = append(l.Violations, fmt.Sprintf(format, args...))
}

// Check compares the recorded writes with the tokens that were sent. The final argument is the
// resource's last stored token.
func (l *Ledger) Check(sent []int64, final int64) []string {
	violations := l.Violations
	highest := int64(0)
	for _, token := range l.Applied {
		if token < highest {
			violations = append(violations, fmt.Sprintf("a write with token %d was applied after token %d: %v", token, highest, l.Applied))
		}
		highest = max(highest, token)
	}
	top := int64(0)
	for _, token := range sent {
		top = max(top, token)
	}
	if final != top {
		violations = append(violations, fmt.Sprintf("final token is %d, want %d", final, top))
	}
	for _, token := range l.rejected {
		if token == top {
			violations = append(violations, fmt.Sprintf("a write with the highest token %d was rejected", token))
		}
	}
	if n := len(l.Applied) + len(l.rejected); n != len(sent) {
		violations = append(violations, fmt.Sprintf("%d of %d writes got a response", n, len(sent)))
	}
	return violations
}

// Tokens generates small and very large fencing tokens that differ by 1. Code that converts tokens
// to float64 cannot distinguish the large values.
func Tokens() *rapid.Generator[int64] {
	return rapid.SampledFrom([]int64{1, 2, 3, Exact - 1, Exact, Exact + 1, Greatest - 1, Greatest})
}

// CheckExact checks that each kind of guarded write distinguishes adjacent tokens of any size.
func CheckExact(t *testing.T, kinds map[string]func(id string, token int64) error) {
	t.Helper()
	for kind, write := range kinds {
		for _, token := range []int64{2, 1<<31 + 1, Exact, Exact + 2, 1<<62 + 1, Greatest} {
			id := fmt.Sprint(kind, "-", token)
			if err := write(id, token); err != nil {
				t.Errorf("%s: token %d: %v", kind, token, err)
			}
			err := write(id, token-1)
			if stale, ok := errors.AsType[*fence.StaleError](err); !ok || *stale != (fence.StaleError{Resource: id, Token: token - 1, Highest: token}) {
				t.Errorf("%s: token %d after %d: %v", kind, token-1, token, err)
			}
			if err := write(id, token); err != nil {
				t.Errorf("%s: token %d again: %v", kind, token, err)
			}
		}
	}
}

// TokenOf returns the fencing token of a request. It panics if the header is invalid.
func TokenOf(r *http.Request) int64 {
	token, err := strconv.ParseInt(r.Header.Get(fence.Header), 10, 64)
	if err != nil {
		panic(err)
	}
	return token
}
