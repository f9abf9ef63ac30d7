package wire_test

import (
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

func TestOpenTickEncoding(t *testing.T) {
	seed.Check(t, func(t *rapid.T) {
		want := wire.Cursor{Tick: time.Unix(1e9, 0).UTC(), HasSince: true, Data: rapid.String().Draw(t, "data"), Open: wire.Open{
			Count: rapid.IntRange(1, job.MaxPartitions).Draw(t, "count"), Floor: rapid.Int64Min(0).Draw(t, "floor"),
			Skip: rapid.Bool().Draw(t, "skip"), Inherited: rapid.String().Draw(t, "inherited"),
		}}
		want.Open.Done[rapid.IntRange(0, want.Open.Count-1).Draw(t, "done")] = true
		stored := want.Value().(*types.AttributeValueMemberM)
		item := lockkit.Item{lockitem.AttrCursor: stored}
		if got, err := wire.ReadCursor(item); err != nil || got != want || stored.Value["data"] != nil {
			t.Fatalf("got %+v, %v, want %+v without a data key", got, err, want)
		}
		key := rapid.SampledFrom([]string{"parts", "floor", "since", "from", "final"}).Draw(t, "damaged")
		stored.Value[key] = &types.AttributeValueMemberN{Value: "1.5"}
		if got, err := wire.ReadCursor(item); err == nil {
			t.Fatalf("accepted an invalid %s: %+v", key, got)
		}
	})
}
