package timeline

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/lockkit/singleton"
)

// merged counts the invocations and finished partitions that were combined into one history entry.
type merged struct{ invocations, partitionsDone int }

// MergeContinuations combines the continued and completed runs of each tick into one entry.
// Failures and other events remain separate. The entries must be ordered by tick, newest first.
func MergeContinuations(entries iter.Seq2[Entry, error]) iter.Seq2[Entry, error] {
	return func(yield func(Entry, error) bool) {
		var tick []Entry
		flush := func() bool {
			for _, e := range tick {
				if !yield(e, nil) {
					return false
				}
			}
			tick = tick[:0]
			return true
		}
		for e, err := range entries {
			if err != nil {
				yield(Entry{}, err)
				return
			}
			if len(tick) > 0 && !tick[0].Detail.About().Tick.Equal(e.Detail.About().Tick) {
				if !flush() {
					return
				}
			}
			tick = addRun(tick, e)
		}
		flush()
	}
}

// progressOf returns the run in e, and reports whether the run continued or completed a tick.
func progressOf(e Entry) (events.RunEnded, bool) {
	r, is := e.Detail.(events.RunEnded)
	return r, is && !r.Tick.IsZero() && (r.Outcome == string(singleton.Continued) || r.Outcome == string(singleton.Completed))
}

// addRun adds e to the history entries of one tick, which arrive newest first. Runs that continued
// or completed the tick are merged into a single entry. Each forced rerun gets a separate entry.
func addRun(tick []Entry, e Entry) []Entry {
	run, is := progressOf(e)
	if !is {
		return append(tick, e)
	}

	e.invocations = 1
	if run.PartitionDone {
		e.partitionsDone = 1
	}

	i := len(tick) - 1 // the entry to merge with, or -1
	for ; i >= 0; i-- {
		if r, is := progressOf(tick[i]); is && r.RunsTick.Equal(run.RunsTick) && r.Forced == run.Forced {
			break
		}
	}
	switch {
	case run.Forced && (i < 0 || run.Outcome == string(singleton.Completed)):
		return append(tick, e)
	case i < 0:
		// Put the merged entry first, so that --limit cannot cut it off if the tick has many
		// failures.
		return slices.Insert(tick, 0, e)
	}

	sum, _ := progressOf(tick[i])
	// The merged entry shows the run that completed the tick, or else the newest run.
	newestSoFar := sum.Outcome != string(singleton.Completed) && run.At.After(sum.At)
	if run.Outcome == string(singleton.Completed) || newestSoFar {
		sum, run = run, sum
	}

	sum.WorkedMS += run.WorkedMS
	counts := map[string]int64{}
	maps.Copy(counts, sum.Counts)
	for name, n := range run.Counts {
		counts[name] += n
	}
	sum.Counts = counts

	tick[i].Detail = sum
	tick[i].By = cmp.Or(tick[i].By, e.By)
	tick[i].invocations++
	tick[i].partitionsDone += e.partitionsDone
	return tick
}

// describeMerged returns the DETAILS column for combined runs.
func describeMerged(e Entry, last events.RunEnded) string {
	text := show.Invocations(e.invocations)
	if last.Partitions > 0 {
		text += fmt.Sprintf(", %d of %d partitions done", e.partitionsDone, last.Partitions)
	}
	if e.By != "" {
		text += ", run by " + e.By
	}
	if last.Forced {
		text += ", forced"
	}
	return strings.Join(append([]string{text}, describeCounts(last.Counts)...), ", ")
}

// describeStep returns a label such as "partition 2" or "final step" for a run of a partitioned
// job. It returns "" for any other run.
func describeStep(partition *int, partitions int, final bool) string {
	switch {
	case partition != nil:
		return fmt.Sprint("partition ", *partition)
	case final:
		return "final step"
	case partitions > 0:
		return "started the partitions"
	}
	return ""
}
