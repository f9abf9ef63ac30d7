package main

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestWriteZonesAddsOtherSpellings(t *testing.T) {
	dir := t.TempDir()
	if err := writeZones(dir); err != nil {
		t.Fatal(err)
	}

	for _, name := range []string{"Utc", "europe/berlin", "AMERICA/NEW_YORK"} {
		data, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := time.LoadLocationFromTZData(name, data); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}
