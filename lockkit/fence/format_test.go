package fence_test

import (
	"testing"

	"github.com/solotick/solotick/internal/repo/stored"
	"github.com/solotick/solotick/lockkit/fence"
)

// With another name, a resource would lose its mark and accept stale writes. The tests in
// integration/sqlfence run the statements on this schema.
func TestStoredFormatOfMarks(t *testing.T) {
	stored.Values(t, map[string]string{
		"fence": fence.DefaultAttribute,
		"CREATE TABLE IF NOT EXISTS fencing_marks (resource TEXT PRIMARY KEY, token BIGINT NOT NULL)": fence.Marks{}.Schema(),
	})
}
