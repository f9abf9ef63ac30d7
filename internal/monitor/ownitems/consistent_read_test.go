package ownitems

import (
	"bytes"
	"testing"

	"github.com/solotick/solotick/lockkit/dynamotest"
)

// The emulators always read consistently, so this table rejects a read without the flag.
func TestQueryIsConsistent(t *testing.T) {
	db := dynamotest.New()
	table := Table{Client: db.Client(), Name: "locks", PartitionKey: "pk", SortKey: "sk"}
	if err := dynamotest.CreateTable(t.Context(), table.Client, table.Name, "pk", "sk"); err != nil {
		t.Fatal(err)
	}
	db.Inject(dynamotest.Fault{Kind: dynamotest.FaultError, Code: "InconsistentRead", Match: func(r dynamotest.FaultRequest) bool {
		return !bytes.Contains(r.Body, []byte(`"ConsistentRead":true`))
	}})

	if _, err := Query[int](t.Context(), table, "list", "record"); err != nil {
		t.Error(err)
	}
}
