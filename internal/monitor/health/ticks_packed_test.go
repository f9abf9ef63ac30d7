package health

import (
	"slices"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/seed"
)

func TestPackedTicksKeepAllEvidence(t *testing.T) {
	rng := seed.Rand(t)
	m := missedTick{due: ledgerStart}
	changes := []func(){
		func() { m.due = m.due.Add(time.Duration(rng.IntN(100)) * time.Second) },
		func() { m.cause = []string{"", CauseFailed, CausePaused}[rng.IntN(3)] },
		func() { m.times = &timetable{} },
		func() { m.passed = m.due },
		func() { m.mayHaveRun = !m.mayHaveRun },
		func() { m.waived = !m.waived },
		func() { m.retryMissing = !m.retryMissing },
	}

	var ticks tickList
	for range 200 {
		packed := ticks.pack()
		if got := packed.unpack(); !slices.Equal(got, ticks) {
			t.Fatalf("packed %v, but unpacked %v", ticks, got)
		}

		changes[rng.IntN(len(changes))]()
		for range rng.IntN(5) {
			m.due = m.due.Add(time.Minute)
			ticks = append(ticks, m)
		}
	}
}
