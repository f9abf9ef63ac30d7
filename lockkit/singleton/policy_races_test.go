package singleton_test

import (
	"context"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/runner/wire"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// raceTick returns a tick in the minute before virtual time starts.
func raceTick(second int) time.Time { return time.Date(1999, 12, 31, 23, 59, second, 0, time.UTC) }

func raceRun(owner string, second int) av {
	return wire.Record{Owner: owner, Tick: raceTick(second)}.Queueing()
}

// contenderRace describes a run of tick 5 that finds the lock held, and then writes to the item.
// The holder is named "holder", has token 7, and runs tick 1.
type contenderRace struct {
	seen    lockkit.Item // other attributes that the run reads
	change  lockkit.Item // applied between the read and the write
	applied bool
}

func playContenderRaces(t *testing.T, policy job.Policy, races map[string]contenderRace, opts ...singleton.Option) {
	t.Helper()
	for name, c := range races {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.foreign(spec.Lease)
				w.put(lockkit.Item{"owner": s("holder"), "run": raceRun("holder", 1)})
				w.put(c.seen)

				var before lockkit.Item
				p := w.racing(func() {
					w.put(c.change)
					before = w.item()
				})

				ctx, cancel := context.WithTimeout(w.Context(), spec.Timeout)
				time.AfterFunc(time.Millisecond, cancel) // before the run reads the item again
				tick := events.Tick{Time: raceTick(5), Source: events.KindSchedule}
				_, _ = singleton.Do(ctx, p.locks, with(policy), tick, mustNotRun(t), opts...)

				if applied := !reflect.DeepEqual(w.item(), before); applied != c.applied {
					w.Errorf("write applied = %t, want %t", applied, c.applied)
				}
			})
		})
	}
}

func TestQueueNoticesChangeBeforeItQueuesTick(t *testing.T) {
	playContenderRaces(t, job.Queue, map[string]contenderRace{
		"older tick completed":    {change: lockkit.Item{"tick": n(raceTick(4).UnixMilli())}, applied: true},
		"same tick completed":     {change: lockkit.Item{"tick": n(raceTick(5).UnixMilli())}},
		"newer tick completed":    {change: lockkit.Item{"tick": n(raceTick(6).UnixMilli())}},
		"lower token":             {change: lockkit.Item{"fence": n(6)}},
		"higher token":            {change: lockkit.Item{"fence": n(8)}},
		"record of another owner": {change: lockkit.Item{"run": raceRun("other", 6)}, applied: true},
	})
}

func TestSupersedeNoticesChangeBeforeItRequestsStop(t *testing.T) {
	playContenderRaces(t, job.Supersede, map[string]contenderRace{
		"older tick started":     {change: lockkit.Item{"run": raceRun("holder", 4)}, applied: true},
		"same tick started":      {change: lockkit.Item{"run": raceRun("holder", 5)}},
		"newer tick started":     {change: lockkit.Item{"run": raceRun("holder", 6)}},
		"another owner":          {change: lockkit.Item{"owner": s("other")}},
		"lower token":            {change: lockkit.Item{"fence": n(6)}},
		"higher token":           {change: lockkit.Item{"fence": n(8)}},
		"holder stopped":         {change: lockkit.Item{"stop": wire.Stop{Token: 7, By: "jane"}.Value()}},
		"earlier holder stopped": {change: lockkit.Item{"stop": wire.Stop{Token: 6, By: "jane"}.Value()}, applied: true},
	})
}

func TestWaiterNoticesChangeBeforeItJoinsList(t *testing.T) {
	list := func(live, expired int) lockkit.Item {
		waiter := wire.Waiter{Tick: raceTick(6).UnixMilli(), Until: raceTick(6).Add(spec.Timeout).UnixMilli()}
		entries := slices.Repeat([]av{waiter.Value()}, live)
		entries = append(entries, slices.Repeat([]av{wire.Waiter{}.Value()}, expired)...)
		return lockkit.Item{"waiting": &types.AttributeValueMemberL{Value: entries}}
	}

	playContenderRaces(t, job.Wait, map[string]contenderRace{
		"no list":                 {applied: true},
		"one place left":          {change: list(15, 0), applied: true},
		"list full":               {change: list(16, 0)},
		"list too long":           {change: list(17, 0)},
		"token removed":           {change: lockkit.Item{"fence": nil}},
		"expired entry unchanged": {seen: list(1, 15), applied: true},
		"expired entry replaced":  {seen: list(1, 15), change: list(2, 14)},
	}, singleton.WithTickOrder())
}
