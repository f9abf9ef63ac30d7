package sqlfence_test

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/repo/runtest"
	"github.com/solotick/solotick/internal/repo/seed"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// TestSQLPagesProperty mixes ticks, reruns, edits and partition changes with crashes, stalls and lost
// commits. Each page logs its range of rows in its transaction. The ranges must cover every interval
// exactly once, except where an operator has moved the cursor.
func TestSQLPagesProperty(t *testing.T) {
	first := seed.First(t)
	for i := range uint64(seed.Cases(t, 20)) {
		n := first + i
		t.Run(fmt.Sprint("seed ", n), func(t *testing.T) {
			t.Parallel()
			s := &simulation{rng: rand.New(rand.NewPCG(n, 0)), faulty: true, shown: map[pass][]string{}, finished: map[pass]bool{}}
			singletontest.Test(t, s.run, singletontest.Final(s.program))
		})
	}
}

const rowsPerPass = 30

// pass is a sequence of pages that has one cursor.
type pass struct {
	Rerun                 string // the rerun's ID, or a unique name for a run without a tick
	Tick                  int64
	Partition, Partitions int
}

// page is a committed page with the rows after From, up to To.
type page struct {
	Pass     pass
	Final    bool
	Since    int64
	From, To int
}

// edit is an operator's change of a cursor.
type edit struct {
	pass     pass
	to       int
	pages    int  // the length of the log before the edit
	optional bool // the edit restores a copy, or also discards the interval
	cleared  bool // the edit discards the interval
}

type simulation struct {
	counter
	file   string
	writer chan struct{}

	// Only the test's goroutine uses these fields.
	spec     job.Spec
	tick     time.Time
	rerun    events.Tick
	edits    []edit
	shown    map[pass][]string
	finished map[pass]bool // reruns that the lock item has shown as done
	removed  bool          // a deployment has removed the final handler

	mu     sync.Mutex
	rng    *rand.Rand
	faulty bool
	reruns map[*singletontest.Process]string
}

func (s *simulation) intN(n int) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.rng.IntN(n)
}

func (s *simulation) run(w *singletontest.World) {
	s.file, s.writer, s.reruns = sqliteFile(w.T), make(chan struct{}, 1), map[*singletontest.Process]string{}
	s.counter = counter{w, open(w.T, "sqlite", s.file), control.New(w.Process().Locks())}
	execute(w.T, s.db, "CREATE TABLE log (page TEXT)")
	s.deploy()
	s.newTick()
	steps := []func(){s.deploy, s.newTick, s.invokeRerun, s.invokeRerun, s.edit, s.edit, s.invokeWithoutTick, s.invoke, s.invoke, s.invoke, s.invoke, s.invoke}
	for range 50 {
		steps[s.intN(len(steps))]()
		time.Sleep(time.Duration(s.intN(40_000)) * time.Millisecond)
	}

	s.mu.Lock()
	s.faulty = false
	s.mu.Unlock()
	s.spec = withPartitions(billing, 2)
	for i := 0; w.Completed(billing.Name).Before(s.tick); i++ {
		if i == 50 {
			w.T.Fatalf("tick %s is not completed: %+v", s.tick, s.look(billing.Name))
		}
		s.invoke()
		time.Sleep(billing.Timeout)
	}
	time.Sleep(time.Hour) // let stalled runs resume
	s.check()
}

func (s *simulation) deploy() {
	had := s.spec.Partitions > 0
	s.spec = []job.Spec{billing, withPartitions(billing, 0), withPartitions(billing, 1), withPartitions(billing, 2), withPartitions(billing, 3)}[s.intN(5)]
	s.removed = s.removed || had && s.spec.Partitions == 0
}

func (s *simulation) newTick() {
	time.Sleep(time.Second)
	s.tick = time.Now().Truncate(time.Second)
	s.invoke()
}

func (s *simulation) start(tick events.Tick, rerun string) {
	p := s.Process()
	s.mu.Lock()
	s.reruns[p] = rerun
	s.mu.Unlock()
	p.Start(s.spec, s.program, tick)
	time.Sleep(time.Millisecond) // a concurrent CREATE TABLE would wait for SQLite's lock, in real time
}

// invoke delivers the newest tick, and continues each unfinished partition.
func (s *simulation) invoke() {
	state := s.look(billing.Name)
	s.start(singletontest.At(s.tick), "")
	for i, p := range state.Partitions {
		if p.Status != control.PartitionDone {
			s.start(events.Tick{Time: state.CursorTick, Source: events.KindContinuation, Partitioned: true, Partition: i}, "")
		}
	}
}

func (s *simulation) invokeWithoutTick() { s.start(events.Tick{}, fmt.Sprint("manual ", time.Now())) }

func (s *simulation) invokeRerun() {
	state := s.look(billing.Name)
	done := state.Rerun != nil && state.Rerun.Done && state.Rerun.ID == s.rerun.Rerun
	if done {
		s.finished[pass{Rerun: s.rerun.Rerun, Tick: s.rerun.Time.Unix(), Partitions: 1}] = true
	}
	if state.Tick.IsZero() {
		return
	}
	if done || s.rerun.Rerun == "" || s.intN(5) == 0 {
		time.Sleep(billing.Timeout) // a waiting invocation with the old ID would restart its rerun
		s.rerun = events.Tick{Time: state.Tick, Force: true, Rerun: fmt.Sprint("rerun-", time.Now().Unix())}
	}
	s.start(s.rerun, s.rerun.Rerun)
}

var shownCursor = regexp.MustCompile(`^(?:\{"cursor":)?(\d+)`)

func (s *simulation) edit() {
	state := s.look(billing.Name)
	e := edit{pass: pass{Tick: state.CursorTick.Unix(), Partitions: max(len(state.Partitions), 1)}, to: 1 + s.intN(rowsPerPass-1)}
	partitioned := len(state.Partitions) > 0
	if partitioned {
		e.pass.Partition = s.intN(len(state.Partitions))
		state = state.Partitions[e.pass.Partition].State
	} else if state.Rerun != nil && !state.CursorTick.After(state.Tick) {
		e.pass.Rerun, e.optional = state.Rerun.ID, true // another rerun may replace it
	}
	if state.Cursor == "" || state.Held() {
		return
	}
	s.shown[e.pass] = append(s.shown[e.pass], state.Cursor)
	e.pages = len(s.log())
	cursor := strconv.Itoa(e.to)
	switch at := shownCursor.FindStringSubmatchIndex(state.Cursor); s.intN(4) {
	case 0:
		if at != nil && state.Cursor[at[2]:at[3]] != cursor {
			cursor = state.Cursor[:at[2]] + cursor + state.Cursor[at[3]:]
		}
	case 1:
		cursor, e.to, e.optional = s.shown[e.pass][s.intN(len(s.shown[e.pass]))], 0, true
		if m := shownCursor.FindStringSubmatch(cursor); m != nil {
			e.to, _ = strconv.Atoi(m[1])
		}
	case 2:
		if e.pass.Partitions > 1 || !partitioned { // a single partition may fall back to an inherited cursor
			cursor, e.to, e.cleared, e.optional = "", 0, !partitioned, !partitioned
		}
	}
	var err error
	if cursor == "" {
		err = s.controls.ClearCursor(s.T.Context(), state)
	} else {
		err = s.controls.SetCursor(s.T.Context(), state, state.CursorTick, cursor)
	}
	if !errors.Is(err, control.ErrChanged) {
		s.must(err)
		s.edits = append(s.edits, e)
	}
}

var errConnection = errors.New("connection lost")

// fault returns a process's fault injector.
func (s *simulation) fault(p *singletontest.Process) func(faultPoint) error {
	dead := false
	return func(at faultPoint) error {
		s.mu.Lock()
		faulty := s.faulty
		s.mu.Unlock()
		switch n := s.intN(120); {
		case dead:
			return errConnection
		case !faulty:
		case n == 0:
			dead = true
			p.Kill()
			return errConnection
		case n == 1:
			return errConnection
		case n <= 3:
			stall := time.Duration(s.intN(40)) * time.Second
			if at == beforeCommit { // the transaction holds the write lock, as long as PostgreSQL would allow
				stall = min(stall, billing.Lease+time.Second)
			}
			p.Freeze()
			defer p.Thaw()
			time.Sleep(stall)
		}
		return nil
	}
}

// program is both the job's handler and its final handler.
func (s *simulation) program(p *singletontest.Process) singleton.Work {
	return func(ctx context.Context, run *singleton.Run) error {
		db := sql.OpenDB(&faultyDB{file: s.file, writer: s.writer, fault: s.fault(p)})
		defer db.Close()
		s.mu.Lock()
		logged := page{Pass: pass{s.reruns[p], run.Tick.Unix(), run.Partition, run.Partitions}, Final: run.Final, Since: runtest.Since(run).Unix()}
		s.mu.Unlock()
		return singleton.SQLPages(unaware{ctx}, run, db, func(ctx context.Context, tx *sql.Tx, after int) (int, bool, error) { //nolint:contextcheck // the context hides its cancellation on purpose
			time.Sleep(time.Duration(s.intN(3000)) * time.Millisecond)
			logged.From, logged.To = after, min(after+1+s.intN(6), rowsPerPass)
			text, _ := json.Marshal(logged)
			_, err := tx.ExecContext(ctx, "INSERT INTO log VALUES ($1)", string(text))
			return logged.To, logged.To < rowsPerPass, err
		})
	}
}

func (s *simulation) log() (pages []page) {
	var text string
	s.must(s.db.QueryRowContext(s.T.Context(), "SELECT json_group_array(json(page) ORDER BY rowid) FROM log").Scan(&text))
	s.must(json.Unmarshal([]byte(text), &pages))
	return pages
}

// check verifies that each page starts where its predecessor ended, that the last edit of each cursor
// took effect, and that the completed intervals have no gap or overlap.
func (s *simulation) check() {
	type handler struct {
		pass  pass
		final bool
	}
	type use struct {
		edit  int
		final bool
	}
	pages, reached, used := s.log(), map[handler]int{}, map[use]bool{}
	for i, p := range pages {
		h := handler{p.Pass, p.Final}
		moved := p.From == reached[h]
		for j, e := range s.edits {
			if !moved && !used[use{j, p.Final}] && e.pages <= i && e.to == p.From && (e.pass == p.Pass || e.cleared && e.pass.Tick == p.Pass.Tick) {
				moved, used[use{j, p.Final}] = true, true
			}
		}
		if !moved {
			s.T.Fatalf("page %d is %+v, but its pass had reached row %d; edits: %+v", i, p, reached[h], s.edits)
		}
		reached[h] = p.To
	}
	for i, e := range s.edits {
		replaced := slices.ContainsFunc(s.edits[i+1:], func(later edit) bool { return later.pass == e.pass })
		if !e.optional && !replaced && !s.removed && !slices.ContainsFunc(pages[e.pages:], func(p page) bool { return p.Pass == e.pass && p.From == e.to }) {
			s.T.Errorf("edit %+v had no effect", e)
		}
	}
	for rerun := range s.finished {
		if got := reached[handler{rerun, false}]; got != rowsPerPass {
			s.T.Errorf("rerun %+v is done after %d rows", rerun, got)
		}
	}

	pages = slices.DeleteFunc(pages, func(p page) bool { return p.Pass.Rerun != "" })
	for tick := s.tick.Unix(); len(pages) > 0; {
		last := pages[len(pages)-1]
		if last.Pass.Tick != tick {
			s.T.Fatalf("the interval that ends at %d has no pages, or is followed by %+v", tick, last)
		}
		for partition := range last.Pass.Partitions {
			if p := (pass{"", tick, partition, last.Pass.Partitions}); reached[handler{p, false}] != rowsPerPass {
				s.T.Errorf("%+v is completed after %d rows", p, reached[handler{p, false}])
			}
		}
		if last.Final && last.To != rowsPerPass && !s.removed {
			s.T.Errorf("the final handler ended with %+v", last)
		}
		pages = slices.DeleteFunc(pages, func(p page) bool {
			return p.Pass.Tick == tick && p.Since == last.Since || p.Pass.Tick > last.Since && slices.ContainsFunc(s.edits, func(e edit) bool { return e.cleared && e.pass.Tick == p.Pass.Tick })
		})
		tick = last.Since
	}
}
