package cost

import (
	"fmt"
	"math"
	"testing"

	"github.com/solotick/solotick/lockkit/singleton/job"
)

// TestLargeScanTable calculates the documented cost of processing 100 million items, with the
// assumptions in docs/cost.md.
func TestLargeScanTable(t *testing.T) {
	const (
		millions, pageSize, pageSeconds, memoryGB = 100.0, 99.0, 0.1, 0.25

		pages        = millions / pageSize
		items        = millions*2*writeUnit + pages*12.5*readUnit // an eventually consistent read of 99 KB
		continuation = invocation + 2*storedEvent + 3*2*writeUnit + 4*readUnit
	)
	var rows []string
	for _, partitions := range []float64{1, 16, 100} {
		seconds := pages * 1e6 * pageSeconds / partitions
		runs := math.Ceil(seconds / (job.DefaultTimeout - job.DefaultReserve).Seconds())
		rows = append(rows, fmt.Sprintf("| %.0f | %.1f h | %.0f | %.0f | $%.2f | $%.2f | $%.2f | $%.3f |",
			partitions, (seconds+runs)/3600, runs*partitions, partitions*2*pageSize/pageSeconds,
			items, pages*4*writeUnit, pages*pageSeconds*memoryGB*gbSecond, runs*partitions*continuation/1e6))
	}
	checkTable(t, "scan", "| Partitions | Total time | Invocations | Write units per second | Item read and write cost | Checkpoint cost | Lambda cost | Continuation cost |", rows...)
}
