package wire_test

import (
	"strconv"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"pgregory.net/rapid"

	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/repo/seed"
	"github.com/solotick/solotick/internal/runner/wire"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func TestCursorRoundTrip(t *testing.T) {
	seed.Check(t, func(t *rapid.T) {
		upTo := func(ms int64) time.Time { return time.UnixMilli(rapid.Int64Range(-1e12, ms).Draw(t, "ms")).UTC() }
		fields := rapid.IntRange(0, 3).Draw(t, "optional fields")
		want := wire.Cursor{Tick: upTo(1e13), Data: rapid.String().Draw(t, "data"), HasSince: fields > 0, Final: rapid.Bool().Draw(t, "final")}
		if fields > 1 {
			want.Since = upTo(want.Tick.UnixMilli())
		}
		if fields > 2 {
			want.GapFrom = upTo(want.Since.UnixMilli())
		}
		want.Last = rapid.String().Draw(t, "last checkpoint")
		for _, token := range rapid.SliceOf(rapid.String()).Draw(t, "page tokens") {
			want.Lap = want.Lap.Pass(token)
		}
		if count := rapid.IntRange(0, job.MaxPartitions).Draw(t, "partitions"); count > 0 {
			want.Split = wire.Split{Index: rapid.IntRange(0, count-1).Draw(t, "partition"), Count: count}
		}
		if got, err := wire.ReadCursor(lockkit.Item{lockitem.AttrCursor: want.Value()}); err != nil || got != want {
			t.Fatalf("got %+v, %v, want %+v", got, err, want)
		}
	})
}

func TestLapFindsEveryCycle(t *testing.T) {
	seed.Check(t, func(t *rapid.T) {
		before, length := rapid.IntRange(0, 100).Draw(t, "pages before the cycle"), rapid.IntRange(1, 100).Draw(t, "pages in it")
		var lap wire.Lap
		for page := range 3 * (before + length) {
			token := strconv.Itoa(min(page, before) + max(page-before, 0)%length)
			if !lap.Repeats(token) {
				lap = lap.Pass(token)
				continue
			}
			if page < before+length {
				t.Fatalf("page %d has a new token, but the lap reports a cycle", page)
			}
			return
		}
		t.Fatal("the lap has not found the cycle")
	})
}

func TestFinalCursorRejectsNumericData(t *testing.T) {
	stored := wire.Cursor{Tick: time.Unix(1e9, 0), Data: "x", Final: true}.Value().(*types.AttributeValueMemberM)
	stored.Value["final"] = &types.AttributeValueMemberN{Value: "1"}
	if got, err := wire.ReadCursor(lockkit.Item{lockitem.AttrCursor: stored}); err == nil {
		t.Errorf("got %+v, want an error for a numeric cursor", got)
	}
}

func FuzzReadCursor(f *testing.F) {
	for _, seed := range [][3]string{{"3", "2", "1"}, {"3", "4", "1"}, {"3", "1", "2"}, {"3", "0.5", "0"}, {"3", "2", "1e99"}} {
		f.Add(seed[0], seed[1], seed[2])
	}
	f.Fuzz(func(t *testing.T, tick, since, gap string) {
		c, err := wire.ReadCursor(lockkit.Item{lockitem.AttrCursor: &types.AttributeValueMemberM{Value: lockkit.Item{
			"data": &types.AttributeValueMemberS{Value: "x"}, "tick": &types.AttributeValueMemberN{Value: tick},
			"since": &types.AttributeValueMemberN{Value: since}, "gap": &types.AttributeValueMemberN{Value: gap},
		}}})
		if err == nil && (c.GapFrom.IsZero() || c.GapFrom.After(c.Since) || c.Since.After(c.Tick)) {
			t.Errorf("accepted %+v", c)
		}
	})
}

func TestCursorRejectsNumericData(t *testing.T) {
	stored := wire.Cursor{Tick: time.UnixMilli(1000), Data: "7"}.Value().(*types.AttributeValueMemberM)
	stored.Value["data"] = &types.AttributeValueMemberN{Value: "7"}
	if got, err := wire.ReadCursor(lockkit.Item{lockitem.AttrCursor: stored}); err == nil {
		t.Errorf("got %+v, want an error", got)
	}
}
