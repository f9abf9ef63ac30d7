package runapi

import (
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/lockkit/singleton"
)

func TestCommitThroughSDK(t *testing.T) {
	w := newFixture(t)
	for _, want := range []singleton.Outcome{singleton.Completed, singleton.Duplicate} {
		res, err := w.run(noon, func(*singleton.Run) error {
			_, err := w.sdk("/commit").TransactWriteItems(t.Context(), &dynamodb.TransactWriteItemsInput{TransactItems: []types.TransactWriteItem{add("a")}})
			return err
		})
		if err != nil || res.Outcome != want {
			t.Errorf("got %s, %v, want %s", res.Outcome, err, want)
		}
		if n := w.n("a"); n != "1" {
			t.Errorf("item written %q times, want 1", n)
		}
	}
}
