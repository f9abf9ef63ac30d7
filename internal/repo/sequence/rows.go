package sequence

import (
	"fmt"
	"slices"
	"time"
)

// Rows describes the table of a handler that selects rows by time. The sequence inserts a row on each
// side of every interval's boundary. It also inserts a late row, which is stamped one second before
// tick 3, but arrives after that tick's run.
type Rows struct {
	// Insert stores a row. IDs start at 1, and stay below 20.
	Insert func(id int, stamp time.Time)
	// Delay is the time that the handler subtracts from both ends of its interval.
	Delay time.Duration
	// NeverLate omits the late row. Set it only if the sample's text rules out late rows.
	NeverLate bool
}

type row struct{ stamp, arrival time.Time }

// rowPlan inserts rows as they arrive. A row's ID is its index plus one.
type rowPlan struct {
	Rows
	rows     []row // ordered by arrival
	inserted int
}

func (r Rows) plan(due Schedule) *rowPlan {
	p := &rowPlan{Rows: r}
	if r.Insert == nil {
		return p
	}

	for n := range 6 {
		boundary := due(n).Add(-r.Delay)
		p.rows = append(p.rows, row{boundary, due(n)}, row{boundary.Add(time.Millisecond), due(n)})
		if n == 3 && !r.NeverLate {
			p.rows = append(p.rows, row{due(n).Add(-time.Second), due(n).Add(time.Second)})
		}
	}
	return p
}

func (p *rowPlan) insertUntil(now time.Time) {
	for _, r := range p.rows[p.inserted:] {
		if r.arrival.After(now) {
			return
		}
		p.inserted++
		p.Insert(p.inserted, r.stamp)
	}
}

func (p *rowPlan) dueIn(since, tick time.Time) (ids []int) {
	for i, r := range p.rows[:p.inserted] {
		if due := r.stamp.Add(p.Delay); due.After(since) && !due.After(tick) {
			ids = append(ids, i+1)
		}
	}
	return ids
}

// CheckRows returns an error unless the IDs, in any order, name each of the state's rows exactly once.
func (s State) CheckRows(ids []int) error {
	if got := slices.Sorted(slices.Values(ids)); !slices.Equal(got, s.Rows) {
		return fmt.Errorf("processed the rows %v, want %v", got, s.Rows)
	}
	return nil
}

// CheckResentRows is like CheckRows, but expects the rows of the forced rerun twice. It is for samples
// whose text says that a forced rerun sends its messages again.
func (s State) CheckResentRows(ids []int) error {
	s.Rows = slices.Concat(s.Rows, s.rerunRows)
	slices.Sort(s.Rows)
	return s.CheckRows(ids)
}

// CheckTicks returns an error unless the times, in any order, name each of the state's ticks exactly once.
func (s State) CheckTicks(ticks []time.Time) error {
	if got := slices.SortedFunc(slices.Values(ticks), time.Time.Compare); !slices.EqualFunc(got, s.Ticks, time.Time.Equal) {
		return fmt.Errorf("found records for the ticks %v, want %v", got, s.Ticks)
	}
	return nil
}
