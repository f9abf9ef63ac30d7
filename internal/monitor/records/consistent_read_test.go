package records

import (
	"bytes"
	"testing"

	"github.com/solotick/solotick/lockkit/dynamotest"
)

// The emulators always read consistently, so this table rejects a read without the flag.
func TestRecordReadsAreConsistent(t *testing.T) {
	s, db := newStore(t)
	db.Inject(dynamotest.Fault{Kind: dynamotest.FaultError, Code: "InconsistentRead", Count: -1, Match: func(r dynamotest.FaultRequest) bool {
		return !bytes.Contains(r.Body, []byte(`"ConsistentRead":true`))
	}})

	if _, err := s.Ledger(t.Context(), "export", true); err != nil {
		t.Error(err)
	}
	if _, err := s.Closures(t.Context(), "export"); err != nil {
		t.Error(err)
	}
}
