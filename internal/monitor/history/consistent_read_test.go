package history_test

import (
	"bytes"
	"slices"
	"testing"

	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

// The emulators always read consistently, so only the request can show a missing flag.
func TestUpdateWatchedReadsConsistentlyAfterConflict(t *testing.T) {
	db, s := store(t)
	db.Inject(dynamotest.Fault{Operation: "PutItem", Kind: dynamotest.FaultError, Code: "ConditionalCheckFailedException"})

	var consistent []bool
	db.Inject(dynamotest.Fault{Operation: "GetItem", Match: func(r dynamotest.FaultRequest) bool {
		consistent = append(consistent, bytes.Contains(r.Body, []byte(`"ConsistentRead":true`)))
		return false
	}})

	if _, err := s.UpdateWatched(t.Context(), "export", func(history.Watched) history.Watched { return history.Watched{Since: noon} }); err != nil {
		t.Fatal(err)
	}
	if want := []bool{false, true}; !slices.Equal(consistent, want) {
		t.Errorf("the reads have ConsistentRead %v, want %v", consistent, want)
	}
}
