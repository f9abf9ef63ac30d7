package health

import (
	"cmp"
	"strings"
	"time"

	"github.com/solotick/solotick/internal/base/errtext"
)

// Headline says why a job is failing, overdue, waiting or unpaused, for a list of jobs. If a run failed, its error comes first.
func (r Report) Headline() string {
	cause := cmp.Or(r.Cause, r.Failure, r.EarlyPage(), r.WaitText(), r.LostPause())
	run := Worst(r.Lock, r.at).State.Prev
	if !hasFailed(run) || run.Err == "" {
		return cause
	}

	before, after, found := strings.Cut(cause, failedRun(run))
	if !found {
		return cause
	}

	headline := errtext.Plain(markTruncated(run.Err))
	if circumstances := strings.TrimRight(before, ":; "); circumstances != "" {
		headline += "; " + circumstances
	}
	return headline + after
}

// TimeReplacer changes the format of the times in the report's texts. It matches whole phrases, so that a time in
// a command, a cursor or a handler's error stays as it is.
func (r Report) TimeReplacer(format func(time.Time) string) *strings.Replacer {
	var pairs []string
	add := func(before string, t time.Time, after string) {
		pairs = append(pairs, before+formatTime(t)+after, before+format(t)+after)
	}

	for _, e := range r.Unfinished().Entries {
		if e.Kind == KindUnfinished { // the phrases below match the rest of its text
			add("tick ", e.Last, " is not completed")
			continue
		}
		pairs = append(pairs, e.Text()[1:], e.TextWith(format)[1:]) // a sentence capitalizes the first letter
	}

	lock := Worst(r.Lock, r.at).State
	if lock.Prev != nil {
		add("the run that started at ", lock.Prev.Started, "")
		add("the last run started at ", lock.Prev.Started, "")
	}
	add("its last heartbeat was at ", lock.Renewed, "")
	add("asked to wait until ", WaitUntil(r.Lock, r.at), "")
	add("tick ", r.Page().Tick, " did not complete")
	return strings.NewReplacer(pairs...)
}
