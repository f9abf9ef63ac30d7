package observer_test

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/singleton"
)

const exportPages = 3

// exportJob is an hourly Go function whose runs each write one page.
type exportJob struct {
	*stepped
	spec     string
	target   string
	pages    map[string]int
	finals   int
	loseNext bool // the bus loses the next event of a run's end
}

// inExportJob starts a test at [midnight].
func inExportJob(t *testing.T, spec string, test func(*exportJob)) {
	t.Helper()
	inSteps(t, midnight, func(steps *stepped) {
		s := &exportJob{stepped: steps, spec: spec, target: "export", pages: map[string]int{}}
		s.Copies = s.copies
		f := &simulation.Function{Name: "export", Runtime: simulation.GoWrap, Spec: spec, Timeout: minute, Work: s.writePage}
		switch {
		case !strings.Contains(spec, "partitions"):
		case strings.Contains(spec, `"name"`):
			f.Final = s.writePage
		default:
			f.Variables = []string{"SOLOTICK_FINAL=true"}
		}
		s.Deploy(f)
		delete(s.Account.Functions["export"], "LastModified") // see deploy
		s.Account.Rule("hourly", hourlyCron, "export", "")
		test(s)
	})
}

func (s *exportJob) copies(d events.Detail) int {
	if _, ended := d.(events.RunEnded); ended && s.loseNext {
		s.loseNext = false
		return 0
	}
	return 1
}

func (s *exportJob) writePage(ctx context.Context, run *singleton.Run) error {
	if run.Final {
		s.finals++
		return nil
	}
	page, _ := strconv.Atoi(run.Cursor)
	s.pages[fmt.Sprint(run.Partition, "/", page)]++
	if page == exportPages-1 {
		return nil
	}
	return errors.Join(run.Checkpoint(ctx, strconv.Itoa(page+1)), run.Yield())
}

// deliver sends the rule's event, and runs every invocation that follows.
func (s *exportJob) deliver() {
	s.Helper()
	s.deliverAt(time.Now())
}

// deliverAt is like deliver, for an event that the rule fired at the given time.
func (s *exportJob) deliverAt(fired time.Time) {
	s.Helper()
	s.enqueue(s.target, "hourly", fired)
	s.drain()
}

// drain also fails the test if an invocation fails, or if the observer omits the export's alias.
func (s *exportJob) drain() {
	s.Helper()
	for _, result := range s.stepped.drain() {
		s.Must(result.Err)
		if _, alias, ok := strings.Cut(s.target, ":"); ok && !strings.Contains(result.Result.Job, "#alias/"+alias) {
			s.Errorf("ran %s, want the alias %s", result.Result.Job, alias)
		}
	}
}

// minute runs a check that is not a full check, and the invocations that it starts.
func (s *exportJob) minute() {
	s.Helper()
	time.Sleep(overdue.WorkEvery)
	s.TakeObserverLog()
	s.CheckUnfinished()
	if log := s.ObserverLog(); strings.Contains(log, "not checked") {
		s.Fatalf("log %s", log)
	}
	s.drain()
}

func (s *exportJob) wantPages(want int) {
	s.Helper()
	for page, n := range s.pages {
		if n != 1 {
			s.Errorf("page %s was written %d times", page, n)
		}
	}
	if len(s.pages) != want {
		s.Fatalf("wrote the pages %v, want %d pages", s.pages, want)
	}
}
