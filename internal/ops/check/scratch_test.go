package check

import (
	"testing"
	"testing/synctest"

	"github.com/solotick/solotick/internal/contract/permission"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

func TestTransactionIsRetriedAfterConflict(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAccount(t)
		a.db.Inject(dynamotest.Fault{Operation: "TransactWriteItems", Kind: dynamotest.FaultConflict, Count: 2})

		if f := a.check("held-check")[0]; f.Result != Held {
			t.Errorf("got %+v, want the check to pass", f)
		}
	})
}

func TestDeleteTableWaitsForCreation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAccount(t)
		s := &Stack{AWS: a.services()}
		table := permission.Scratch(stack)
		if err := s.createTable(t.Context(), table); err != nil {
			t.Fatal(err)
		}
		a.db.Inject(dynamotest.Fault{Operation: "DeleteTable", Kind: dynamotest.FaultError, Code: "ResourceInUseException", Count: 3})

		if err := s.deleteTable(t.Context(), table); err != nil {
			t.Error(err)
		}
	})
}
