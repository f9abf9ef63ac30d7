package wire

import (
	"slices"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/sametick"
	"github.com/solotick/solotick/lockkit"
)

// AttrRedo holds a [RedoList].
const AttrRedo = "redo"

// maxRedo limits the list, because every write of the lock pays for the item's size.
const maxRedo = 50

// keyFollows is present in an entry with [Target.Follows]. Earlier releases stored entries without it.
const keyFollows = "follows"

// Target is the tick of a rerun.
type Target struct {
	Tick    time.Time
	Follows bool // its interval starts at another tick of the same minute, as after a manual run
}

// TargetOf returns the target of a rerun of the interval (since, tick].
func TargetOf(since, tick time.Time) Target {
	return Target{Tick: tick, Follows: !sametick.LaterMinute(tick, since)}
}

// Is reports whether two reruns repeat the same tick. A rule fires at any second, so a command that cannot
// find that second names the first tick of a minute with second 0.
func (t Target) Is(other Target) bool {
	return t.Tick.Equal(other.Tick) || t.isDueAt(other.Tick) || other.isDueAt(t.Tick)
}

func (t Target) isDueAt(due time.Time) bool { return !t.Follows && sametick.FiredIn(due, t.Tick) }

// Redo is a tick whose forced rerun has started and not completed.
type Redo struct {
	Target
	At time.Time // when that rerun last ran
}

// RedoList has the unfinished reruns for which the rerun attribute has no room, oldest entry first. Its methods
// return copies.
type RedoList []Redo

// ReadRedo decodes the redo attribute. It omits malformed entries.
func ReadRedo(item lockkit.Item) (list RedoList) {
	if stored, ok := item[AttrRedo].(*types.AttributeValueMemberL); ok {
		for _, v := range stored.Value {
			m := mapOf(v)
			if tick := readTime(m[KeyTick]); !tick.IsZero() {
				list = append(list, Redo{Target: Target{Tick: tick, Follows: m[keyFollows] != nil}, At: readTime(m[KeyAt])})
			}
		}
	}
	return list
}

// Value encodes the newest maxRedo entries.
func (l RedoList) Value() types.AttributeValue {
	var values []types.AttributeValue
	for _, r := range l[max(len(l)-maxRedo, 0):] {
		m := lockkit.Item{KeyTick: timeValue(r.Tick), KeyAt: timeValue(r.At)}
		putFlag(m, keyFollows, r.Follows)
		values = append(values, &types.AttributeValueMemberM{Value: m})
	}
	return &types.AttributeValueMemberL{Value: values}
}

// Add makes a tick the newest entry.
func (l RedoList) Add(t Target, at time.Time) RedoList {
	return append(l.Without(t), Redo{Target: t, At: at})
}

// Without removes a tick.
func (l RedoList) Without(t Target) RedoList {
	return slices.DeleteFunc(slices.Clone(l), func(r Redo) bool { return r.Is(t) })
}

// WithoutInterval removes the ticks of the interval (since, tick].
func (l RedoList) WithoutInterval(since, tick time.Time) RedoList {
	return slices.DeleteFunc(l.Without(TargetOf(since, tick)), func(r Redo) bool {
		return sametick.LaterMinute(r.Tick, since) && r.Tick.Before(tick)
	})
}
