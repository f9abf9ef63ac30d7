//go:build compat

package compat

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
)

// schemas returns the published event schemas.
func schemas(t *testing.T) map[string]json.RawMessage {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(repository, "events", "schema", "*.json"))
	if err != nil || len(files) == 0 {
		t.Fatalf("there are no schemas: %v", err)
	}
	all := map[string]json.RawMessage{}
	for _, file := range files {
		if all[filepath.Base(file)], err = os.ReadFile(file); err != nil {
			t.Fatal(err)
		}
	}
	return all
}

func readSchemas(t *testing.T, recorded map[string]json.RawMessage) {
	t.Helper()
	for _, problem := range regressions("schema", plain(t, recorded), plain(t, schemas(t))) {
		t.Error(problem)
	}
}
