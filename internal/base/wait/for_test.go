package wait

import (
	"context"
	"testing"
)

// A select between an expired timer and a canceled context would choose at random.
func TestForWithoutDelayReportsCancellation(t *testing.T) {
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	for range 50 {
		if active, ended := For(t.Context(), 0), For(canceled, 0); !active || ended {
			t.Fatalf("got %t for an active context and %t for a canceled context, want true and false", active, ended)
		}
	}
}
