package wait

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestRetryDoublesDelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began, tries := time.Now(), 0
		Retry(t.Context(), time.Second, func() bool { tries++; return tries == 4 })
		if took := time.Since(began); tries != 4 || took != 7*time.Second {
			t.Errorf("%d attempts in %s", tries, took)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		tries = 0
		Retry(ctx, time.Second, func() bool { tries++; return false })
		if tries != 2 {
			t.Errorf("%d attempts before cancellation", tries)
		}
	})
}
