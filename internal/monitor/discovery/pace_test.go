package discovery_test

import (
	"cmp"
	"testing"
	"testing/synctest"
	"time"

	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/monitor/discovery"
	"github.com/solotick/solotick/internal/repo/accounttest"
)

func TestNewRequestsDoNotStarveThrottledRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := accounttest.New()
		a.Function("report")
		a.Latency, a.Quota = 100*time.Millisecond, map[string]int{"lambda": 2}
		read := discovery.TagReader(a.Config())
		errs := wait.Each(make([]int, 100), 8, func(int, int) error {
			_, err := read(t.Context(), accounttest.FunctionARN+"report")
			return err
		})
		if err := cmp.Or(errs...); err != nil || a.Throttled == 0 {
			t.Errorf("%d throttled requests, error %v", a.Throttled, err)
		}
	})
}
