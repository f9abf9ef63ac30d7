package acceptance

// This file has the handlers and the data of the drills.

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/solotick/solotick/internal/repo/runtest"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/singleton"
)

// userData outlives any function, trigger, lock or Region. Each due time has three rows to process.
type userData struct {
	calendar func() []simulation.Due

	mu          sync.Mutex
	counts      map[string]int   // how often each row was processed
	tokens      map[[2]int]int64 // the highest token, by partition and number of partitions
	staleTokens int
	badRow      string
	failure     error // of badRow
}

func newUserData(calendar func() []simulation.Due) *userData {
	return &userData{calendar: calendar, counts: map[string]int{}, tokens: map[[2]int]int64{}}
}

func utcText(at time.Time) string { return at.UTC().Format(time.RFC3339) }

func rowsOf(dues ...time.Time) (rows []string) {
	for _, due := range dues {
		rows = append(rows, utcText(due)+"/a", utcText(due)+"/b", utcText(due)+"/c")
	}
	return rows
}

// dues returns the due times after since, up to and including until.
func (u *userData) dues(since, until time.Time) (dues []time.Time) {
	for _, d := range u.calendar() {
		if d.At.After(since) && !d.At.After(until) {
			dues = append(dues, d.At)
		}
	}
	return dues
}

// handleInterval is the handler of a job that catches up. During a bypass, it is a plain handler.
func (u *userData) handleInterval(ctx context.Context, run *singleton.Run) error {
	if run == nil {
		return u.handleTick(ctx, nil)
	}

	if run.HasInterval() { // a run that waits for its start writes nothing
		u.compareToken(run)
	}
	return singleton.Items(ctx, run, singleton.Loop[string]{
		Key: func(row string) string { return row }, Handle: u.handleRow,
		List: func(_ context.Context, after string) ([]string, bool, error) {
			rows := rowsOf(u.dues(runtest.Since(run), run.Tick)...)
			return slices.DeleteFunc(rows, func(row string) bool { return row <= after }), false, nil
		},
		Shared: true,
	})
}

// handleTick processes the rows of one due time.
func (u *userData) handleTick(ctx context.Context, run *singleton.Run) error {
	tick := time.Now()
	if run != nil && !run.Tick.IsZero() {
		u.compareToken(run)
		tick = run.Tick
	}

	dues := u.dues(time.Time{}, tick)
	for _, row := range rowsOf(dues[len(dues)-1]) {
		if err := u.handleRow(ctx, row, ""); err != nil {
			return err
		}
	}
	return nil
}

func (u *userData) compareToken(run *singleton.Run) {
	u.mu.Lock()
	defer u.mu.Unlock()
	partition := [2]int{run.Partition, run.Partitions}
	if run.Token() < u.tokens[partition] {
		u.staleTokens++
	}
	u.tokens[partition] = max(u.tokens[partition], run.Token())
}

// handleRow ignores the idempotency key, as many handlers do. A key would hide a repeat.
func (u *userData) handleRow(_ context.Context, row, _ string) error {
	u.mu.Lock()
	defer u.mu.Unlock()
	if row == u.badRow {
		return u.failure
	}

	u.counts[row]++
	return nil
}

// failAt makes the handlers return an error for a row, until fix is called.
func (u *userData) failAt(row string, err error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.badRow = row
	u.failure = err
}

func (u *userData) fix() { u.failAt("", nil) }

// erase deletes all results.
func (u *userData) erase() {
	u.mu.Lock()
	defer u.mu.Unlock()
	clear(u.counts)
}

// dataAudit classifies the due times so far. The function's log shows an operator the same.
type dataAudit struct {
	done, lost, repeated []time.Time
	staleTokens          int
}

func (u *userData) audit() dataAudit {
	dues := u.dues(time.Time{}, time.Now())
	u.mu.Lock()
	defer u.mu.Unlock()

	a := dataAudit{staleTokens: u.staleTokens}
	for _, due := range dues {
		var counts []int
		for _, row := range rowsOf(due) {
			counts = append(counts, u.counts[row])
		}
		if slices.Min(counts) == 0 {
			a.lost = append(a.lost, due)
		} else {
			a.done = append(a.done, due)
		}
		if slices.Max(counts) > 1 {
			a.repeated = append(a.repeated, due)
		}
	}
	return a
}

func (u *userData) lastDone() time.Time {
	done := u.audit().done
	return done[len(done)-1]
}
