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

	"github.com/solotick/solotick/internal/base/cut"
	"github.com/solotick/solotick/internal/base/errtext"
	"github.com/solotick/solotick/internal/base/shell"
	"github.com/solotick/solotick/internal/dev/playground/board"
	"github.com/solotick/solotick/internal/dev/project"
	"github.com/solotick/solotick/internal/toolkit/show"
)

// failures deduplicates job errors, so that an error repeated on every tick is printed once.
type failures struct {
	mu sync.Mutex
	// known maps each failing job to its errors since the last success or source change.
	known map[string][]string
}

// maxFailures limits the errors printed per job until it recovers. Some jobs fail with a
// different message every time.
const maxFailures = 5

// varying matches words that may differ between runs, such as IDs, times and ports.
var varying = regexp.MustCompile(`\S*\d\S*`)

// add records a job's error and reports whether to print it.
func (f *failures) add(job, message string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	known := f.known[job]
	kind := varying.ReplaceAllString(message, "")
	if len(known) == maxFailures || slices.Contains(known, kind) {
		return false
	}
	if f.known == nil {
		f.known = map[string][]string{}
	}
	f.known[job] = append(known, kind)
	return true
}

// end records a successful run and reports whether the job was failing.
func (f *failures) end(job string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	_, failed := f.known[job]
	delete(f.known, job)
	return failed
}

// forget clears a job's known errors, so that the user sees whether an edit fixed them.
func (f *failures) forget(job string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if _, fails := f.known[job]; fails {
		f.known[job] = nil
	}
}

// summarizeFailure shortens an error for a line that already names the job. It removes the
// library's prefixes and the middle of a long message, whose cause is often at the end.
func summarizeFailure(job, message string) string {
	message = strings.ReplaceAll(errtext.Plain(message), fmt.Sprintf("job %q: ", job), "")
	return cut.Middle(show.Clean(strings.TrimSuffix(message, ".")), 200)
}

// observeEnd queues a failure or recovery message for a finished run.
func (p *Playground) observeEnd(run board.Run, failed bool) {
	m := Message{Job: run.Job}
	message, _, _ := strings.Cut(strings.TrimSpace(cmp.Or(run.Why, run.Outcome)), "\n") // the web UI shows the full error
	switch {
	case run.Yielded:
		if !p.yields.add(run.Job, "") {
			return
		}
		m.Event = "yielded"
		m.Text = fmt.Sprintf("yielded%s. %s", p.atTick(run), run.Why)
	case failed && p.failures.add(run.Job, message):
		m.Event = "failed"
		m.Text = fmt.Sprintf("failed%s: %s (more: %s/#run/%s/%s)", p.atTick(run), summarizeFailure(run.Job, message), p.URL, url.PathEscape(run.Job), run.Name)
	case run.Outcome == board.Returned && p.job(run.Job).Adopted() != nil:
		return // this event bypassed the lock, so its success does not show that scheduled runs recovered
	case run.Done() && p.failures.end(run.Job):
		m.Event = "recovered"
		m.Text = "is succeeding again"
	default:
		return
	}
	p.queue(m)
}

// StartNote follows a job's name after a run whose result has AssumedStart.
func StartNote(f project.Function) string {
	job := f.Spec.Name
	if f.Adopted() != nil {
		job = "JOB" // a template's logical ID is not the deployed name
	}

	command := shell.Line("solotick", "progress", job, "--start-from", "TIME", "--reason", "new")
	return "has no completed tick, so this local run assumed a start. After you deploy the job, it waits until you run `" + command +
		"`, with the past time after which its work starts. For a project stack, add --stack NAME."
}

// observeStart prints the [StartNote] once for each job. A retry or another partition also assumes the start.
func (p *Playground) observeStart(run board.Run) {
	if run.Result != nil && run.Result.AssumedStart && p.starts.add(run.Job, "") {
		p.queue(Message{Job: run.Job, Event: "note", Text: StartNote(p.job(run.Job).Function)})
	}
}

// queue passes a message to printMessages, so that a blocked terminal does not block the functions.
func (p *Playground) queue(m Message) {
	select {
	case p.messages <- m:
	default: // drop the message if the queue is full
	}
}

// atTick describes the run's tick, or returns "" if it has none.
func (p *Playground) atTick(run board.Run) string {
	if run.Tick == 0 {
		return ""
	}
	return " at tick " + show.Moment(time.UnixMilli(run.Tick).Truncate(time.Second), show.Zone(p.job(run.Job).Spec.TimeZone))
}

// printMessages prints queued messages until ctx is canceled.
func (p *Playground) printMessages(ctx context.Context) {
	for {
		select {
		case m := <-p.messages:
			p.print(m)
		case <-ctx.Done():
			return
		}
	}
}
