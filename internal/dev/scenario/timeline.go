package scenario

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/dev/playground/board"
	"github.com/solotick/solotick/internal/toolkit/show"
)

// timeline prints the progress or trace, and then the report.
type timeline struct {
	out   io.Writer
	begin time.Time
	ticks map[string][]time.Time // by job
	last  int64                  // ID of the last printed line
}

func newTimeline(out io.Writer, scenarios []*scenario) *timeline {
	t := &timeline{out: out, begin: time.Now(), ticks: map[string][]time.Time{}}
	for _, s := range scenarios {
		t.ticks[s.spec.Name] = s.ticks
	}
	return t
}

func (t *timeline) printf(format string, args ...any) { fmt.Fprintf(t.out, format, args...) }

// seconds converts Unix milliseconds to seconds since the demo started.
func (t *timeline) seconds(at int64) float64 {
	return time.UnixMilli(at).Sub(t.begin.Truncate(time.Millisecond)).Seconds()
}

// showProgress prints a dot every second until ctx is canceled.
func (t *timeline) showProgress(ctx context.Context) {
	t.printf("This takes about 15 seconds")
	for wait.For(ctx, time.Second) {
		t.printf(".")
	}
	t.printf("\n")
}

// follow prints the board's lines until ctx is canceled.
func (t *timeline) follow(ctx context.Context, b *board.Board) {
	for revision := int64(0); ; {
		err := b.Wait(ctx, revision)
		view := b.Since(0)
		t.print(view)
		revision = view.Revision
		if err != nil {
			return
		}
	}
}

// maxText limits the length of a trace message.
const maxText = 160

// print prints the view's new lines. Their text is untrusted, so control characters are
// escaped.
func (t *timeline) print(v board.View) {
	for _, l := range v.Lines {
		if l.ID <= t.last {
			continue
		}
		t.last = l.ID
		name, process := "", ""
		if l.Environment != "" {
			process = "process " + board.NumberOf(l.Environment)
		}
		for _, r := range v.Runs { // the last match is the most recent run
			if r.Environment == l.Environment && r.Tick != 0 && r.Began <= l.At {
				name = runName(r, t.ticks[l.Job])
			}
		}
		t.printf("%6.2fs  %-14s  %-4s %-9s  %s\n", t.seconds(l.At), l.Job, name, process, show.Short(show.Clean(l.Text), maxText))
	}
}

// runName returns a short label, such as T1 for the run of the first tick and T1' for its
// retry.
func runName(r board.Run, ticks []time.Time) string {
	name := clock(time.UnixMilli(r.Tick))
	if i := slices.IndexFunc(ticks, func(t time.Time) bool { return t.UnixMilli() == r.Tick }); i >= 0 {
		name = fmt.Sprintf("T%d", i+1)
	}
	return name + strings.Repeat("'", r.Attempt-1)
}

func clock(t time.Time) string {
	if t.IsZero() {
		return "(none)"
	}
	return t.UTC().Format(time.TimeOnly)
}
