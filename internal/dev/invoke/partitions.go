package invoke

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/solotick/solotick/internal/toolkit/show"
)

// A correct job may be unable to finish with one partition, as when its final handler expects a row from each.
var (
	errUnrepeatable = errors.New("identical runs had different amounts of work")
	errWaits        = errors.New("the handler asked to wait")
	errTooSlow      = errors.New("the tick took much longer than with all partitions")
)

// comparisonSlack is added to the time limit of the tick with one partition, for a busy machine.
const comparisonSlack = 20 * time.Second

func (o Options) hasPartitions() bool { return o.Functions[0].Spec.Partitions > 1 }

// comparePartitions runs the tick with one partition, and prints how the result compares with the baseline.
// It only warns, because a correct job can look like a wrong one. It returns an error only if ctx is canceled.
func (o Options) comparePartitions(ctx context.Context, input []byte, all baseline) error {
	c := comparison{partitions: o.Functions[0].Spec.Partitions, all: all}
	// If the partitions lost work, one partition has up to that many times as much.
	limit := time.Duration(c.partitions)*all.duration + comparisonSlack

	err := errUnrepeatable
	if all.repeatable {
		c.one, err = o.runOnePartition(ctx, input, limit)
	}

	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case err != nil:
		fmt.Fprintf(o.Response, "one partition: not compared, because %v\n", err)
	default:
		fmt.Fprintln(o.Response, c)
	}
	return nil
}

// runOnePartition runs a trial with one partition. It gives up if the handler asks for a long wait. A short
// wait or a polling handler does not end its run, so the trial also has a time limit.
func (o Options) runOnePartition(ctx context.Context, input []byte, limit time.Duration) (trial, error) {
	ctx, stop := context.WithTimeoutCause(ctx, limit, errTooSlow)
	defer stop()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)

	o.OnePartition = true
	o.onWait = func() { cancel(errWaits) }
	one, err := o.crashAfter(ctx, crashPoint{}, input)
	switch {
	case ctx.Err() != nil:
		return one, context.Cause(ctx)
	case err == nil && !o.completed(one.last):
		return one, fmt.Errorf("the tick did not complete: %s", show.CleanJSON(bytes.TrimSpace(one.last.Payload)))
	}
	return one, err
}

// comparison holds the results of one tick with all of a job's partitions and with one partition. Their
// tables need not be equal, because each partition can have its own staging rows or subtotals.
type comparison struct {
	partitions int
	all        baseline
	one        trial
}

// losesWork reports whether the partitions together did less than one partition.
func (c comparison) losesWork() bool {
	if c.all.changed < c.one.changed {
		return true
	}

	// Checkpoints show the items of a job that calls an API. A page is a checkpoint only if it has no
	// writes, which depends on how the rows are divided, so the total must be lower too.
	fewerCheckpoints := c.all.checkpoints < c.one.checkpoints
	fewerInTotal := c.all.checkpoints+len(c.all.writes) < c.one.checkpoints+len(c.one.writes)
	return fewerCheckpoints && fewerInTotal
}

// repeatsWork reports whether each further partition repeated most of one partition's writes, and so left
// the same number of items with other values.
func (c comparison) repeatsWork() bool {
	extraPerPartition := float64(c.all.written-c.one.written) / float64(c.partitions-1)
	repeatsMostWrites := extraPerPartition > float64(c.one.written)/2
	return repeatsMostWrites && c.all.tables.size() == c.one.tables.size() && c.difference() != ""
}

func (c comparison) difference() string {
	return c.all.difference(c.one.tables, c.all.tables)
}

// counts describes the amount of work in a trial.
func (w *trial) counts() string {
	return fmt.Sprintf("writes %d, changed items %d, checkpoints without writes %d", w.written, w.changed, w.checkpoints)
}

// String describes what the comparison saw.
func (c comparison) String() string {
	switch {
	case c.losesWork():
		unit, all, one := "changed items", c.all.changed, c.one.changed
		if all >= one {
			unit, all, one = "checkpoints", c.all.checkpoints, c.one.checkpoints
		}
		return fmt.Sprintf("Warning: %d partitions did less work than one partition (%s: %d instead of %d). "+
			"Do not filter a Scan segment with `owns`, and set `partitioned` instead of `shared` if you pass a segment to `items`.", c.partitions, unit, all, one)
	case c.repeatsWork():
		return fmt.Sprintf("Warning: %d partitions made more writes than one partition (%d instead of %d), and left different data: %s. "+
			"Unless these items count pages or partitions, check that the partitions together process each row exactly once.",
			c.partitions, c.all.written, c.one.written, show.Clean(c.difference()))
	default:
		// Repeated work can look correct here, as when the writes are idempotent, so the user gets the counts.
		return fmt.Sprintf("%d partitions: %s; one partition: %s. Each partition can add a few writes and checkpoints, but should not repeat those of the others.",
			c.partitions, c.all.counts(), c.one.counts())
	}
}
