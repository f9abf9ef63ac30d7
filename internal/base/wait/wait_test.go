package wait

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestRetryDoublesDelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began, attempts := time.Now(), 0
		Retry(t.Context(), time.Second, func() bool { attempts++; return attempts == 4 })
		if took := time.Since(began); attempts != 4 || took != 7*time.Second {
			t.Errorf("%d attempts in %s", attempts, took)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		attempts = 0
		Retry(ctx, time.Second, func() bool { attempts++; return false })
		if attempts != 2 {
			t.Errorf("%d attempts before cancellation", attempts)
		}
	})
}
