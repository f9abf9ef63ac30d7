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
	At   time.Time // when that rerun last ran
}

// RedoList has the unfinished reruns for which the rerun attribute has no room, oldest entry first. Its methods
// return copies. They compare ticks by their minute, because a rule fires at any second.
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

// Value encodes the newest maxRedo entries.
func (l RedoList) Value() types.AttributeValue {
	var values []types.AttributeValue
	for _, r := range l[max(len(l)-maxRedo, 0):] {
		values = append(values, &types.AttributeValueMemberM{Value: lockkit.Item{KeyTick: timeValue(r.Tick), KeyAt: timeValue(r.At)}})
	}
	return &types.AttributeValueMemberL{Value: values}
}

// Add makes a tick the newest entry.
func (l RedoList) Add(tick, at time.Time) RedoList {
	return append(l.Without(tick), Redo{Tick: tick, At: at})
}

// Without removes a tick.
func (l RedoList) Without(tick time.Time) RedoList {
	return slices.DeleteFunc(slices.Clone(l), func(r Redo) bool { return minuteOf(r.Tick).Equal(minuteOf(tick)) })
}

// WithoutInterval removes the ticks of the interval (since, tick].
func (l RedoList) WithoutInterval(since, tick time.Time) RedoList {
	return slices.DeleteFunc(l.Without(tick), func(r Redo) bool { return minuteOf(r.Tick).After(since) && r.Tick.Before(tick) })
}

func minuteOf(tick time.Time) time.Time { return tick.Truncate(time.Minute) }
