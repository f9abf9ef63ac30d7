package records

import (
	"reflect"
	"testing"

	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/repo/stored"
)

// The format test of package health has the records in these items.

func storeOf(t *testing.T, table stored.Table) *Store {
	t.Helper()
	s, err := New(table.Client, history.Config{Table: stored.TableName, PartitionKey: "pk", SortKey: "sk"})
	must(t, err)
	return s
}

func TestStoredFormatOfLedgerItem(t *testing.T) {
	literal := stored.Item{"pk": "RUN#export", "sk": "#unfinished", "event": "#unfinished", "detail": "record"}
	want := health.EncodedLedger{Record: "record"}

	written := stored.NewTable(t)
	must(t, storeOf(t, written).UpdateLedger(t.Context(), "export", health.EncodedLedger{}, func(health.EncodedLedger) health.EncodedLedger { return want }))
	written.Want(literal)

	if got, err := storeOf(t, stored.NewTable(t, literal)).Ledger(t.Context(), "export", false); err != nil || got != want {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
}

func TestStoredFormatOfMissedItem(t *testing.T) {
	table := stored.NewTable(t, stored.Item{"pk": "RUN#export", "sk": "#missed", "event": "#missed", "detail": "record"})
	if got, err := storeOf(t, table).Ledger(t.Context(), "export", true); err != nil || got.EarlierFormat != "record" {
		t.Errorf("got %+v, %v, want the record", got, err)
	}
}

// With another key, an upgrade would list every closed tick as missed again, and advise its rerun.
func TestStoredFormatOfClosuresItem(t *testing.T) {
	want := health.Closures{{First: hour(1), Last: hour(1), At: hour(3)}, {First: hour(2), Last: hour(2), At: hour(3)}}
	literal := stored.Item{"pk": "RUN#export", "sk": "#closed", "event": "#closed", "detail": stored.Encode(t, want)}

	written := stored.NewTable(t)
	for _, closure := range want {
		must(t, storeOf(t, written).Close(t.Context(), "export", closure))
	}
	written.Want(literal)

	if got, err := storeOf(t, stored.NewTable(t, literal)).Closures(t.Context(), "export"); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
}
