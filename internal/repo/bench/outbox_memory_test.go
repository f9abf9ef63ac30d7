//go:build bench && linux

package bench

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"testing"
	"time"
)

var lastMessage = flag.Int("messages", 25_000, "number of the million due rows that OutboxMemory sends; 995000 takes many minutes")

// TestOutboxMemory sends only the first of the due rows, and extends the growth of the live heap to the others. Both
// measurements are at the same place in their lists.
func TestOutboxMemory(t *testing.T) {
	const goalMB = 64
	rows, first, last := scaled(1_000_000, 200), scaled(15_000, 20), scaled(*lastMessage, 40)
	binary := build(t, "internal/repo/bench/testdata/outbox")

	oldest := time.Now().Add(-time.Hour)
	newDatabase(t, 0, 0, messagesTable).fillMessages(rows, oldest)
	url, _ := newDueTable(t, rows, oldest).serve()

	for _, store := range []string{"postgres", "dynamo"} {
		cmd := exec.CommandContext(t.Context(), binary, "-store="+store, "-endpoint="+url, "-locks="+lockTable, fmt.Sprint("-first=", first), fmt.Sprint("-last=", last))
		cmd.Env = append(os.Environ(), "GOGC=100", "GOMAXPROCS=2") // as on Lambda
		cmd.Stderr = os.Stderr
		out, err := cmd.Output()

		var firstHeap, lastHeap float64
		_, scanErr := fmt.Sscan(string(out), &firstHeap, &lastHeap)
		found := peakKiB.FindSubmatch(out)
		if err != nil || scanErr != nil || found == nil {
			t.Fatalf("%s: %v, with the output:\n%s", store, err, out)
		}

		kib, _ := strconv.ParseFloat(string(found[1]), 64)
		peak := kib * 1024 / 1e6
		growth := max(lastHeap-firstHeap, 0) / float64(last-first)
		projected := peak + 2*growth*float64(rows-last)/1e6 // the collector lets the heap reach twice its live size

		what := fmt.Sprintf("%s.Outbox, %d due rows: ", store, rows)
		report(t, row{goalOutboxRAM, what + fmt.Sprintf("peak memory until message %d", last), "", fmt.Sprintf("%.0f MB, growing by %.1f B a message", peak, growth), control})
		report(t, row{goalOutboxRAM, what + "projected peak for all", fmt.Sprintf("< %d MB", goalMB), fmt.Sprintf("%.0f MB", projected), check(projected < goalMB)})
	}
}
