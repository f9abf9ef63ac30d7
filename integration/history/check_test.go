package history

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// script builds a history. Times are in tenths of a lease.
type script struct{ h History }

const tenth = 100_000_000 // a tenth of a second, in nanoseconds

func (s *script) record(process string, r Record) {
	r.Process, r.Lock, r.From, r.To = process, "l", r.From*tenth, r.To*tenth
	s.h.Records = append(s.h.Records, r)
}

// holds records a lease that is reported as held during [from, to].
func (s *script) holds(process string, token int64, start, from, to time.Duration) {
	s.record(process, Record{Kind: Acquired, Token: token, From: start, To: from})
	s.record(process, Record{Kind: Renewed, Token: token, From: from, To: from})
	s.record(process, Record{Kind: Holds, Token: token, From: from})
	s.record(process, Record{Kind: Holds, Token: token, From: to})
}

// waits records an acquire whose last unsuccessful poll was at lastPoll. The lease is never
// renewed.
func (s *script) waits(process string, token int64, start, lastPoll, got time.Duration) {
	s.record(process, Record{Kind: Acquired, Token: token, From: start, LastPoll: lastPoll * tenth, To: got})
	s.record(process, Record{Kind: Holds, Token: token, From: got})
}

func (s *script) releases(process string, token int64, from, to time.Duration, outcome Outcome) {
	s.record(process, Record{Kind: Releasing, Token: token, From: from})
	s.record(process, Record{Kind: Released, Token: token, From: from, To: to, Outcome: outcome})
}

func (s *script) writes(process string, token int64, id string, from, to time.Duration, outcome Outcome) {
	s.record(process, Record{Kind: Writing, Token: token, ID: id, From: from})
	s.record(process, Record{Kind: Wrote, Token: token, ID: id, From: from, To: to, Outcome: outcome})
}

func (s *script) entry(token int64, id string) {
	s.h.Entries = append(s.h.Entries, Entry{Lock: "l", Number: len(s.h.Entries) + 1, Token: token, ID: id})
}

// validHistory returns a valid history with every kind of event. Process "a" writes, renews at time 5
// and freezes. Process "b" takes over at time 16 and is killed during a write. Process "c"
// then takes over, and the last write of "a" is rejected. Finally, "c" releases the lock and
// "d" acquires it.
func validHistory() *script {
	s := &script{h: History{Lease: 10 * tenth}}
	s.holds("a", 1, 0, 1, 13)
	s.writes("a", 1, "a1", 2, 3, Done)
	s.writes("a", 1, "a2", 3, 4, Unknown)
	s.record("a", Record{Kind: Renewed, Token: 1, From: 5, To: 6})
	s.record("a", Record{Kind: Lost, Token: 1, To: 14})
	s.holds("b", 2, 3, 16, 17)
	s.record("b", Record{Kind: Writing, Token: 2, ID: "b1", From: 18})
	s.writes("a", 1, "a3", 19, 20, Stale)
	s.holds("c", 3, 4, 27, 28)
	s.writes("c", 3, "c1", 28, 29, Done)
	s.releases("c", 3, 30, 31, Done)
	s.holds("d", 4, 5, 31, 33)
	s.writes("d", 4, "d1", 32, 33, NotApplied)
	s.entry(1, "a1")
	s.entry(2, "b1")
	s.entry(3, "c1")
	return s
}

func TestViolationsAcceptsValidHistory(t *testing.T) {
	if violations := validHistory().h.Violations(); len(violations) != 0 {
		t.Errorf("%q", violations)
	}
}

// Each kind of invalid history must be reported as the matching violation, not just as any
// violation.
func TestViolationsDetectsEachKind(t *testing.T) {
	const notLinearizable = "not linearizable"
	for name, c := range map[string]struct {
		inject func(*script)
		want   string
	}{
		"duplicate token": {func(s *script) { s.holds("e", 4, 40, 50, 51) }, "token 4 was given to"},
		"decreasing token": {func(s *script) {
			s.releases("d", 4, 34, 35, Done)
			s.holds("e", 6, 36, 37, 38)
			s.releases("e", 6, 38, 39, Done)
			s.holds("f", 5, 40, 41, 42)
		}, "before f started"},
		"two holders at one time": {func(s *script) {
			s.record("a", Record{Kind: Holds, Token: 1, From: 16})
		}, "a kept token 1"},
		"a takeover before the lease is over": {func(s *script) {
			s.record("d", Record{Kind: Renewed, Token: 4, From: 40, To: 41})
			s.holds("e", 5, 35, 49, 52)
		}, notLinearizable},
		"acquire while the lock is held": {func(s *script) { s.holds("e", 5, 34, 35, 36) }, notLinearizable},
		"takeover right after another takeover": {func(s *script) {
			s.releases("d", 4, 34, 35, Done)
			s.waits("e", 5, 10, 34, 40)
			s.waits("f", 6, 10, 34, 41)
		}, notLinearizable},
		"a stale write that commits": {func(s *script) {
			s.writes("a", 1, "a4", 29, 30, Done)
			s.entry(1, "a4")
		}, "a stale write was committed"},
		"a stale write that commits before its successor writes": {func(s *script) {
			s.writes("c", 3, "c2", 32, 33, Done)
			s.entry(3, "c2")
		}, notLinearizable},
		"current holder's write is rejected":   {func(s *script) { s.writes("d", 4, "d2", 33, 34, Stale) }, notLinearizable},
		"a write that is lost":                 {func(s *script) { s.writes("d", 4, "d2", 33, 34, Done) }, "d2 was acknowledged but is missing"},
		"rejected write is stored":             {func(s *script) { s.entry(4, "d1") }, "d1 was rejected but is stored"},
		"write is stored twice":                {func(s *script) { s.entry(3, "c1") }, "c1 was applied 2 times"},
		"write is stored with the wrong token": {func(s *script) { s.h.Entries[1].Token = 3 }, "b1 used token 2 but is stored with token 3"},
		"entry without a write":                {func(s *script) { s.entry(4, "x") }, "matches no logged write"},
		"missing entry":                        {func(s *script) { s.h.Entries = slices.Delete(s.h.Entries, 1, 2) }, "entry 2 is missing"},
	} {
		t.Run(name, func(t *testing.T) {
			s := validHistory()
			c.inject(s)
			if violations := s.h.Violations(); !strings.Contains(strings.Join(violations, "\n"), c.want) {
				t.Errorf("faults = %q, want one containing %q", violations, c.want)
			}
		})
	}
}

func TestViolationsAllowsUnknownOutcomes(t *testing.T) {
	for name, inject := range map[string]func(*script){
		"release without a response": func(s *script) { s.releases("d", 4, 34, 35, Unknown); s.holds("e", 5, 30, 36, 37) },
		"process dies during release": func(s *script) {
			s.record("d", Record{Kind: Releasing, Token: 4, From: 34})
			s.holds("e", 5, 30, 36, 37)
		},
		"interrupted write was applied":                   func(s *script) { s.writes("d", 4, "d2", 33, 34, Unknown); s.entry(4, "d2") },
		"holder is killed before logging its acquire":     func(s *script) { s.holds("e", 6, 35, 60, 61) },
		"write is rejected because of an unlogged holder": func(s *script) { s.writes("d", 4, "d2", 45, 46, Stale) },
		"takeover from a holder that died immediately": func(s *script) {
			s.releases("d", 4, 34, 35, Done)
			s.waits("e", 5, 10, 34, 40)
			s.waits("f", 6, 10, 49, 50)
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := validHistory()
			inject(s)
			if violations := s.h.Violations(); len(violations) != 0 {
				t.Errorf("%q", violations)
			}
		})
	}
}

func TestStats(t *testing.T) {
	s := validHistory()
	s.record("b", Record{Kind: Killed, From: 18, To: 18})
	s.record("a", Record{Kind: CutOff, From: 6, To: 18})
	want := Stats{
		Kills: 1, Cuts: 1, Leases: 4, Takeovers: 2, Writes: 2, Stale: 1, Unknown: 2,
		Takeover: 11 * tenth, Warning: tenth, Warned: 1, Lease: 10 * tenth,
	}
	if got := s.h.Stats(); got != want {
		t.Errorf("%+v\nwant %+v", got, want)
	}
	s.entry(3, "c1")
	s.writes("d", 4, "d2", 33, 34, Done)
	if got := s.h.Stats(); got.Lost != 1 || got.Duplicated != 1 {
		t.Errorf("lost %d and doubled %d, want 1 and 1", got.Lost, got.Duplicated)
	}
	s.record("a", Record{Kind: Frozen, From: 10, To: 12})
	s.record("b", Record{Kind: Frozen, From: 8, To: 9})
	s.record("c", Record{Kind: CutOff, From: 8, To: 20})
	s.releases("d", 4, 34, 35, Done)
	s.record("e", Record{Kind: Acquired, Token: 5, From: 10, To: 60})
	s.record("e", Record{Kind: Lost, Token: 5, To: 70})
	s.record("f", Record{Kind: Acquired, Token: 6, From: 10, To: 80}) // takes over from e, which never renewed
	if got := s.h.Stats(); got.Warned != 0 || got.Takeover != 0 || got.Freezes != 2 {
		t.Errorf("figures include a process under an injected fault: %+v", got)
	}
}
