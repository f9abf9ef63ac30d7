package health

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/seed"
	"github.com/solotick/solotick/internal/runner/control"
)

// A tickModel is one random case. It has the same ticks twice: packed, and in a plain slice that gives the expected results.
type tickModel struct {
	*testing.T
	rng    *rand.Rand
	start  time.Time
	packed packedTicks
	plain  tickList
}

func pick[T any](rng *rand.Rand, choices ...T) T { return choices[rng.IntN(len(choices))] }

// forRandomTicks checks a property of ticks around the clock changes of the zones in [tickModel.randomTicks]. It also
// checks that the property leaves the packed and the plain ticks equal.
func forRandomTicks(t *testing.T, property func(*tickModel)) {
	t.Helper()
	rng := seed.Rand(t)
	for range seed.Cases(t, 2000) {
		hour := pick(rng, "2027-03-28T00", "2027-10-31T00", "2027-04-04T02", "2027-09-05T03", "2027-04-03T13", "2027-10-02T14", "2027-09-25T13")
		start, _ := time.Parse("2006-01-02T15", hour)
		c := &tickModel{T: t, rng: rng, start: start}
		c.packed, c.plain = c.randomTicks()

		property(c)
		c.equal("the operand afterward", c.packed, c.plain)
	}
}

// randomTicks returns the ticks of up to four successive schedules. The plain list comes from Next alone.
func (c *tickModel) randomTicks() (packed packedTicks, plain tickList) {
	at := c.start
	for range c.rng.IntN(5) {
		expression := pick(c.rng, "rate(1 minute)", "rate(2 minutes)", "rate(5 minutes)", "cron(* * * * ? *)", "cron(0/7 * * * ? *)", "cron(0/5 22-3 * * ? *)", "cron(0,1,30 * * * ? *)")
		zone := pick(c.rng, "", "Europe/Berlin", "America/Santiago", "Australia/Lord_Howe", "Pacific/Chatham")
		times := timetableOf(expression+" "+zone, pick(c.rng, true, false)).from(c.timeAfter(at, 2*time.Minute))
		end := c.timeAfter(at, 90*time.Minute)
		m := missedTick{
			times: times, cause: pick(c.rng, "", CauseFailed, CauseSkipped, CausePaused), passed: pick(c.rng, time.Time{}, end),
			mayHaveRun: c.rng.IntN(4) == 0, retryMissing: c.rng.IntN(4) == 0,
		}

		for _, s := range times.between(at, end) {
			m.due = s.first.due
			s.first = m
			packed = append(packed, s)
		}
		for m.due = times.Next(at); !m.due.After(end); m.due = times.Next(m.due) {
			plain = append(plain, m)
		}
		at = end
	}
	c.equal("between", packed, plain)

	if c.rng.IntN(4) == 0 { // make series that omit due times
		plain = filterTicks(plain, func(m missedTick) bool { return m.due.Minute()%2 == 0 })
		packed = plain.pack()
	}
	return packed, plain
}

// timeAfter returns a random time. It prefers round offsets, which hit the boundaries of the matching rules.
func (c *tickModel) timeAfter(at time.Time, within time.Duration) time.Time {
	offset := time.Duration(c.rng.Int64N(int64(within)))
	return at.Add(offset).Truncate(pick(c.rng, time.Second, 30*time.Second, time.Minute)).Add(time.Minute)
}

func (c *tickModel) randomTime() time.Time {
	return c.timeAfter(c.start.Add(-5*time.Minute), 2*time.Hour)
}

func (c *tickModel) randomTest() thresholdTest {
	threshold := c.randomTime()
	later := pick(c.rng, true, false)
	return func(m missedTick) bool { return m.hasCause() && m.due.After(threshold) == later }
}

func (c *tickModel) equal(what string, got packedTicks, want tickList) {
	c.Helper()
	if slices.ContainsFunc(got, func(s tickSeries) bool { return s.count <= 0 }) {
		c.Fatalf("%s: got %v, want no empty series", what, got)
	}
	if !slices.Equal(got.unpack(), want) {
		c.Fatalf("%s: got %v, want %v", what, got.unpack(), want)
	}
}

func filterTicks(l tickList, keep func(missedTick) bool) tickList {
	return slices.DeleteFunc(slices.Clone(l), func(m missedTick) bool { return !keep(m) })
}

func sortTicks(lists ...tickList) tickList {
	all := slices.Concat(lists...)
	slices.SortFunc(all, func(a, b missedTick) int { return a.due.Compare(b.due) })
	return all
}

func TestPackedTicksCountAndNewest(t *testing.T) {
	forRandomTicks(t, func(c *tickModel) {
		if got, want := c.packed.count(), len(c.plain); got != want {
			c.Fatalf("count = %d, want %d", got, want)
		}
		if got, want := c.packed.lastDue(), c.plain.lastDue(); !got.Equal(want) {
			c.Fatalf("lastDue = %s, want %s", got, want)
		}

		n := c.rng.IntN(100)
		c.equal("newest", c.packed.newest(n), lastN(c.plain, n))
	})
}

func TestPackedTicksUpToTime(t *testing.T) {
	forRandomTicks(t, func(c *tickModel) {
		at := c.randomTime()
		n := c.plain.lastIndexUpTo(at) + 1

		upTo, later := c.packed.splitAfter(at)
		c.equal("up to the time", upTo, c.plain[:n])
		c.equal("after the time", later, c.plain[n:])
		c.equal("newestUpTo", c.packed.newestUpTo(at, 5).pack(), lastN(c.plain[:n], 5))
		if got, want := c.packed.lastDueUpTo(at), c.plain[:n].lastDue(); !got.Equal(want) {
			c.Fatalf("lastDueUpTo(%s) = %s, want %s", at, got, want)
		}
	})
}

func TestPackedTicksPartitionAndContains(t *testing.T) {
	forRandomTicks(t, func(c *tickModel) {
		test := c.randomTest()

		passing, others := c.packed.partition(test)
		c.equal("passing", passing, filterTicks(c.plain, test))
		c.equal("others", others, slices.DeleteFunc(slices.Clone(c.plain), test))
		if got, want := c.packed.contains(test), slices.ContainsFunc(c.plain, test); got != want {
			c.Fatalf("contains = %t, want %t", got, want)
		}
	})
}

func TestPackedTicksEdit(t *testing.T) {
	forRandomTicks(t, func(c *tickModel) {
		test := c.randomTest()
		want := slices.Clone(c.plain)
		for i, m := range want {
			want[i].waived = test(m)
		}

		c.equal("edit", c.packed.edit(test, func(m *missedTick) { m.waived = true }), want)
	})
}

func TestPackedTicksNotInAndMerge(t *testing.T) {
	forRandomTicks(t, func(c *tickModel) {
		packed, plain := c.randomTicks()

		packed = packed.notIn(c.packed)
		plain = filterTicks(plain, func(m missedTick) bool { return c.plain.indexOfSameDue(m) < 0 })
		c.equal("notIn", packed, plain)

		c.equal("merge", merge(c.packed, packed), sortTicks(c.plain, plain))
		c.equal("the second operand afterward", packed, plain)
	})
}

func TestPackedTicksCoveredByAndReplace(t *testing.T) {
	forRandomTicks(t, func(c *tickModel) {
		tick := c.randomTime()
		i := c.plain.indexCoveredBy(tick)

		m, found := c.packed.coveredBy(tick)
		if found != (i >= 0) {
			c.Fatalf("coveredBy(%s) found a tick: %t, want the index %d", tick, found, i)
		}

		if found {
			m.waived = true
			c.plain[i].waived = true
			c.packed = c.packed.replace(m)
			c.equal("replace", c.packed, c.plain)
		}
	})
}

func TestPackedTicksWithout(t *testing.T) {
	forRandomTicks(t, func(c *tickModel) {
		for range 4 {
			tick := c.randomTime()
			c.packed = c.packed.without(tick)
			c.plain = c.plain.without(tick)
			c.equal("without", c.packed, c.plain)

			tick = c.randomTime()
			c.packed = c.packed.withoutDelivered(tick)
			c.plain = c.plain.withoutDelivered(tick)
			c.equal("withoutDelivered", c.packed, c.plain)
		}
	})
}

func TestPackedTicksRanges(t *testing.T) {
	forRandomTicks(t, func(c *tickModel) {
		alike := pick(c.rng, nil, []string{CauseFailed, CauseSkipped})
		var want []MissedTicks
		for _, m := range c.plain {
			want = extendRanges(want, tickSeries{first: m, count: 1}, alike)
		}

		if got := c.packed.ranges(alike...); !slices.Equal(got, want) {
			c.Fatalf("ranges = %v, want %v", got, want)
		}
	})
}

func TestPackedTicksAddedToLedger(t *testing.T) {
	forRandomTicks(t, func(c *tickModel) {
		packed, plain := c.randomTicks()
		recorded := slices.Clone(c.plain)
		var added tickList
		for _, m := range plain {
			if i := recorded.indexOfSameDue(m); i >= 0 {
				recorded[i] = recorded[i].updated(m)
			} else {
				added = append(added, m)
			}
		}

		l := ledger{ticks: slices.Clone(c.packed)}
		l.add(packed)
		c.equal("add", l.ticks, sortTicks(recorded, added))
	})
}

// A period can lie within one series, so a single [thresholdTest] would not find it.
func TestPackedTicksInPeriod(t *testing.T) {
	forRandomTicks(t, func(c *tickModel) {
		from := c.randomTime()
		to := c.timeAfter(from, 30*time.Minute)
		closure := Closure{First: from, Last: to, At: to}
		r := Report{Closures: Closures{closure}, changed: to}

		notClosed := func(m missedTick) bool { return !closure.Includes(m.due) }
		c.equal("withoutClosed", r.withoutClosed(c.packed), filterTicks(c.plain, notClosed))

		bypass := Outage{Bypassed: true, Seen: from}
		ranUnlocked := func(m missedTick) bool { return r.ranUnlocked(bypass, m.due) }
		unlocked, others := r.partitionUnlocked(bypass, c.packed)
		c.equal("during the bypass", unlocked, filterTicks(c.plain, ranUnlocked))
		c.equal("outside the bypass", others, slices.DeleteFunc(slices.Clone(c.plain), ranUnlocked))

		gap := control.Gap{From: from, To: to}
		want := slices.Clone(c.plain)
		for i, m := range want {
			if m.isOpen() && inGap(gap, m.due) {
				want[i].waived = true
				want[i].passed = to
			}
		}
		l := ledger{ticks: c.packed}
		l.waive(gap, to)
		c.equal("waive", l.ticks, want)
	})
}

func TestLongPauseHasAboutOneSeriesPerDay(t *testing.T) {
	const days = 35
	ticks := timetableOf("cron(* * * * ? *) Europe/Berlin", false).between(ledgerStart, ledgerStart.AddDate(0, 0, days))

	var l ledger
	l.add(ticks)
	l.add(ticks) // as the next check does
	if got, want := l.ticks.count(), days*24*60; got != want {
		t.Errorf("got %d ticks, want %d", got, want)
	}
	if got, limit := len(l.ticks), days+5; got > limit {
		t.Errorf("got %d series, want at most %d", got, limit)
	}
}

func TestExpandStopsAtLimit(t *testing.T) {
	forRandomTicks(t, func(c *tickModel) {
		if len(c.plain) == 0 {
			return
		}
		first := c.plain[0]
		last := c.randomTime()
		limit := c.rng.IntN(20)

		var got, want []time.Time
		for _, m := range first.times.expand(first.due, last, limit) {
			got = append(got, m.due)
		}
		for due := first.due; !due.After(last) && len(want) < limit; due = first.times.Next(due) {
			want = append(want, due)
		}
		if !slices.EqualFunc(got, want, time.Time.Equal) {
			c.Fatalf("with the limit %d: got %v, want %v", limit, got, want)
		}
	})
}

func TestOmittedStartsAtFirstUnlistedTick(t *testing.T) {
	forRandomTicks(t, func(c *tickModel) {
		if len(c.plain) == 0 {
			return
		}
		p := duePeriod{times: c.plain[0].times, after: c.start, end: c.randomTime(), cutoff: c.randomTime()}
		known := func(m missedTick) bool { return m.due.Minute()%3 == 0 }

		var want time.Time
		for due := p.times.Next(p.after); !due.After(p.end) && !due.After(p.cutoff); due = p.times.Next(due) {
			if m := (missedTick{due: due, times: p.times}); c.plain.indexOfSameDue(m) < 0 && !known(m) {
				want = due
				break
			}
		}
		if got, _ := p.omitted(c.packed, known); !got.Equal(want) {
			c.Fatalf("got %s, want %s", got, want)
		}
	})
}

func TestDecodeRangesOmitsOverlapAndStopsAtLimit(t *testing.T) {
	minute := func(n int) time.Time { return time.Date(2027, 1, 1, 0, n, 0, 0, time.UTC) }
	minutes := func(first, last int) storedRange {
		return storedRange{Schedule: "cron(* * * * ? *) ", First: minute(first).UnixMilli(), Last: minute(last).UnixMilli()}
	}

	ticks := decodeRanges([]storedRange{minutes(1, 10), minutes(5, 20), minutes(21, 2*maxTicks)}, minute(2*maxTicks))
	if got := ticks.count(); got != maxTicks {
		t.Errorf("got %d ticks, want %d", got, maxTicks)
	}
	if got, want := ticks.lastDue(), minute(maxTicks); !got.Equal(want) {
		t.Errorf("the last tick is %s, want %s", got, want)
	}
}
