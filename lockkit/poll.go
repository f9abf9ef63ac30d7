package lockkit

import (
	"cmp"
	"math"
	"time"

	"github.com/solotick/solotick/internal/base/clock"
)

// maxPollInterval is the maximum interval between polls. The last wait before a takeover can be up
// to 50% longer, because Acquire skips a poll that would come just before the takeover.
const maxPollInterval = 10 * time.Second

// polling schedules the polls of one Acquire call. It is not safe for concurrent use.
//
// The takeover countdown starts when a waiter sees the holder's last renewal, so the best time
// to poll is just after each renewal. polling predicts renewals from the timestamp on the
// item. That timestamp comes from another machine's clock, so polling never decides that
// a lease has expired. If the predictions are wrong, polling instead estimates the renewal
// times from the polls that saw a new record version.
//
// The stamp field is a wall clock time. All other times are from the local monotonic clock.
type polling struct {
	interval time.Duration // set by WithPollInterval; 0 by default
	random   func() float64
	jitter   float64 // random value in [0, 1) that staggers the polls of different waiters

	owner        string // latest owner seen
	ownerChanged bool   // the last poll saw a new owner
	version      string // latest record version seen; empty before the first poll
	lease        time.Duration
	stamp        time.Duration // when the holder wrote that version, by its clock; 0 if unknown
	planned      time.Duration // scheduled time of the next poll
	inserted     time.Duration // time of an adaptive poll before the planned poll; 0 if none
	lastPoll     time.Duration // scheduled time of the previous poll

	// The holder's latest renewal is estimated to be after low and no later than high. Both are 0
	// until a poll sees the record version change.
	low, high time.Duration

	strategy   strategy      // how the time of the next poll was chosen
	missed     bool          // the last poll expected a renewal and saw none
	clockWrong bool          // the holder's timestamps failed to predict its renewals
	lastExtra  time.Duration // when claimExtraPoll last allowed an extra poll
}

// strategy is the method used to predict the holder's next renewal when scheduling a poll.
type strategy int

const (
	strategyNone      strategy = iota // no renewal is predicted
	strategyTimestamp                 // predicted from the holder's timestamp
	strategyEstimate                  // predicted from the times when polls saw earlier renewals
)

func newPolling(interval time.Duration, random func() float64) *polling {
	return &polling{interval: interval, random: random, jitter: random()}
}

// offset returns how long after an expected renewal to poll. The delay gives the renewal time to
// reach DynamoDB, and includes jitter so that waiters do not all poll at the same moment.
func (p *polling) offset() time.Duration {
	least, most := max(p.lease/200, 20*time.Millisecond), max(p.lease/50, 40*time.Millisecond)
	return least + time.Duration(p.jitter*float64(most-least))
}

// observe records a poll result that was received at the given time. It reports whether the
// record version changed since the previous poll.
func (p *polling) observe(r *record, now clock.Instant) (changed bool) {
	first := p.version == ""
	age := now.Wall - r.Sent
	changed = !first && r.Version != p.version
	p.ownerChanged = !first && r.Owner != p.owner
	p.owner = r.Owner

	if p.inserted != 0 && !changed {
		p.lastPoll = p.inserted
		return false
	}

	switch {
	case first:
	case !changed:
		p.missed = p.strategy != strategyNone
	case r.Lease != p.lease:
		// The lease duration changed, and the renewal interval with it. Discard the estimate.
		p.low = 0
		p.high = 0
		p.missed = false
	default:
		polledLate := p.strategy == strategyTimestamp && age >= p.lease/3
		mispredicted := p.stamp != 0 && (p.missed || polledLate)
		p.clockWrong = p.clockWrong || mispredicted
		p.updateEstimate(now.Mono)
		p.missed = false
	}

	p.lastPoll = cmp.Or(p.inserted, p.planned)
	p.inserted = 0
	if first {
		p.lastPoll = now.Mono
	}
	if first || changed {
		p.version = r.Version
		p.lease = r.Lease
		p.stamp = 0
		if age >= 0 && age <= r.Lease/2 {
			p.stamp = r.Sent
		}
	}
	return changed
}

// updateEstimate narrows the window [p.low, p.high] that contains the holder's latest renewal. It
// combines two facts: the renewal happened after the previous poll, and renewals are a third of a
// lease apart.
func (p *polling) updateEstimate(now time.Duration) {
	low, high := p.lastPoll, now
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

// next returns the time of the next poll. The caller must check whether a takeover is due
// earlier.
func (p *polling) next(now clock.Instant) time.Duration {
	if p.inserted != 0 { // the inserted poll saw no change, so the plan still applies
		p.inserted = 0
		return p.planned
	}
	if p.interval > 0 {
		p.strategy = strategyNone
		p.planned = now.Mono + time.Duration((0.5+0.5*p.random())*float64(p.interval))
		return p.planned
	}

	third := p.lease / 3
	switch {
	case p.high != 0 && (p.clockWrong || p.stamp == 0):
		p.strategy = strategyEstimate
		p.planned = p.afterEstimate(now.Mono)
	case p.stamp != 0:
		p.strategy = strategyTimestamp
		p.planned = p.afterStamp(now)
	default:
		p.strategy = strategyNone
		p.planned = now.Mono + third
	}

	if latest := now.Mono + min(third, maxPollInterval); p.planned > latest {
		if p.planned-latest > p.offset() {
			p.strategy = strategyNone
		}
		p.planned = latest
	}

	if p.ownerChanged {
		// A new owner means that other waiters are competing, so poll at a random earlier time. If
		// all waiters polled just after the next renewal, only one per renewal interval would get
		// the lock. An earlier poll never delays a takeover.
		return p.advance(now.Mono, time.Duration(p.random()*float64(p.planned-now.Mono)))
	}
	return p.planned
}

// advance moves the next poll to now+d, unless it is already scheduled earlier. The moved poll is
// not expected to see a renewal, so it never sets p.missed.
func (p *polling) advance(now, d time.Duration) time.Duration {
	if d > 0 && d < p.planned-now {
		p.strategy = strategyNone
		p.planned = now + d
	}
	return p.planned
}

// insertPoll returns the time of the next adaptive poll. Unlike advance, it keeps
// the planned poll, whose timing determines how soon the takeover countdown starts.
func (p *polling) insertPoll(now, waited time.Duration) time.Duration {
	average := p.averagePause(waited)
	pause := time.Duration((0.5 + p.random()) * float64(average))
	if now+pause+average/2 >= p.planned { // the planned poll is soon enough
		return p.planned
	}

	p.inserted = now + pause
	return p.inserted
}

// averagePause returns the average time between adaptive polls.
//
// New waiters poll more often, and would starve the older ones. While the lock changes hands, the
// pause therefore grows only with the square root of the wait. It must still grow, or a large burst
// of waiters would keep exceeding DynamoDB's read limit for one key.
func (p *polling) averagePause(waited time.Duration) time.Duration {
	pause := waited / 8
	if p.ownerChanged {
		const afterOneSecond = float64(100 * time.Millisecond)
		pause = min(pause, time.Duration(afterOneSecond*math.Sqrt(waited.Seconds())))
	}
	return max(pause, 20*time.Millisecond)
}

// discardInserted forgets an inserted poll that failed, and therefore says nothing about renewals.
func (p *polling) discardInserted() { p.inserted = 0 }

// afterStamp returns a time just after the renewal predicted by the holder's timestamp. If the
// last poll did not see the predicted renewal, it schedules one quick extra poll to
// distinguish a dead holder from clock skew.
func (p *polling) afterStamp(now clock.Instant) time.Duration {
	if p.missed && p.claimExtraPoll(now.Mono) {
		return now.Mono + max(p.lease/24, 40*time.Millisecond)
	}
	return nextOccurrence(now.Mono, now.Mono+p.stamp-now.Wall+p.offset(), p.lease/3)
}

// afterEstimate returns the time of the next poll, normally just after the window in which the
// next renewal is expected. If the window is wide, it returns the window's midpoint instead. As in
// a binary search, a poll at the midpoint shows which half contains the renewal.
func (p *polling) afterEstimate(now time.Duration) time.Duration {
	third := p.lease / 3
	if width := p.high - p.low; !p.missed && width > max(p.lease/32, 2*p.offset()) && p.claimExtraPoll(now) {
		return nextOccurrence(now, p.low+width/2, third)
	}
	return nextOccurrence(now, p.high+p.offset(), third)
}

// claimExtraPoll reports whether the waiter may add a poll to its regular schedule. It returns
// true at most once per lease duration.
func (p *polling) claimExtraPoll(now time.Duration) bool {
	if p.lastExtra != 0 && now-p.lastExtra < p.lease {
		return false
	}
	p.lastExtra = now
	return true
}

// nextOccurrence returns the first from+n*period that is after now, with n >= 1.
func nextOccurrence(now, from, period time.Duration) time.Duration {
	passed := now - from
	return from + max(passed-passed%period, 0) + period
}
