//go:build compat

package compat

import (
	"crypto/rand"
	"net/url"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
)

// newSchema creates a schema on the server of .ci/with-postgres, runs the statements in it, and returns its URL.
func newSchema(t *testing.T, statements string) string {
	t.Helper()
	host := strings.TrimPrefix(strings.Fields(toolVariable(t, "SOLOTICK_POSTGRES"))[0], "host=")
	schema := "s" + strings.ToLower(rand.Text())
	address := "postgresql://postgres@/postgres?" + url.Values{"host": {host}, "port": {"5432"}, "options": {"-csearch_path=" + schema}}.Encode()

	query[any](t, address, "CREATE SCHEMA "+schema+"; "+statements, pgx.QueryExecModeSimpleProtocol)
	return address
}

// query runs SQL, and returns the only column of its rows.
func query[T any](t *testing.T, address, statement string, args ...any) []T {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), address)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(t.Context())

	rows, _ := conn.Query(t.Context(), statement, args...) // CollectRows returns the error
	values, err := pgx.CollectRows(rows, pgx.RowTo[T])
	if err != nil {
		t.Fatal(err)
	}
	return values
}
