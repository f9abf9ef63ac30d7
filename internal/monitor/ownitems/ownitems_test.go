package ownitems

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/solotick/solotick/lockkit/dynamotest"
)

func TestTakeTurnRecognizesOnlyItsOwnWrite(t *testing.T) {
	for name, tc := range map[string]struct {
		otherTurn time.Duration // the length of another instance's turn, if any
		retried   bool
		want      bool
	}{
		"retry after an applied write": {retried: true, want: true},
		"retry during another turn":    {otherTurn: time.Hour, retried: true},
		"another turn with same end":   {otherTurn: time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				db := dynamotest.New()
				table := Table{Client: db.Client(), Name: "locks", PartitionKey: "pk", SortKey: "sk"}
				if err := dynamotest.CreateTable(t.Context(), table.Client, table.Name, "pk", "sk"); err != nil {
					t.Fatal(err)
				}

				now := time.Now()
				if tc.otherTurn > 0 {
					if _, err := table.TakeTurn(t.Context(), "turn", "writer", now, now.Add(tc.otherTurn)); err != nil {
						t.Fatal(err)
					}
				}
				if tc.retried {
					db.Inject(dynamotest.Fault{Kind: dynamotest.FaultDropAnswer})
				}

				taken, err := table.TakeTurn(t.Context(), "turn", "writer", now, now.Add(time.Minute))
				if err != nil || taken != tc.want {
					t.Errorf("TakeTurn returned %t, %v, want %t", taken, err, tc.want)
				}
			})
		})
	}
}
