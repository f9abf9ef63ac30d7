package fence_test

import (
	"net/http"
	"testing"

	"github.com/solotick/solotick/lockkit/fence"
)

func TestOnlyOuterAuthenticationProtectsMark(t *testing.T) {
	var outside, inside fence.MemoryStore
	for name, tc := range map[string]struct {
		store   *fence.MemoryStore
		handler http.Handler
		mark    int64
	}{
		"outside": {&outside, authenticate("key", fence.Handler(&outside, &cache{})), 0},
		"inside":  {&inside, fence.Handler(&inside, authenticate("key", &cache{})), 99},
	} {
		t.Run(name, func(t *testing.T) {
			if got := put(t, tc.handler, "page", "99").Code; got != http.StatusUnauthorized {
				t.Errorf("status %d, want 401", got)
			}
			if got := tc.store.Highest("/cache/a"); got != tc.mark {
				t.Errorf("mark %d, want %d", got, tc.mark)
			}
		})
	}
}
