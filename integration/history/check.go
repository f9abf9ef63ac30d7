package history

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
)

// Violations describes each violated guarantee.
func (h History) Violations() []string {
	var violations []string
	for _, lock := range h.locks() {
		leases := h.leases(lock)
		entries := slices.DeleteFunc(slices.Clone(h.Entries), func(e Entry) bool { return e.Lock != lock })
		slices.SortFunc(entries, func(a, b Entry) int { return cmp.Compare(a.Number, b.Number) })
		for _, found := range [][]string{tokensIncrease(leases), overlaps(leases), entryOrder(entries), writesApplied(leases, entries), linearizable(leases, entries, h.Lease)} {
			for _, violation := range found {
				violations = append(violations, fmt.Sprintf("lock %q: %s", lock, violation))
			}
		}
	}
	return violations
}

// tokensIncrease checks that every acquire increased the token. The leases must be sorted by
// token.
func tokensIncrease(leases []*heldLease) (violations []string) {
	for i, next := range leases {
		if i == 0 {
			continue
		}
		switch last := leases[i-1]; {
		case next.token == last.token:
			violations = append(violations, fmt.Sprintf("token %d was given to %s and to %s", next.token, last.process, next.process))
		case next.acquired.To < last.acquired.From:
			violations = append(violations, fmt.Sprintf("%s got token %d before %s started acquiring token %d", next.process, next.token, last.process, last.token))
		}
	}
	return violations
}

// overlaps checks that no two leases were reported as held at the same time. This includes
// frozen processes, which must detect expiry as soon as they resume.
func overlaps(leases []*heldLease) (violations []string) {
	var latest *heldLease // of the leases visited so far, the one that ended last
	for _, l := range leases {
		if !l.ok {
			continue
		}
		if latest != nil && latest.last >= l.first {
			violations = append(violations, fmt.Sprintf("leases overlap: %s kept token %d for %s after %s got token %d", latest.process, latest.token, latest.last-l.first, l.process, l.token))
		}
		if latest == nil || l.last > latest.last {
			latest = l
		}
	}
	return violations
}

// entryOrder checks that a stale holder never wrote after its successor.
func entryOrder(entries []Entry) (violations []string) {
	for i, e := range entries {
		if e.Number != i+1 {
			return append(violations, fmt.Sprintf("entry %d is missing", i+1))
		}
		if i > 0 && e.Token < entries[i-1].Token {
			violations = append(violations, fmt.Sprintf("entry %d has token %d but follows token %d: a stale write was committed", e.Number, e.Token, entries[i-1].Token))
		}
	}
	return violations
}

// writesApplied checks that the table's entries match each write's reported outcome.
func writesApplied(leases []*heldLease, entries []Entry) (violations []string) {
	found := map[string][]Entry{}
	for _, e := range entries {
		found[e.ID] = append(found[e.ID], e)
	}
	for _, l := range leases {
		for _, w := range l.writes {
			left := found[w.id]
			delete(found, w.id)
			switch {
			case len(left) > 1:
				violations = append(violations, fmt.Sprintf("write %s was applied %d times", w.id, len(left)))
			case len(left) == 0 && w.outcome == Done:
				violations = append(violations, fmt.Sprintf("write %s was acknowledged but is missing", w.id))
			case len(left) == 1 && (w.outcome == Stale || w.outcome == NotApplied):
				violations = append(violations, fmt.Sprintf("write %s was rejected but is stored", w.id))
			case len(left) == 1 && left[0].Token != l.token:
				violations = append(violations, fmt.Sprintf("write %s used token %d but is stored with token %d", w.id, l.token, left[0].Token))
			}
		}
	}
	for _, e := range entries {
		if _, ok := found[e.ID]; ok {
			violations = append(violations, fmt.Sprintf("entry %d with token %d matches no logged write", e.Number, e.Token))
		}
	}
	return violations
}

// item is the model's state of the lock item.
type item struct {
	token    int64 // token of the newest known acquire
	released bool
	expired  bool // the lease expired, so any contender may take over
}

// operation is one operation on the lock by the lease with this token.
type operation struct {
	kind   string
	token  int64
	before int64 // for an acquire, the previous token
}

const (
	acquires = "acquires"
	releases = "releases"
	ends     = "is over"
	writes   = "writes"
	stale    = "is rejected as stale"
)

// model is the lock's sequential specification for the linearizability checker. It defines which
// operations are legal in each state of the lock item.
var model = porcupine.Model{
	Init: func() any { return item{released: true} },
	Step: func(state, input, _ any) (bool, any) {
		s, _ := state.(item)
		op, _ := input.(operation)
		current := s.token == op.token
		switch op.kind {
		case acquires:
			return s.token == op.before && (s.released || s.expired), item{token: op.token}
		case releases:
			return current && !s.released, item{token: s.token, released: true}
		case ends:
			return current, item{token: s.token, released: s.released, expired: true}
		case writes:
			return current && !s.released, s
		// A rejection is legal after expiry even if no takeover was logged, because the new holder
		// may have been killed before it could log its acquire.
		case stale:
			return !current || s.released || s.expired, s
		default:
			return false, s
		}
	},
	DescribeOperation: func(input, _ any) string {
		op, _ := input.(operation)
		return fmt.Sprintf("token %d %s", op.token, op.kind)
	},
}

// searchLimit is the timeout for the linearizability check, which searches for a legal order of the
// operations. For a correct history, the first order that it tries almost always passes.
const searchLimit = 30 * time.Second

// linearizable checks that the lock's operations have a valid sequential order. Each operation
// must take effect at one instant between its start and its end.
func linearizable(leases []*heldLease, entries []Entry, lease time.Duration) []string {
	result := porcupine.CheckOperationsTimeout(model, operations(leases, entries, lease), searchLimit)
	switch result {
	case porcupine.Ok:
		return nil
	case porcupine.Illegal:
		return []string{"the history is not linearizable"}
	default:
		return []string{fmt.Sprintf("the linearizability check timed out after %s", searchLimit)}
	}
}

func operations(leases []*heldLease, entries []Entry, lease time.Duration) (all []porcupine.Operation) {
	add := func(kind string, l *heldLease, before int64, from, to time.Duration) {
		all = append(all, porcupine.Operation{Input: operation{kind: kind, token: l.token, before: before}, Call: int64(from), Return: int64(max(from, to))})
	}

	applied := map[string]bool{}
	for _, e := range entries {
		applied[e.ID] = true
	}

	var before int64
	for i, l := range leases {
		add(acquires, l, before, l.begun, l.acquired.To)
		before = l.token

		end := time.Duration(math.MaxInt64) // for operations with no recorded end
		if i+1 < len(leases) {
			end = leases[i+1].acquired.To
		}
		switch expired := l.renewed + lease; {
		case l.released != nil && l.released.Outcome == Done:
			add(releases, l, 0, l.releasing, l.released.To)
		case l.releasing != 0: // the release may have been applied even without a response
			add(ends, l, 0, min(expired, l.releasing), end)
		default:
			add(ends, l, 0, expired, end)
		}

		for _, w := range l.writes {
			switch {
			case w.outcome == Done:
				add(writes, l, 0, w.from, w.to)
			case w.outcome == Stale:
				add(stale, l, 0, w.from, w.to)
			case w.outcome == Unknown && applied[w.id]:
				add(writes, l, 0, w.from, end)
			}
		}
	}

	return all
}
