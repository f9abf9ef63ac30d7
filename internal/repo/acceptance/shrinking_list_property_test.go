package acceptance

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/repo/seed"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/singleton"
)

// A rowFault interrupts the first attempt at a row.
type rowFault int

const (
	rowFails rowFault = iota + 1
	rowWaits
	rowTimesOut
	rowIsKilled // after its message is sent
	rowIsSlow   // an operator stops the run meanwhile
)

// rowPlan describes a nightly long job that sends a message for each pending row.
type rowPlan struct {
	Rows       int
	KeyFormat  string
	PageSize   int
	Tokens     bool // the job scans all rows with page tokens, so a page can be empty
	Partitions int
	Throttled  int // the distance between two list requests that fail; 0 for none

	Faults   map[int]rowFault
	Canceled map[int]int // at a row's fault, another program removes this many rows, starting with that row
}

func drawRowPlan(rng *rand.Rand) rowPlan {
	p := rowPlan{
		Rows:       200,
		KeyFormat:  []string{"%03d", "%020d", "incoming/customer-%04d/orders-export.csv"}[rng.IntN(3)],
		PageSize:   []int{1, 3, 10, 50}[rng.IntN(4)],
		Tokens:     rng.IntN(2) == 0,
		Partitions: 2 * rng.IntN(2),
		Throttled:  []int{0, 7, 20}[rng.IntN(3)],
		Faults:     map[int]rowFault{},
		Canceled:   map[int]int{},
	}
	for range 1 + rng.IntN(5) {
		row := rng.IntN(40)
		p.Faults[row] = rowFault(1 + rng.IntN(int(rowIsSlow)))
		p.Canceled[row] = []int{0, 1, 1, 25}[rng.IntN(4)]
	}
	return p
}

// rowStory is the data of a rowPlan's job.
type rowStory struct {
	rowPlan
	// reject returns the service's error for a row, if it is set. The handler has then removed the row.
	reject func(row int) error

	mu       sync.Mutex
	left     map[int]bool // rows that are no longer pending
	canceled map[int]bool
	tries    map[int]int
	sent     map[int]int
	kills    int
	lists    int
	slow     bool // a row is waiting for a stop
}

func deployRowStory(s *simulation.Installation, p rowPlan, reject func(row int) error) *rowStory {
	s.Logf("%+v", p)
	y := &rowStory{rowPlan: p, reject: reject, left: map[int]bool{}, canceled: map[int]bool{}, tries: map[int]int{}, sent: map[int]int{}}

	loop := singleton.Loop[int]{List: y.list, Key: y.key, Handle: y.handle, Shared: true}
	if p.Tokens {
		loop.List = nil
		loop.ListPage = y.scan
	}
	s.Deploy(&simulation.Function{
		Name: "mail", Schedule: simulation.Nightly, Runtime: simulation.GoStart, Timeout: 2 * time.Minute,
		Spec: fmt.Sprintf(`{"finishWithin":"6h","partitions":%d}`, p.Partitions),
		Work: func(ctx context.Context, run *singleton.Run) error { return singleton.Items(ctx, run, loop) },
	})
	return y
}

func (y *rowStory) key(row int) string { return fmt.Sprintf(y.KeyFormat, row) }

// rowsAfter answers a list request with all later rows, whatever their status. The caller holds y.mu.
func (y *rowStory) rowsAfter(key string) (rows []int, _ error) {
	y.lists++
	if y.Throttled > 0 && y.lists%y.Throttled == 0 {
		return nil, errors.New("rate exceeded")
	}

	for row := range y.Rows {
		if y.key(row) > key {
			rows = append(rows, row)
		}
	}
	return rows, nil
}

func (y *rowStory) pendingOf(rows []int) []int {
	return slices.DeleteFunc(rows, func(row int) bool { return y.left[row] })
}

func (y *rowStory) list(_ context.Context, after string) (_ []int, more bool, _ error) {
	y.mu.Lock()
	defer y.mu.Unlock()
	rows, err := y.rowsAfter(after)
	rows = y.pendingOf(rows)
	return rows[:min(len(rows), y.PageSize)], len(rows) > y.PageSize, err
}

func (y *rowStory) scan(_ context.Context, token string) (_ []int, next string, _ error) {
	y.mu.Lock()
	defer y.mu.Unlock()
	rows, err := y.rowsAfter(token)
	if len(rows) > y.PageSize {
		rows = rows[:y.PageSize]
		next = y.key(rows[len(rows)-1])
	}
	return y.pendingOf(rows), next, err
}

func (y *rowStory) handle(ctx context.Context, row int, _ string) error {
	switch y.start(row) {
	case rowFails:
		return simulation.ErrDown
	case rowWaits:
		return singleton.RetryAfter(time.Minute)
	case rowTimesOut, rowIsSlow:
		wait.For(ctx, time.Hour)
		return context.Cause(ctx)
	case rowIsKilled:
		return simulation.ErrKilled
	default:
		return y.send(row)
	}
}

// start returns the fault of an attempt at a row, and applies that fault's effects.
func (y *rowStory) start(row int) rowFault {
	y.mu.Lock()
	defer y.mu.Unlock()
	y.tries[row]++
	if y.tries[row] > 1 {
		return 0
	}

	for other := row; other < row+y.Canceled[row]; other++ {
		y.left[other] = true
		y.canceled[other] = true
	}

	fault := y.Faults[row]
	y.slow = y.slow || fault == rowIsSlow
	if fault == rowIsKilled {
		y.sent[row]++
		y.kills++
	}
	return fault
}

func (y *rowStory) send(row int) error {
	y.mu.Lock()
	defer y.mu.Unlock()
	y.left[row] = true
	if y.reject != nil {
		if err := y.reject(row); err != nil {
			return err
		}
	}

	y.sent[row]++
	return nil
}

// passMinute lets a minute pass. An operator then stops a slow run, and resumes the job.
func (y *rowStory) passMinute(s *simulation.Installation) {
	s.Pass(time.Minute)

	y.mu.Lock()
	isSlow := y.slow
	y.slow = false
	y.mu.Unlock()
	if isSlow {
		s.Shell("stop mail --yes")
		s.Pass(time.Minute)
		s.Shell("resume mail")
	}
}

// count returns the number of pending rows, of rows that have left without a message or a cancellation, and of
// repeated messages that no kill explains.
func (y *rowStory) count() (pending, lost, repeated int) {
	y.mu.Lock()
	defer y.mu.Unlock()
	for row := range y.Rows {
		switch {
		case !y.left[row]:
			pending++
		case y.sent[row] == 0 && !y.canceled[row]:
			lost++
		}
		repeated += max(y.sent[row]-1, 0)
	}
	return pending, lost, max(repeated-y.kills, 0)
}

// playUntil lets the job run until done returns true, and reports whether that happened within two hours.
func (y *rowStory) playUntil(s *simulation.Installation, done func() bool) bool {
	for end := time.Now().Add(2 * time.Hour); !done(); y.passMinute(s) {
		if time.Now().After(end) {
			return false
		}
	}
	return true
}

func (y *rowStory) hasNoPendingRow() bool {
	pending, _, _ := y.count()
	return pending == 0
}

func playRowStories(t *testing.T, play func(*simulation.Installation, *rand.Rand)) {
	t.Helper()
	slow.SkipIfRace(t)
	first := seed.First(t)
	for n := range uint64(seed.Cases(t, 20)) {
		t.Run(fmt.Sprint(first+n), func(t *testing.T) {
			t.Parallel()
			simulate(t, func(s *simulation.Installation) {
				s.Until(simulation.Night.Add(-time.Minute))
				play(s, rand.New(rand.NewPCG(first+n, 0)))
			})
		})
	}
}

func TestShrinkingListIsHandledDespiteFaults(t *testing.T) {
	playRowStories(t, func(s *simulation.Installation, rng *rand.Rand) {
		y := deployRowStory(s, drawRowPlan(rng), nil)
		y.playUntil(s, y.hasNoPendingRow)

		if pending, lost, repeated := y.count(); pending+lost+repeated > 0 {
			s.Errorf("%d rows are pending, %d are lost and %d are repeated", pending, lost, repeated)
		}
	})
}

// The handler removes each row before the service rejects it, and the outage follows the plan's faults.
func TestHandlerThatRemovesItsRowsPagesInOutage(t *testing.T) {
	playRowStories(t, func(s *simulation.Installation, rng *rand.Rand) {
		const firstRejected = 70
		p := drawRowPlan(rng)
		p.PageSize = 50 // each new page counts as progress, so small pages can drain
		answer := []error{errInvalidRow, simulation.ErrDown}[rng.IntN(2)]
		repaired := false // guarded by y.mu
		y := deployRowStory(s, p, func(row int) error {
			if row < firstRejected || repaired {
				return nil
			}
			return answer
		})

		hasPaged := func() bool {
			_, lost, _ := y.count()
			return lost > 0 && len(s.OpenIncidents()) > 0
		}
		if !y.playUntil(s, hasPaged) {
			s.Fatal("the outage has not paged")
		}
		_, lostInOutage, _ := y.count()
		if limit := 20 * max(p.Partitions, 1); lostInOutage > limit {
			s.Errorf("%d rows were lost before the page, want at most %d", lostInOutage, limit)
		}

		y.mu.Lock()
		repaired = true
		y.mu.Unlock()
		y.playUntil(s, y.hasNoPendingRow)
		if pending, lost, repeated := y.count(); pending+repeated > 0 || lost > lostInOutage {
			s.Errorf("after the repair, %d rows are pending, %d more are lost and %d are repeated", pending, lost-lostInOutage, repeated)
		}
	})
}
