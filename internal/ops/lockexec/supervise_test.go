package lockexec

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
)

// chainedFilters simulates a slow filter that forks another filter just before it exits.
type chainedFilters struct {
	tree
	began time.Time
}

func (chainedFilters) killWatchdogs() {}

func (c chainedFilters) filters() (names []string, starting bool) {
	switch elapsed := time.Since(c.began); {
	case elapsed < 2*time.Second:
		return []string{"sort"}, false
	case elapsed < 2100*time.Millisecond:
		return nil, true
	case elapsed < 3*time.Second:
		return []string{"gzip"}, false
	default:
		return nil, false
	}
}

func TestWaitForFiltersIncludesFilterThatStartsLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client := locktest.New().Client()
		if err := locktest.CreateTable(t.Context(), client, "locks", "pk", "sk"); err != nil {
			t.Fatal(err)
		}
		locks, err := lockkit.New(client, "locks")
		if err != nil {
			t.Fatal(err)
		}
		lease, err := locks.Acquire(t.Context(), "backup", time.Minute)
		if err != nil {
			t.Fatal(err)
		}
		defer lease.Release(t.Context())

		began := time.Now()
		s := supervisor{Command: Command{Grace: time.Minute}, tree: chainedFilters{began: began}, lease: lease}
		s.waitForFilters()
		if waited := time.Since(began); waited != 3*time.Second {
			t.Errorf("waited %s, but the last filter ends after 3s", waited)
		}
	})
}
