package playground

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/solotick/solotick/internal/dev/playground/board"
	"github.com/solotick/solotick/internal/toolkit/show"
)

// failures remember how the jobs fail, so that one that fails at each tick is told of once.
type failures struct {
	mu sync.Mutex
	// known has each job that fails, with its errors since it last worked or was saved.
	known map[string][]string
}

// maxFailures is how many errors of a job are told of until it works: those of some jobs are
// never the same.
const maxFailures = 5

// varying are the words of an error that may differ in the next run: ids, times, ports.
var varying = regexp.MustCompile(`\S*\d\S*`)

// add takes an error of a job, and reports whether it is another one than before.
func (f *failures) add(job, fault string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	known, kind := f.known[job], varying.ReplaceAllString(fault, "")
	if len(known) == maxFailures || slices.Contains(known, kind) {
		return false
	}
	if f.known == nil {
		f.known = map[string][]string{}
	}
	f.known[job] = append(known, kind)
	return true
}

// end takes a run of a job that worked, and reports whether the job failed before.
func (f *failures) end(job string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	_, failed := f.known[job]
	delete(f.known, job)
	return failed
}

// forget has the next error of a job told of, also one that is known: it was to be mended.
func (f *failures) forget(job string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if _, fails := f.known[job]; fails {
		f.known[job] = nil
	}
}

// observeEnd takes a run that has ended, and whether Lambda got an error. It does not print by
// itself: functions wait for the observer, which must not wait for a terminal.
func (p *Playground) observeEnd(run board.Run, failed bool) {
	m := Message{Job: run.Job}
	fault, _, _ := strings.Cut(strings.TrimSpace(cmp.Or(run.Why, run.Outcome)), "\n") // the page has the rest
	switch {
	case failed && p.failures.add(run.Job, fault):
		m.Event = "failed"
		m.Text = fmt.Sprintf("failed%s: %.200s (more: %s/#run/%s/%s)", p.atTick(run), show.Clean(strings.TrimSuffix(fault, ".")), p.URL, url.PathEscape(run.Job), run.Name)
	case run.Done() && p.failures.end(run.Job):
		m.Event, m.Text = "recovered", "works again"
	default:
		return
	}
	select {
	case p.news <- m:
	default: // nobody reads, or nobody prints
	}
}

// atTick says for which tick a run was; "" if there was none.
func (p *Playground) atTick(run board.Run) string {
	if run.Tick == 0 {
		return ""
	}
	zone, err := time.LoadLocation(p.job(run.Job).Spec.TimeZone)
	if err != nil {
		zone = time.UTC
	}
	return " at its tick of " + show.Moment(time.UnixMilli(run.Tick).Truncate(time.Second), zone)
}

// printNews prints what becomes of the jobs' runs, until ctx ends.
func (p *Playground) printNews(ctx context.Context) {
	for {
		select {
		case m := <-p.news:
			p.print(m)
		case <-ctx.Done():
			return
		}
	}
}
