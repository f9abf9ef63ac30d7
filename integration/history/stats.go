package history

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Stats summarizes a history.
type Stats struct {
	Kills, Freezes, Cuts int
	NetworkFaults        int // periods of network faults
	Leases               int // leases acquired
	Takeovers            int // leases acquired without a known release by the previous holder
	Writes               int // acknowledged writes
	Stale                int // writes rejected as stale
	Unknown              int // writes with an unknown outcome
	Lost                 int // acknowledged writes missing from the table
	Duplicated           int // writes stored more than once
	// Takeover is the longest time from a dead holder's last acknowledged renewal to the next
	// acquire. It counts only contenders that were already waiting and had no injected fault.
	// The value is too high if a later renewal succeeded but its response was lost.
	Takeover time.Duration
	// Warning is the shortest notice that any holder had: the time from learning that it had lost
	// its lease to the lease's expiry. It excludes frozen processes, and is valid only if Warned is
	// positive.
	Warning time.Duration
	Warned  int // number of lost leases from which Warning was calculated
	Lease   time.Duration
}

// Stats computes the history's summary.
func (h History) Stats() Stats {
	f := Stats{Lease: h.Lease}
	for _, r := range h.Records {
		switch r.Kind {
		case Killed:
			f.Kills++
		case Frozen:
			f.Freezes++
		case CutOff:
			f.Cuts++
		case BadNetwork:
			f.NetworkFaults++
		default:
		}
	}

	applied := map[string]int{}
	for _, e := range h.Entries {
		applied[e.ID]++
		if applied[e.ID] == 2 {
			f.Duplicated++
		}
	}

	for _, lock := range h.locks() {
		var last *heldLease
		for _, l := range h.leases(lock) {
			f.Leases++
			l.countWrites(&f, applied)
			h.countWarning(&f, l)
			if last != nil && (last.released == nil || last.released.Outcome != Done) {
				h.countTakeover(&f, last, l)
			}
			last = l
		}
	}

	return f
}

// countWarning adds the notice that a holder had of losing its lease to f, if the notice is known.
func (h History) countWarning(f *Stats, l *heldLease) {
	if l.lost != 0 && l.hasRenewed() && !h.hadFault(l.process, l.renewed, l.lost, Frozen) {
		if left := l.renewed + h.Lease - l.lost; f.Warned == 0 || left < f.Warning {
			f.Warning = left
		}
		f.Warned++
	}
}

// countTakeover adds a takeover to f. The last lease was not released before the next was acquired.
func (h History) countTakeover(f *Stats, last, next *heldLease) {
	f.Takeovers++
	from := max(last.renewed, next.acquired.From)
	followsDirectly := next.token == last.token+1
	if followsDirectly && last.hasRenewed() && !h.hadFault(next.process, from, next.acquired.To, Frozen, CutOff, BadNetwork) {
		f.Takeover = max(f.Takeover, next.acquired.To-from)
	}
}

// countWrites adds the lease's writes to f.
func (l *heldLease) countWrites(f *Stats, applied map[string]int) {
	for _, w := range l.writes {
		switch w.outcome {
		case Done:
			f.Writes++
			if applied[w.id] == 0 {
				f.Lost++
			}
		case Stale:
			f.Stale++
		case Unknown:
			f.Unknown++
		case NotApplied:
		}
	}
}

// hadFault reports whether the process had a fault of one of these kinds during [from, to].
func (h History) hadFault(process string, from, to time.Duration, kinds ...Kind) bool {
	return slices.ContainsFunc(h.Records, func(r Record) bool {
		return r.Process == process && slices.Contains(kinds, r.Kind) && r.From <= to && r.To >= from
	})
}

// String formats the summary on several lines.
func (f Stats) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "survived: %d kills, %d freezes, %d cuts, %d network faults\n", f.Kills, f.Freezes, f.Cuts, f.NetworkFaults)
	fmt.Fprintf(&b, "leases held: %d, takeovers: %d, each at most %.2f lease durations after the last acknowledged renewal\n", f.Leases, f.Takeovers, float64(f.Takeover)/float64(f.Lease))
	fmt.Fprintf(&b, "writes: %d acknowledged, %d rejected as stale, %d without a response; lost: %d, duplicated: %d\n", f.Writes, f.Stale, f.Unknown, f.Lost, f.Duplicated)
	if f.Warned > 0 {
		fmt.Fprintf(&b, "leases lost: %d, each holder notified at least %.2f lease durations before expiry\n", f.Warned, float64(f.Warning)/float64(f.Lease))
	}
	return b.String()
}
