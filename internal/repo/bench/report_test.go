//go:build bench

package bench

import (
	"cmp"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// The names of the goals. Resource usage is reported but has no goal.
const (
	goalRequests   = "requests"
	goalTakeover   = "takeover"
	goalWait       = "billed wait"
	goalContention = "contention"
	goalPolling    = "short waits"
	goalConflicts  = "conflicts"
	goalLeases     = "many leases"
	goalDeadLocks  = "dead locks"
	goalWrapper    = "wrapper"
	goalColdGo     = "cold Go"
	goalColdPython = "cold Python"
	goalPartitions = "partitions"
	goalSQL        = "SQL pages"
	goalPgxPages   = "pgx pages"
	goalCleanup    = "cleanup"
	goalOutbox     = "outbox"
	goalOutboxTie  = "outbox tie"
	goalOutboxIdle = "outbox idle"
	goalOutboxRAM  = "outbox RAM"
	goalFleet      = "fleet"
	usage          = "usage"
)

// scaled returns the full value, or the short value if the -short flag is set.
func scaled[T any](full, short T) T {
	if testing.Short() {
		return short
	}
	return full
}

// row is one line of the results table. A goal is met if all its rows pass.
type row struct {
	goal     string
	what     string
	want     string
	measured string
	verdict  verdict
}

type verdict int

const (
	holds verdict = iota
	missed
	control // a reference measurement without a goal
)

func check(ok bool) verdict {
	if ok {
		return holds
	}
	return missed
}

var table struct {
	sync.Mutex
	rows []row
}

// report adds a row to the table. It also prints the row as progress, because the full
// benchmark takes minutes.
func report(t *testing.T, r row) {
	t.Helper()
	table.Lock()
	defer table.Unlock()
	table.rows = append(table.rows, r)
	fmt.Fprintf(os.Stderr, "%s %s: %s\n", r.goal, strings.TrimSpace(r.what), r.measured)
}

// printTable prints the results, followed by the number of goals met.
func printTable(rows []row) {
	slices.SortStableFunc(rows, func(a, b row) int { return cmp.Compare(a.goal, b.goal) })
	rows = append([]row{{what: "what", want: "goal", measured: "measured"}}, rows...)
	var what, want, measured int
	for _, r := range rows {
		what, want, measured = max(what, len(r.what)), max(want, len([]rune(r.want))), max(measured, len([]rune(r.measured)))
	}
	failed, goals := map[string]bool{}, map[string]bool{}
	for i, r := range rows {
		result := map[verdict]string{holds: "holds", missed: "MISSED", control: ""}[r.verdict]
		if i == 0 {
			result = ""
		} else if r.verdict != control {
			goals[r.goal] = true
			failed[r.goal] = failed[r.goal] || r.verdict == missed
		}
		line := fmt.Sprintf("%-11s %-*s  %-*s  %-*s  %s", r.goal, what, r.what, want, r.want, measured, r.measured, result)
		fmt.Println(strings.TrimRight(line, " "))
	}
	hold := 0
	for goal := range goals {
		if !failed[goal] {
			hold++
		}
	}
	fmt.Printf("%d of %d goals hold\n", hold, len(goals))
}

var seed = flag.Uint64("seed", 1, "seed for arrival times, crashes and latencies")

func TestMain(m *testing.M) {
	flag.Parse()
	slog.SetDefault(slog.New(slog.DiscardHandler)) // every takeover would log a line
	code := m.Run()
	fmt.Printf("seed %d\n", *seed)
	if !testing.Short() {
		printTable(table.rows)
	}
	if code != 0 {
		fmt.Println("INCOMPLETE: a measurement failed, so some goals may be missing; see FAIL above")
	}
	os.Exit(code)
}

// leases are the lease durations to measure.
var leases = []time.Duration{3 * time.Second, 10 * time.Second, 30 * time.Second}

// stats holds the median and maximum of a sample.
type stats struct{ median, max float64 }

func summary(x []float64) stats { return stats{median(x), slices.Max(x)} }

func median(x []float64) float64 {
	x = slices.Sorted(slices.Values(x))
	return x[len(x)/2]
}

func (f stats) String() string { return fmt.Sprintf("median %.3f, max %.3f", f.median, f.max) }

// within reports whether f meets the limit after rounding to the printed precision.
func (f stats) within(limit stats) bool {
	return f.median <= limit.median && f.max <= limit.max
}

func ratio(a, b time.Duration) float64 { return float64(a) / float64(b) }
