//go:build compat

package compat

import (
	"errors"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/solotick/solotick/lockkit"
)

func TestClockExpiryReplacesHoldersOfReleases(t *testing.T) {
	files, err := filepath.Glob("testdata/*/tables.json")
	if err != nil || len(files) == 0 {
		t.Fatalf("no recorded releases: %v", err)
	}

	for _, file := range files {
		t.Run(filepath.Base(filepath.Dir(file)), func(t *testing.T) {
			expireHolders(t, decode[map[string]snapshot](t, readFile(t, file)))
		})
	}
}

// expireHolders tries to acquire each recorded holder's lock just before and after it expires.
func expireHolders(t *testing.T, recorded map[string]snapshot) {
	t.Helper()
	const maxSkew = 5 * time.Second

	for _, scenario := range []string{"died while a tick waits", "died when asked to stop", "held by a client without ticks"} {
		synctest.Test(t, func(t *testing.T) {
			left := recorded[scenario]
			w := newWorld(t)
			w.restore(left.Items)
			tryAfter := func(age time.Duration) (*lockkit.Lease, error) {
				time.Sleep(time.Until(left.At.Add(age)))
				process, err := lockkit.New(w.db.Client(), locks, lockkit.WithClockExpiry(maxSkew))
				w.must(err)
				return process.TryAcquire(t.Context(), report.Name, report.Lease)
			}

			if _, err := tryAfter(report.Lease); !errors.Is(err, lockkit.ErrHeld) {
				t.Fatalf("%s, within the skew: got %v, want ErrHeld", scenario, err)
			}

			lease, err := tryAfter(report.Lease + maxSkew + time.Millisecond)
			if err != nil {
				t.Fatalf("%s, after the skew: %v", scenario, err)
			}
			w.must(lease.Release(t.Context()))
		})
	}
}
