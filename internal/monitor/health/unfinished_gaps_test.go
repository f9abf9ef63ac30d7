package health

import (
	"slices"
	"testing"
)

func TestRerunCoversGapOnlyFromItsStart(t *testing.T) {
	gap := func(from int) []storedGap {
		return []storedGap{{From: clockAt(from).UnixMilli(), To: clockAt(5).UnixMilli()}}
	}
	for _, c := range []struct {
		since, tick int
		want        []storedGap
	}{
		{2, 5, nil},
		{2, 3, gap(3)},
		{3, 5, gap(2)},
		{0, 1, gap(2)},
	} {
		l := ledger{Gaps: gap(2)}
		l.coverGaps(clockAt(c.since), clockAt(c.tick))
		if !slices.Equal(l.Gaps, c.want) {
			t.Errorf("rerun from %d to %d: gaps = %v, want %v", c.since, c.tick, l.Gaps, c.want)
		}
	}
}
