//go:build postgres

package sqlfence_test

import (
	"testing"

	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// withPostgresCounter is like withCounter. Virtual time does not advance during a statement, so the
// scenario's transactions must not wait for each other.
func withPostgresCounter(t *testing.T, scenario func(c counter)) {
	t.Helper()
	address := newPostgresDatabase(t, "SOLOTICK_POSTGRES")
	singletontest.Test(t, func(w *singletontest.World) {
		c := counter{w, open(w.T, "postgres", address), control.New(w.Process().Locks())}
		execute(w.T, c.db, "CREATE TABLE written (n INT, rowid SERIAL)")
		scenario(c)
	})
}

func TestPostgresSQLPagesResumesGapAfterRowsAreReused(t *testing.T) {
	testGapAfterRowsAreReused(t, withPostgresCounter)
}

func TestPostgresSQLPagesRerunWritesPagesThatFailedRestartCleared(t *testing.T) {
	testFailedRestart(t, withPostgresCounter)
}
