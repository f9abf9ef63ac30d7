package when

import (
	"strings"
	"testing"
	"time"
)

func TestRangeRejectsReversedEnds(t *testing.T) {
	now := time.Date(2026, 12, 20, 21, 53, 0, 0, time.UTC)
	for _, c := range [][2]string{{"21:48", "21:44"}, {"2026-12-20 21:48", "21:44"}, {"5m", "21:44"}, {"21:55", "21:51"}, {"2026-12-20", "2026-12-19"}} {
		if _, _, err := Range(c[0], c[1], time.UTC, now); err == nil || !strings.Contains(err.Error(), "before --from") || !strings.Contains(err.Error(), "swap") {
			t.Errorf("from %s to %s: %v", c[0], c[1], err)
		}
	}
	first, last, err := Range("23:50", "00:10", time.UTC, now)
	if err != nil || !first.Equal(time.Date(2026, 12, 19, 23, 50, 0, 0, time.UTC)) || !last.Equal(time.Date(2026, 12, 20, 0, 10, 0, 0, time.UTC)) {
		t.Errorf("across midnight: %s to %s, %v", first, last, err)
	}
}
