package health

import (
	"fmt"
	"slices"
	"time"

	"github.com/solotick/solotick/internal/base/cut"
	"github.com/solotick/solotick/internal/base/itemloop"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

// NoticeKind says why a completed tick may lack some of its work.
type NoticeKind string

// The kinds of notice.
const (
	WorkLeft     NoticeKind = "work_left"     // see [control.Undone]
	IgnoredError NoticeKind = "ignored_error" // see [control.IgnoredError]
	DroppedData  NoticeKind = "dropped_data"  // see [Report.Dropped] and [GapNotice]
	NotRun       NoticeKind = "missed"        // see [MissedNotice]
)

// A Notice describes a completed tick that may lack some of its work. The job is not failing, because
// nothing retries that tick. Text can contain a handler's error or cursor, unescaped.
type Notice struct {
	Kind NoticeKind `json:"kind"`
	Tick time.Time  `json:"tick"`
	At   time.Time  `json:"at,omitzero"` // when the run ended; zero if unknown
	Text string     `json:"text"`

	Since  time.Time `json:"-"` // start of the affected interval, for WorkLeft and DroppedData
	Advice string    `json:"-"` // sentences that introduce the command
	Flags  []string  `json:"-"` // flags of the run command that does the missing work
}

// Notices returns the ticks that a job's handler has left unfinished, oldest first, followed by the
// newest error that did not keep a tick from completing.
func Notices(s control.State) (all []Notice) {
	for _, u := range s.Undone {
		all = append(all, workLeft(u))
	}
	if s.Ignored != nil {
		all = append(all, ignoredError(*s.Ignored))
	}
	return all
}

func workLeft(u control.Undone) Notice {
	const causes = "The likely cause is a swallowed exception, a cached response or an early return. To end a tick early on purpose, call Commit. "
	n := Notice{Kind: WorkLeft, Since: u.Since, Tick: u.Tick, At: u.At, Flags: rerunFlags(u.Tick)}
	handler := "its handler"
	switch {
	case u.Partition != nil:
		handler = fmt.Sprint("partition ", *u.Partition)
	case u.Final:
		handler = "its final handler"
	}
	position := "which had stopped at cursor " + cut.Quote(u.Cursor, 120)
	if itemloop.IsMark(u.Cursor) {
		position = "which had finished, so the code after the loop may not have run"
	}
	n.Text = fmt.Sprintf("tick %s completed with work left: %s returned success without calling the loop, %s", formatTime(u.Tick), handler, position)
	switch {
	case u.Cursor == "": // the entry has absorbed older ones, and a backfill may have shortened it
		n.Text = fmt.Sprintf("%d ticks up to %s completed with work left: their handler returned success without calling the loop", u.Ticks, formatTime(u.Tick))
		n.Advice = causes + "This rerun repeats the pages already written, and the complete ticks in between:"
		n.Flags = []string{"--from", exactTime(u.Since.Truncate(time.Second).Add(time.Second)), "--to", exactTime(u.Tick), "--force"}
		if u.Since.IsZero() { // a range needs a start
			n.Flags[1] = "FIRST_TICK"
		}
	case u.Resumes:
		n.Advice = causes + "This rerun does only the rest, and repeats no pages:"
	default:
		n.Advice = causes + "This rerun repeats all pages already written:"
	}
	return n
}

func ignoredError(e control.IgnoredError) Notice {
	n := Notice{
		Kind: IgnoredError, Tick: e.Tick, At: e.At, Flags: rerunFlags(e.Tick),
		Text:   fmt.Sprintf("tick %s completed, but its handler ignored an error of its loop: %s", formatTime(e.Tick), excerpt(e.Err)),
		Advice: "Later pages did not run, unless the handler started the loop again, which repeats pages. To end a loop early on purpose, call Commit after it. Otherwise return the error. This rerun repeats the pages already written:",
	}
	if e.AfterCommit {
		n.Text = fmt.Sprintf("tick %s completed, but its handler failed after Commit: %s", formatTime(e.Tick), excerpt(e.Err))
		n.Advice = "Code after Commit is not retried, so move it before Commit. This rerun repeats the whole tick:"
	}
	return n
}

// Dropped describes the gap of a job with After, if its CatchUp limit may have caused that gap. The
// lock item does not store the cause. Notice.At is set if the limit matches the last completed tick,
// and otherwise the gap may also be an operator's.
func (r Report) Dropped() (_ Notice, found bool) {
	s, limit := r.Lock, r.job.Spec.CatchUp
	g := s.Gap
	if r.job.Spec.After == "" || limit <= 0 || g == nil || g.From.IsZero() || !g.From.Before(s.Tick.Add(-limit-time.Second)) {
		return Notice{}, false
	}
	ran := s.Prev != nil && s.Prev.Tick.Equal(s.Tick) && s.Prev.Outcome == string(singleton.Completed)
	if !ran && !g.To.Before(s.Tick) { // an operator has skipped the tick
		return Notice{}, false
	}
	if slices.ContainsFunc(s.Undone, func(u control.Undone) bool { return u.Tick.Sub(g.To).Abs() < time.Second }) { // see Notices
		return Notice{}, false
	}
	n := Notice{
		Kind: DroppedData, Since: g.From, Tick: g.To, Flags: rerunFlags(g.To),
		Advice: "Raise or remove CatchUp, so that it covers the upstream jobs' longest interval or outage. This run covers the missing time:",
	}
	cause := "or a tick was skipped"
	if ran && !g.To.Before(s.Tick.Add(-limit)) {
		n.At, cause = s.Prev.Ended, "so upstream data was dropped"
	}
	n.Text = fmt.Sprintf("no run covered the time from %s to %s: it was older than the job's CatchUp of %s, %s", formatTime(g.From), formatTime(g.To), limit, cause)
	return n, true
}

// EndsInGap reports whether the last completed tick was skipped, or completed with work left.
func EndsInGap(s control.State) bool {
	n := len(s.Undone)
	return (s.Gap != nil && !s.Gap.To.Before(s.Tick)) || (n > 0 && s.Undone[n-1].Tick.Equal(s.Tick))
}

// LoopState describes a cursor that marks the end of a loop. It returns "" for any other cursor.
func LoopState(cursor string) string {
	switch {
	case itemloop.IsFinished(cursor):
		return "its loop has finished, and only the code after the loop remains"
	case itemloop.IsRefused(cursor):
		return "its handler started a second loop, so every run fails until an operator changes the cursor"
	}
	return ""
}

func rerunFlags(tick time.Time) []string { return []string{"--tick", exactTime(tick), "--force"} }

func exactTime(t time.Time) string { return t.UTC().Format(time.RFC3339Nano) }
