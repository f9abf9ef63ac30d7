package lockkit

import (
	"math"
	"sync"
	"time"

	"github.com/solotick/solotick/internal/base/clock"
)

// observation is a lock record and the monotonic time when its version was first seen. That
// time is taken after the response arrives. The holder measures from before it sent the write,
// so the lease always expires for the holder first. WithClockExpiry can backdate that time.
type observation struct {
	record
	since time.Duration

	age       time.Duration // of the holder's timestamp when the version was first seen; 0 if unknown
	abandoned bool          // the lease had expired over abandonedAfter earlier, by that timestamp
}

// abandonedAfter is how long ago a lease must have expired before TryAcquire returns ErrAbandoned.
// It is far above any usual clock skew.
const abandonedAfter = 10 * time.Minute

// judgeAge sets age and abandoned. The previous argument is the LockTable's last observation of the
// lock, or zero. The result never allows a takeover, because it compares two machines' clocks.
func (o *observation) judgeAge(previous *observation, now clock.Instant) {
	if previous.matches(&o.record) {
		o.age = previous.age
		o.abandoned = previous.abandoned
		return
	}

	o.age = 0
	if o.Sent != 0 {
		o.age = max(now.Wall-o.Sent, 0)
	}
	// If the clocks disagree, every renewal of a live holder looks equally old, so count only the growth.
	o.abandoned = o.age-previous.age > add(o.Lease, abandonedAfter)
}

// matches reports whether r has the observed owner and version.
func (o *observation) matches(r *record) bool { return o.Owner == r.Owner && o.Version == r.Version }

// backdate moves o.since back to the latest time at which the holder can have sent the observed
// version, if the two wall clocks differ by at most maxSkew.
func (o *observation) backdate(now clock.Instant, maxSkew time.Duration) {
	if o.Sent == 0 {
		return
	}

	age := now.Wall - o.Sent - time.Millisecond // timestamps are rounded down
	if age > maxSkew {
		o.since = min(o.since, now.Mono-(age-maxSkew))
	}
}

// expires returns the time at which a contender may treat the observed lease as expired: one lease
// duration plus the takeover delay after it first saw the current record version.
func (o *observation) expires(c *config) time.Duration {
	return add(add(o.since, o.Lease), c.takeoverDelay)
}

// add returns t+d for d >= 0, or the maximum Duration on overflow. Durations from items and
// options can be arbitrarily large.
func add(t, d time.Duration) time.Duration {
	if sum := t + d; sum >= t {
		return sum
	}
	return math.MaxInt64
}

// onSchedule reports whether the holder's timestamp is less than half a lease old on the local
// wall clock.
func (o *observation) onSchedule(now clock.Instant) bool {
	age := now.Wall - o.Sent
	return o.Sent != 0 && age >= 0 && age < o.Lease/2
}

const (
	// maxCacheBytes is the size above which the cache evicts idle locks: about 30,000 entries.
	// An eviction can delay a takeover by one lease, but never affects safety.
	maxCacheBytes = 8 << 20
	// evictionInterval is the minimum time between two attempts to evict entries from a full
	// cache.
	evictionInterval = 10 * time.Second
)

// observationCache keeps observations between the acquire calls of a LockTable. It never
// evicts a lock that the process tries to acquire at least once per lease, even if the cache
// is full. Otherwise a process that cycles through many locks could lose each observation
// before the takeover is due.
type observationCache struct {
	mu           sync.Mutex
	entries      map[string]cacheEntry // by lock name
	bytes        int
	lastEviction time.Duration
}

type cacheEntry struct {
	observation
	keepUntil time.Duration
	bytes     int // approximate memory use of the entry
}

// get returns the cached observation of a lock and postpones its eviction.
func (c *observationCache) get(name string, lease, now time.Duration) (observation, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	entry, ok := c.entries[name]
	if ok {
		c.put(name, entry.observation, lease, now)
	}
	return entry.observation, ok
}

// observe updates the cache and the caller's observation o with the lock record r. If r's version
// was seen before, observe keeps the earlier time, so the wait for a takeover does not restart.
func (c *observationCache) observe(name string, lease time.Duration, r *record, o *observation, now clock.Instant) {
	c.mu.Lock()
	defer c.mu.Unlock()

	if !o.matches(r) {
		o.since = now.Mono
	}
	o.record = *r
	cached, ok := c.entries[name]
	if ok && cached.matches(r) {
		o.since = min(o.since, cached.since)
	}
	o.judgeAge(&cached.observation, now)

	c.put(name, *o, lease, now.Mono)
	if c.bytes > maxCacheBytes && now.Mono-c.lastEviction >= evictionInterval {
		c.evict(now.Mono)
	}
}

func (c *observationCache) forget(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.bytes -= c.entries[name].bytes
	delete(c.entries, name)
}

// put stores an observation and protects it from eviction for 1.25 times the lease duration. The
// margin allows for callers that retry slightly less often than once per lease. The duration is
// the longer of the caller's lease and the holder's lease. Callers hold mu.
func (c *observationCache) put(name string, o observation, lease, now time.Duration) {
	const overhead = 200                       // bytes of the struct and its map slot
	lease = min(max(lease, o.Lease), MaxLease) // other clients may store any duration
	bytes := overhead + len(name) + len(o.Owner) + len(o.Version) + len(o.Holder)
	c.bytes += bytes - c.entries[name].bytes
	c.entries[name] = cacheEntry{observation: o, keepUntil: now + lease + lease/4, bytes: bytes}
}

// evict drops idle entries, meaning those whose keepUntil has passed. It keeps as many idle
// entries as fit in half of maxCacheBytes. It builds a new map because Go maps do not shrink.
// Callers hold mu.
func (c *observationCache) evict(now time.Duration) {
	all := c.entries
	spare := maxCacheBytes / 2
	c.entries = map[string]cacheEntry{}
	c.bytes = 0
	c.lastEviction = now

	for name, entry := range all {
		if entry.keepUntil < now {
			spare -= entry.bytes
			if spare < 0 {
				continue
			}
		}
		c.entries[name] = entry
		c.bytes += entry.bytes
	}
}
