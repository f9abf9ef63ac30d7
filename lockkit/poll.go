package lockkit

import (
	"time"

	"github.com/solotick/solotick/internal/deployed/clock"
)

// maxPause is the longest a waiter goes without a look, but for the half of it that
// a look may be left out before a takeover.
const maxPause = 10 * time.Second

// polling decides when a waiter looks at a held lock next. It must see the
// holder's last renewal before it can count a lease from it, so a look at a
// random moment gives time away; the right moment is just after each expected
// renewal. Holders renew every third of the lease, and the item says when the
// newest write was sent. That time comes from another machine's wall clock, so
// it only ever picks the moment of a look, never whether a lease is over; when
// looks at that moment miss, the moment is learned from the changes seen.
//
// One polling serves one Acquire and is not safe for concurrent use. Its times are
// those of the monotonic clock but for stamp.
type polling struct {
	interval time.Duration // fixed interval, or 0
	random   func() float64
	spread   float64 // where in the range of offsets this waiter looks; drawn once

	owner      string // of the newest record
	handedOver bool   // the last poll saw a new owner
	version    string // the newest record version seen, "" before the first look
	lease      time.Duration
	stamp      time.Duration // when the holder sent it, by the holder's wall clock; 0: unknown
	planned    time.Duration // when the coming look is due
	lastLook   time.Duration // when the last look was due to be sent

	// The newest change landed after low and not after high. Both are 0 until a
	// change was seen.
	low, high time.Duration

	aim        aim           // what the coming look is for
	missed     bool          // the last look was aimed at a renewal and saw none
	clockWrong bool          // a look by the stamp missed and the holder went on: its clock is not ours
	lastExtra  time.Duration // a look beyond three per lease is spent once per lease
}

// aim is the reason for a look.
type aim int

const (
	aimNone  aim = iota // only that it is time to look again
	aimStamp            // just after a renewal that the holder's stamp foretells
	aimLearn            // just after, or in the middle of, where changes were seen
)

func newPolling(interval time.Duration, random func() float64) *polling {
	return &polling{interval: interval, random: random, spread: random()}
}

// offset is how long after an expected renewal to look: late enough for it to
// have landed, and not the same for every waiter.
func (p *polling) offset() time.Duration {
	least, most := max(p.lease/200, 20*time.Millisecond), max(p.lease/50, 40*time.Millisecond)
	return least + time.Duration(p.spread*float64(most-least))
}

// observe notes what a look showed whose answer arrived at now, and reports whether
// the record version changed since the look before in this Acquire.
func (p *polling) observe(r *record, now clock.Instant) (changed bool) {
	first, age := p.version == "", now.Wall-r.sent
	changed = !first && r.version != p.version
	p.handedOver, p.owner = !first && r.owner != p.owner, r.owner
	switch {
	case first:
	case !changed:
		p.missed = p.aim != aimNone
	case r.lease != p.lease:
		p.low, p.high, p.missed = 0, 0, false // another interval between renewals
	default:
		p.clockWrong = p.clockWrong || p.stamp != 0 && (p.missed || p.aim == aimStamp && age >= p.lease/3)
		p.learn(now.Mono)
		p.missed = false
	}
	if p.lastLook = p.planned; first {
		p.lastLook = now.Mono
	}
	if first || changed {
		p.version, p.lease, p.stamp = r.version, r.lease, 0
		if age >= 0 && age <= r.lease/2 {
			p.stamp = r.sent
		}
	}
	return changed
}

// learn narrows down when changes land: after the look before and by now, and
// whole thirds of the lease after the change before.
func (p *polling) learn(now time.Duration) {
	low, high := p.lastLook, now
	if p.high != 0 {
		third := p.lease / 3
		passed := now - p.high
		n := max(passed-passed%third, third)
		if l := p.low + n; l > low && l < high {
			low = l
		}
		if h := p.high + n; h < high && h > low {
			high = h
		}
	}
	p.low, p.high = low, high
}

// next returns when to look after a look that was answered at now. The due
// takeover is the caller's to watch: whatever next says, it is not later.
func (p *polling) next(now clock.Instant) time.Duration {
	if p.interval > 0 {
		p.aim, p.planned = aimNone, now.Mono+time.Duration((0.5+0.5*p.random())*float64(p.interval))
		return p.planned
	}
	third := p.lease / 3
	switch {
	case p.high != 0 && (p.clockWrong || p.stamp == 0):
		p.aim, p.planned = aimLearn, p.afterLearned(now.Mono)
	case p.stamp != 0:
		p.aim, p.planned = aimStamp, p.afterStamp(now)
	default:
		p.aim, p.planned = aimNone, now.Mono+third
	}
	if latest := now.Mono + min(third, maxPause); p.planned > latest {
		if p.planned-latest > p.offset() {
			p.aim = aimNone
		}
		p.planned = latest
	}
	if p.handedOver {
		// Other waiters are competing. If they all polled at the next renewal, only one
		// would get the lock per renewal. An earlier poll never delays a takeover.
		return p.advance(now.Mono, time.Duration(p.random()*float64(p.planned-now.Mono)))
	}
	return p.planned
}

// advance replaces the look that next has planned by one that comes after d, if that is
// sooner: a look at no particular moment, from which nothing is learned.
func (p *polling) advance(now, d time.Duration) time.Duration {
	if d > 0 && d < p.planned-now {
		p.aim, p.planned = aimNone, now+d
	}
	return p.planned
}

// afterStamp is just after the next renewal that the holder's stamp foretells. After one
// look that missed there, a single closer one tells a dead holder from a clock that
// runs ahead.
func (p *polling) afterStamp(now clock.Instant) time.Duration {
	if p.missed && p.spendExtra(now.Mono) {
		return now.Mono + max(p.lease/24, 40*time.Millisecond)
	}
	return following(now.Mono, now.Mono+p.stamp-now.Wall+p.offset(), p.lease/3)
}

// afterLearned is just after the next change expected from those seen. While the moment
// is known only roughly, the look goes into the middle of it, which halves it.
func (p *polling) afterLearned(now time.Duration) time.Duration {
	third := p.lease / 3
	if width := p.high - p.low; !p.missed && width > max(p.lease/32, 2*p.offset()) && p.spendExtra(now) {
		return following(now, p.low+width/2, third)
	}
	return following(now, p.high+p.offset(), third)
}

// spendExtra reports whether one more look than three per lease may be spent, and
// spends it.
func (p *polling) spendExtra(now time.Duration) bool {
	if p.lastExtra != 0 && now-p.lastExtra < p.lease {
		return false
	}
	p.lastExtra = now
	return true
}

// following is the first moment later than now that lies a whole number of periods,
// at least one, after from.
func following(now, from, period time.Duration) time.Duration {
	passed := now - from
	return from + max(passed-passed%period, 0) + period
}
