// These tests of lockkit/fence need SQL drivers, which the root module must not require.
package sqlfence_test

import (
	"database/sql"
	"testing"

	"github.com/solotick/solotick/internal/repo/fencetest"
	"github.com/solotick/solotick/lockkit/fence"
)

const exact, greatest = fencetest.Exact, fencetest.Greatest

func TestGuaranteeSQLTokensAreExact(t *testing.T) {
	db := newSQLite(t)
	fencetest.CheckExact(t, map[string]func(id string, token int64) error{
		"column": func(id string, token int64) error { return putStatus(t.Context(), db, id, "closed", token) },
		"marks": func(id string, token int64) error {
			return inTransaction(t.Context(), db, func(tx *sql.Tx) error { return fence.Marks{}.Raise(t.Context(), tx, id, token) })
		},
	})
}
