package wire

import (
	"fmt"
	"math"
	"strconv"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/deployed/attribute"
	"github.com/solotick/solotick/lockkit"
)

// DoneTick reads the last completed tick; zero when there is none.
func DoneTick(item lockkit.Item) (time.Time, error) {
	return tick(item, lockkit.AttrTick, "to forget which ticks are done")
}

// Start reads the start of the job's first interval, or zero if none is stored.
// It is meaningful only while no tick is completed.
func Start(item lockkit.Item) (time.Time, error) {
	return tick(item, lockkit.AttrStart, "to derive the first interval from the next tick")
}

// PendingTick reads the tick that waits for the holder; zero when there is none.
// It may be one that is done, where whoever completed it did not come to remove
// it: callers compare it with the last completed tick, or with one that is newer.
func PendingTick(item lockkit.Item) (time.Time, error) {
	return tick(item, lockkit.AttrPending, "to forget the tick that waits")
}

func tick(item lockkit.Item, name, removed string) (time.Time, error) {
	v, there := item[name]
	if !there {
		return time.Time{}, nil
	}
	at := readTime(v)
	if at.IsZero() {
		return at, fmt.Errorf("attribute %s of the lock's item is %s, expected %s: correct it, or remove it %s", name, attribute.Describe(v), expectedTime, removed)
	}
	return at, nil
}

// ReadStep reads the count of a job's transactions; 0 when there is none.
func ReadStep(item lockkit.Item) (int64, error) {
	v, there := item[lockkit.AttrStep]
	if !there {
		return 0, nil
	}
	n, err := attribute.Integer(v)
	if err != nil || n < 0 {
		return 0, fmt.Errorf("attribute %s of the lock's item is %s, expected a whole number from 0: remove it while no run works", lockkit.AttrStep, attribute.Describe(v))
	}
	return n, nil
}

// NextStep is the count that the next transaction of the job would have.
func NextStep(item lockkit.Item) (int64, error) {
	n, err := ReadStep(item)
	if err != nil {
		return 0, err
	}
	if n == math.MaxInt64 {
		return 0, fmt.Errorf("attribute %s of the lock's item is %d, which cannot be raised: remove it while no run works", lockkit.AttrStep, n)
	}
	return n + 1, nil
}

// Gap is a time that no run of a job covers, in whole seconds. The zero value is none.
type Gap struct {
	From time.Time // zero: no completed tick was known
	To   time.Time
}

// A gap is one number, the digits of From before the ten of To: as a map it would not fit
// beside the longest of everything else that an item of 1 KB has.
const gapDigits = 10

// Value encodes the gap, to whole seconds that enclose it.
func (g Gap) Value() types.AttributeValue {
	to := g.To.Add(time.Second - time.Nanosecond).Unix()
	if g.From.IsZero() {
		return attribute.Number(to)
	}
	return &types.AttributeValueMemberN{Value: fmt.Sprintf("%d%0*d", g.From.Unix(), gapDigits, to)}
}

// ReadGap reads the item's gap. What cannot be read is none: it is for people, and
// nothing is decided by it.
func ReadGap(item lockkit.Item) Gap {
	n, ok := item[lockkit.AttrGap].(*types.AttributeValueMemberN)
	if !ok {
		return Gap{}
	}
	from, to := "", n.Value
	if split := len(to) - gapDigits; split > 0 {
		from, to = to[:split], to[split:]
	}
	g := Gap{From: seconds(from), To: seconds(to)}
	if !g.To.After(g.From) || from != "" && g.From.IsZero() {
		return Gap{}
	}
	return g
}

// seconds reads a Unix time of up to ten digits; zero for whatever is none.
func seconds(digits string) time.Time {
	s, err := strconv.ParseUint(digits, 10, 64)
	if err != nil || len(digits) > gapDigits {
		return time.Time{}
	}
	return time.Unix(int64(s), 0).UTC()
}
