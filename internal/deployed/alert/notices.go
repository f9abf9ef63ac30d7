package alert

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/solotick/solotick/internal/base/cut"
	"github.com/solotick/solotick/internal/deployed/health"
	"github.com/solotick/solotick/internal/overdue"
	"github.com/solotick/solotick/internal/shell"
)

// These states group the alerts about a [health.Notice]. They are never stored, so that earlier
// observers can read every record.
const (
	withWorkLeft     State = "with work left"
	withDroppedData  State = "with dropped data"
	withIgnoredError State = "with an ignored error"
	withMissedTicks  State = "with missed ticks"
)

// ignoredEvery limits the alerts about ignored errors, because some handlers end every loop with one.
const ignoredEvery = 24 * time.Hour

// noticeNews is what one alert says about a job's completed ticks.
type noticeNews struct {
	list []health.Notice // most serious first
	only bool            // the job's state has not changed
}

// withNotices adds the notices that are not yet reported. The before argument is the job's last
// reported record. A job with a new notice has not recovered.
func (r Record) withNotices(o Observation, before Record, now time.Time) Record {
	if r.notices = nil; o.Paused {
		return r
	}
	var list, ignored []health.Notice
	for _, n := range health.Notices(o.Lock) {
		switch at := n.At.UnixMilli(); {
		case n.Kind == health.WorkLeft && at > before.Undone:
			list, r.Undone = append(list, n), max(r.Undone, at)
		case n.Kind == health.IgnoredError && at > r.Ignored && now.Sub(time.UnixMilli(r.Ignored)) >= ignoredEvery:
			ignored, r.Ignored = append(ignored, n), max(at, now.UnixMilli())
		}
	}
	slices.Reverse(list)
	if gap := o.Lock.Gap; gap != nil && r.Job.After != "" && gap.To.UnixMilli() > r.Gap {
		r.Gap = gap.To.UnixMilli() // even for an operator's gap, whose cause a later tick obscures
		if n, found := o.Dropped(); found {
			list = append(list, n)
		}
	}
	if o.Full && !o.Incomplete && r.Job.After == "" && r.AwaitsGap(o, now) {
		if r.Gap = o.Lock.Gap.To.UnixMilli(); o.Gap != nil {
			list, r.GapReported = append(list, *o.Gap), now.UnixMilli()
		}
	}
	if list = append(list, ignored...); len(list) == 0 {
		return r
	}
	if r.State == Healthy {
		r.State, r.Reason, r.Recovered = before.State, before.Reason, before.Recovered
	}
	r.notices = &noticeNews{list: list, only: r.State == before.State && !r.again}
	return r
}

// AwaitsGap reports whether the job has a gap that the next alert may report. A gap without a due
// time waits for a day after the last one, because a short CatchUp causes such a gap at every tick.
func (r Record) AwaitsGap(o Observation, now time.Time) bool {
	g := o.Lock.Gap
	return g != nil && !g.From.IsZero() && g.To.UnixMilli() > r.Gap && (o.GapHasDueTime() || now.Sub(time.UnixMilli(r.GapReported)) >= missedEvery)
}

// RecentNotices returns the notices that raise a job's own alarm, which keeps no record of earlier
// alerts. A full check returns each notice about twice, and an ignored error only at midnight UTC.
func (o Observation) RecentNotices(now time.Time) []health.Notice {
	all := health.Notices(o.Lock)
	if n, found := o.Dropped(); found {
		all = append(all, n)
	}
	const twoChecks = 2 * overdue.Every
	return slices.DeleteFunc(all, func(n health.Notice) bool {
		if midnight := now.Truncate(ignoredEvery); n.Kind == health.IgnoredError {
			return now.Sub(midnight) >= twoChecks || midnight.Sub(n.At) >= ignoredEvery
		}
		return now.Sub(n.At) >= twoChecks
	})
}

// Change returns the subject of the record's alert, and the reason.
func (r Record) Change() (_ State, reason string) {
	state, reason := r.itemChange()
	if r.notices == nil {
		return state, reason
	}
	switch first := r.notices.list[0]; {
	case !r.notices.only:
		return state, reason + "; " + first.Text
	case first.Kind == health.WorkLeft:
		return withWorkLeft, first.Text
	case first.Kind == health.NotRun:
		return withMissedTicks, first.Text
	case first.Kind == health.DroppedData:
		return withDroppedData, first.Text
	default:
		return withIgnoredError, first.Text
	}
}

// describeNotices returns a paragraph with the advice and the command for each notice.
func (t Topic) describeNotices(r Record, escape func(string) string) string {
	if r.notices == nil {
		return ""
	}
	var b strings.Builder
	for i, n := range r.notices.list[:min(len(r.notices.list), maxNotices)] {
		if b.WriteString("\n"); i > 0 || (!r.notices.only && n.Kind != health.NotRun) { // otherwise the first line has the whole text
			fmt.Fprintln(&b, escape(cut.Middle(shell.Printable("Also, "+n.Text+"."), maxLine/3)))
		}
		b.WriteString(t.describeStep(health.Step{Text: n.Advice, Args: append([]string{"run", r.Name()}, n.Flags...)}, escape))
	}
	if n := len(r.notices.list) - maxNotices; n > 0 {
		fmt.Fprintf(&b, "\nand %d more\n", n)
	}
	return b.String()
}

// describeStep returns the lines of a step. It omits a command that escape would alter.
func (t Topic) describeStep(s health.Step, escape func(string) string) string {
	command := t.commandLine(s.Args...)
	if len(command) > maxLine || !strings.Contains(escape(command), command) {
		command = "(see the output of why)"
	}
	return escape(s.Text) + "\n" + escape(command) + "\n"
}

// move is the advice for a job that may have been renamed; see [health.MoveProgress].
type move struct {
	text  string
	steps []health.Step
}

// WithMove adds the result of [health.MoveProgress] to the alert of a job that has disappeared.
func (r Record) WithMove(text string, steps []health.Step) Record {
	if text != "" {
		r.move = &move{text, steps}
	}
	return r
}

func (t Topic) describeMove(r Record, escape func(string) string) string {
	if r.move == nil {
		return ""
	}
	var b strings.Builder
	fmt.Fprintf(&b, "\n%s\n", escape(cut.Middle(shell.Printable(r.move.text), maxLine)))
	for _, s := range r.move.steps {
		b.WriteString(t.describeStep(s, escape))
	}
	return b.String()
}
