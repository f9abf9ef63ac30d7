package history

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// heldLease is a lease reconstructed from its process's log.
type heldLease struct {
	process  string
	token    int64
	acquired Record
	begun    time.Duration // earliest possible start of the lease, excluding time spent waiting
	renewed  time.Duration // send time of the last successful renewal, or begun if there was none
	// The first and last times the lease was reported as held. They are valid only if ok is
	// true.
	first, last time.Duration
	ok          bool
	lost        time.Duration // time of the loss signal, or 0
	releasing   time.Duration // start time of the release, or 0
	released    *Record       // nil until the release has an outcome
	writes      []write
}

// write is a fenced write. It has no end time if its process was interrupted.
type write struct {
	id       string
	from, to time.Duration
	outcome  Outcome
}

// leases returns a lock's leases, sorted by token. It ignores records with no matching
// Acquired record, which a process always logs first.
func (h History) leases(lock string) []*heldLease {
	type key struct {
		process string
		token   int64
	}
	all := map[key]*heldLease{}
	for _, r := range h.Records {
		if r.Lock != lock {
			continue
		}
		k := key{r.Process, r.Token}
		if r.Kind == Acquired {
			begun := max(r.From, r.LastPoll)
			all[k] = &heldLease{process: r.Process, token: r.Token, acquired: r, begun: begun, renewed: begun}
			continue
		}
		if one := all[k]; one != nil {
			one.add(r)
		}
	}
	return slices.SortedFunc(maps.Values(all), func(a, b *heldLease) int { return cmp.Compare(a.token, b.token) })
}

// hasRenewed reports whether the lease was renewed at least once. Only then is its exact expiry
// known, because the log has the send time of renewals but not of the request that took the lock.
func (l *heldLease) hasRenewed() bool { return l.renewed > l.begun }

func (l *heldLease) add(r Record) {
	switch r.Kind {
	case Holds:
		if !l.ok {
			l.first = r.From
			l.ok = true
		}
		l.last = r.From
	case Renewed:
		l.renewed = max(l.renewed, r.From)
	case Lost:
		l.lost = r.To
	case Releasing:
		l.releasing = r.From
	case Released:
		l.released = &r
	case Writing:
		l.writes = append(l.writes, write{id: r.ID, from: r.From, outcome: Unknown})
	case Wrote:
		if i := slices.IndexFunc(l.writes, func(w write) bool { return w.id == r.ID }); i >= 0 {
			l.writes[i].to = r.To
			l.writes[i].outcome = r.Outcome
		}
	case Acquired, Killed, Frozen, CutOff, BadNetwork:
	}
}

// locks returns the names of all locks.
func (h History) locks() []string {
	names := map[string]bool{}
	for _, r := range h.Records {
		if r.Lock != "" {
			names[r.Lock] = true
		}
	}
	for _, e := range h.Entries {
		names[e.Lock] = true
	}
	return slices.Sorted(maps.Keys(names))
}
