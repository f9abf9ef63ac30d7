package wire

import (
	"slices"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/lockkit"
)

// AttrRedo holds a [RedoList]. Earlier releases neither read nor change it.
const AttrRedo = "redo"

// maxRedo limits the list, because every write of the lock pays for the item's size.
const maxRedo = 50

// Redo is a tick whose forced rerun has started and not completed.
type Redo struct {
	Tick time.Time
	At   time.Time // the rerun's last checkpoint, or else when the tick was added to the list
}

// RedoList has the unfinished reruns for which the rerun attribute has no room, oldest entry first.
type RedoList []Redo

// ReadRedo decodes the redo attribute. It omits malformed entries.
func ReadRedo(item lockkit.Item) (list RedoList) {
	if stored, ok := item[AttrRedo].(*types.AttributeValueMemberL); ok {
		for _, v := range stored.Value {
			if tick := readTime(mapOf(v)[KeyTick]); !tick.IsZero() {
				list = append(list, Redo{Tick: tick, At: readTime(mapOf(v)[KeyAt])})
			}
		}
	}
	return list
}

// Value encodes the list.
func (l RedoList) Value() types.AttributeValue {
	values := make([]types.AttributeValue, len(l))
	for i, r := range l {
		values[i] = &types.AttributeValueMemberM{Value: lockkit.Item{KeyTick: timeValue(r.Tick), KeyAt: timeValue(r.At)}}
	}
	return &types.AttributeValueMemberL{Value: values}
}

// Add returns a copy of l with a tick. If the list is full, it loses its oldest entry.
func (l RedoList) Add(tick, now time.Time) RedoList {
	l = append(l.Without(tick), Redo{Tick: tick, At: now})
	return l[max(len(l)-maxRedo, 0):]
}

// Without returns a copy of l without a tick. The tick stands for its whole minute, because a rule fires at any second.
func (l RedoList) Without(tick time.Time) RedoList {
	minute := tick.Truncate(time.Minute)
	return slices.DeleteFunc(slices.Clone(l), func(r Redo) bool { return r.Tick.Truncate(time.Minute).Equal(minute) })
}

// WithoutInterval returns a copy of l without the ticks of the interval (since, tick]. A tick within a minute of
// since stays, because it can be the same firing. A zero since can mean that the start is unknown, so it selects only tick.
func (l RedoList) WithoutInterval(since, tick time.Time) RedoList {
	covered := func(r Redo) bool { return !since.IsZero() && r.Tick.Sub(since) >= time.Minute && r.Tick.Before(tick) }
	return slices.DeleteFunc(l.Without(tick), covered)
}
