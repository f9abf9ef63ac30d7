package advice

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/solotick/solotick/internal/repo/simulation"
)

// firstHour is the hour of the job's first tick, [simulation.Night].
const firstHour = 2

func dueTime(hour int) time.Time {
	return simulation.Night.Add(time.Duration(hour-firstHour) * time.Hour)
}

func hourOf(at time.Time) int { return int(at.Sub(dueTime(0)) / time.Hour) }

// A row is a unit of the job's work. The tick of 03:00 has the rows 30, 31 and 32.
type row int

func rowsOf(hour int) []row {
	first := row(10 * hour)
	return []row{first, first + 1, first + 2}
}

// hours is a range of ticks that includes both ends. It is empty if first is after last.
type hours struct{ first, last int }

func (h hours) includes(hour int) bool { return h.first <= hour && hour <= h.last }

func (h hours) rows() []row {
	var rows []row
	for hour := h.first; hour <= h.last; hour++ {
		rows = append(rows, rowsOf(hour)...)
	}
	return rows
}

// A store holds the job's output in two forms, which different bugs can damage. One is a table that all ticks
// share. The other is a publication for each tick, as in "Stage and publish" in examples/README.md.
type store struct {
	mu     sync.Mutex
	staged map[stagingArea][]row
	data   snapshot
}

type stagingArea struct {
	tick      int64 // in Unix seconds
	partition int
}

// A snapshot is the content of a store at one time.
type snapshot struct {
	writes       map[row]int   // how often the handler has written each row
	writtenBy    map[row]int64 // the tick of each row's latest write
	table        map[row]bool
	publications map[int64]publication // by tick
}

type publication struct {
	interval hours
	rows     []row
}

func newStore() *store {
	return &store{
		staged: map[stagingArea][]row{},
		data: snapshot{
			writes:       map[row]int{},
			writtenBy:    map[row]int64{},
			table:        map[row]bool{},
			publications: map[int64]publication{},
		},
	}
}

func (s *store) erase(area stagingArea, rows []row) {
	s.mu.Lock()
	defer s.mu.Unlock()

	delete(s.staged, area)
	for _, r := range rows {
		delete(s.data.table, r)
	}
}

func (s *store) write(area stagingArea, rows []row) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.staged[area] = append(s.staged[area], rows...)
	for _, r := range rows {
		s.data.table[r] = true
		s.data.writes[r]++
		s.data.writtenBy[r] = area.tick
	}
}

// publish replaces a tick's publication with the staged rows of all partitions.
func (s *store) publish(tick time.Time, interval hours) {
	s.mu.Lock()
	defer s.mu.Unlock()

	p := publication{interval: interval}
	for area, rows := range s.staged {
		if area.tick == tick.Unix() {
			p.rows = append(p.rows, rows...)
		}
	}
	s.data.publications[tick.Unix()] = p
}

func (s *store) snapshot() snapshot {
	s.mu.Lock()
	defer s.mu.Unlock()
	return snapshot{maps.Clone(s.data.writes), maps.Clone(s.data.writtenBy), maps.Clone(s.data.table), maps.Clone(s.data.publications)}
}

func (s snapshot) isPublished(r row) bool {
	for _, p := range s.publications {
		if slices.Contains(p.rows, r) {
			return true
		}
	}
	return false
}

func (s snapshot) lastPublishedHour() int {
	last := 0
	for _, p := range s.publications {
		last = max(last, p.interval.last)
	}
	return last
}
