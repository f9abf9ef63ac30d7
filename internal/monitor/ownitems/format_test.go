package ownitems

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/stored"
)

func tableOf(table stored.Table) Table {
	return Table{Client: table.Client, Name: stored.TableName, PartitionKey: "pk", SortKey: "sk"}
}

func TestStoredFormatOfValues(t *testing.T) {
	single := stored.Item{"pk": "single", "sk": "value", "value": "true"}
	longKey := stored.Item{"pk": "list", "sk": "sha256:011cc8dcade24f43d2d7f95605d8481da1d0b86475def49be02bfc20cee86e65", "record": "1"}

	written := stored.NewTable(t)
	setErr := tableOf(written).Set(t.Context(), "single", true)
	putErr := tableOf(written).Put(t.Context(), "list", strings.Repeat("k", 1025), "record", 1)
	if err := errors.Join(setErr, putErr); err != nil {
		t.Fatal(err)
	}
	written.Want(single, longKey)

	table := stored.NewTable(t, single)
	if got, err := Get[bool](t.Context(), tableOf(table), "single"); err != nil || !got {
		t.Errorf("Get returned %t, %v, want true", got, err)
	}
	if got, err := Read[bool](t.Context(), tableOf(table), "single"); err != nil || !got {
		t.Errorf("Read returned %t, %v, want true", got, err)
	}

	if err := tableOf(table).Clear(t.Context(), "single"); err != nil {
		t.Fatal(err)
	}
	table.Want()
}

func TestStoredFormatOfTurn(t *testing.T) {
	table := stored.NewTable(t, stored.Item{"pk": "turn", "sk": "writer", "until": 2})
	take := func(now int64) {
		if _, err := tableOf(table).TakeTurn(t.Context(), "turn", "writer", time.UnixMilli(now), time.UnixMilli(3)); err != nil {
			t.Fatal(err)
		}
	}

	take(1)
	table.Want(stored.Item{"pk": "turn", "sk": "writer", "until": 2})

	take(2)
	table.Want(stored.Item{"pk": "turn", "sk": "writer", "until": 3})

	tableOf(table).EndTurn(t.Context(), "turn", "writer", time.UnixMilli(3))
	table.Want()
}
