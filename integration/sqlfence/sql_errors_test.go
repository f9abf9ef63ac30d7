package sqlfence_test

import (
	"context"
	"errors"
	"testing"

	"modernc.org/sqlite"

	"github.com/solotick/solotick/lockkit/fence"
)

func TestSQLStoreRunsNoEffectWithoutItsTable(t *testing.T) {
	store := &fence.SQLStore{DB: newSQLite(t).DB, Marks: fence.Marks{Table: "missing"}}

	err := store.Do(t.Context(), row(), 1, func(context.Context) error {
		t.Error("the effect ran without a fence")
		return nil
	})
	if _, ok := errors.AsType[*sqlite.Error](err); !ok {
		t.Errorf("got %v, want the database's error", err)
	}
}
