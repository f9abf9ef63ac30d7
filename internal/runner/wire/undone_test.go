package wire

import (
	"slices"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"pgregory.net/rapid"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/repo/seed"
	"github.com/solotick/solotick/lockkit"
)

func TestUndoneListForgetsNoTick(t *testing.T) {
	hour := func(n int) time.Time { return time.Date(2026, 1, 1, n, 0, 0, 0, time.UTC) }
	seed.Check(t, func(t *rapid.T) {
		var list UndoneList
		missing := map[int]bool{}
		for _, n := range rapid.SliceOfN(rapid.IntRange(1, 12), 0, 30).Draw(t, "ticks") {
			if missing[n] = rapid.Bool().Draw(t, "left"); missing[n] {
				list = list.Add(Undone{
					Since: hour(n - 1), Tick: hour(n), At: hour(n), Ticks: 1, Resumes: true,
					Cursor: rapid.StringN(1, 8, -1).Draw(t, "cursor"), Final: rapid.Bool().Draw(t, "final"),
				})
			} else {
				list = list.Without(hour(n-1), hour(n))
			}
			if stored := ReadUndone(lockkit.Item{AttrUndone: list.Value()}); !slices.Equal(stored, list) || len(list) > maxUndone {
				t.Fatalf("stored %v, read %v", list, stored)
			}
			for n, is := range missing {
				if is && !slices.ContainsFunc(list, func(u Undone) bool { return u.Since.Before(hour(n)) && !u.Tick.Before(hour(n)) }) {
					t.Fatalf("tick %d is missing from %v", n, list)
				}
			}
		}
	})
}

func TestReadUndoneOmitsMalformedEntries(t *testing.T) {
	entry := func(m lockkit.Item) types.AttributeValue { return &types.AttributeValueMemberM{Value: m} }
	list := ReadUndone(lockkit.Item{AttrUndone: &types.AttributeValueMemberL{Value: []types.AttributeValue{
		attribute.String("text"),
		entry(lockkit.Item{KeyTick: attribute.String("noon")}),
		entry(lockkit.Item{KeyTick: attribute.Number(1000), keyCursorSince: attribute.Number(2000)}),
		entry(lockkit.Item{KeyTick: attribute.Number(1000), keyCursorData: attribute.Number(7), "resumes": attribute.Number(1)}),
	}}})
	if len(list) != 1 || list[0].Resumes {
		t.Errorf("got %+v, want one entry without a position", list)
	}
}
