package show

import (
	"cmp"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

// Moment says when something was in a zone, and in UTC beside it or, where the zone
// is UTC, in this machine's: 2026-12-17 02:00 CET (01:00 UTC). Seconds are shown where
// there are any.
func Moment(t time.Time, zone *time.Location) string {
	if t.IsZero() {
		return "an unknown time"
	}
	beside := time.UTC
	if here := t.In(zone); here.Location() == time.UTC || here.Format("-07:00 MST") == "+00:00 UTC" {
		zone, beside = time.UTC, time.Local
	}
	clock := "15:04"
	if t.Truncate(time.Minute) != t.Truncate(time.Second) {
		clock = "15:04:05"
	}
	const day = "2006-01-02 "
	first, second := t.In(zone), t.In(beside)
	text, other := first.Format(day+clock), second.Format(day+clock)
	if text == other {
		return text + " " + zoneName(first)
	}
	other = strings.TrimPrefix(other, first.Format(day)) // the same day is said once
	return fmt.Sprintf("%s %s (%s %s)", text, zoneName(first), other, zoneName(second))
}

// zoneName is the zone's letters, or its distance from UTC where it has none.
func zoneName(t time.Time) string {
	name, _ := t.Zone()
	if name == "" || strings.ContainsAny(name, "+-") {
		return t.Format("-07:00")
	}
	return name
}

// Ago says how long before now something was. It rounds down, so that counted back from a
// later now it is not before that.
func Ago(now, t time.Time) string {
	switch {
	case t.IsZero():
		return "never"
	case now.Sub(t) < time.Second:
		return "just now"
	default:
		return Between(t, now, time.Second) + " ago"
	}
}

// Between is the [Span] from one time to another, cut to a multiple of unit unless that is 0.
// One wrong digit of a year is more than a Duration holds, so that is counted in years.
func Between(from, to time.Time, unit time.Duration) string {
	d := to.Sub(from)
	if d.Abs() == math.MaxInt64 {
		return fmt.Sprintf("%d years", to.Year()-from.Year())
	}
	return Span(d.Truncate(unit))
}

// Span is a duration in its two largest units: 3h 20m.
func Span(d time.Duration) string {
	if d < 0 {
		return "-" + Span(d.Abs())
	}
	if d < 10*time.Second {
		return fmt.Sprintf("%.3gs", d.Round(10*time.Millisecond).Seconds())
	}
	d = d.Round(time.Second)
	units := []struct {
		of   time.Duration
		name string
	}{{24 * time.Hour, "d"}, {time.Hour, "h"}, {time.Minute, "m"}, {time.Second, "s"}}
	for i, u := range units {
		if d < u.of {
			continue
		}
		text := fmt.Sprintf("%d%s", d/u.of, u.name)
		if i+1 < len(units) {
			if rest := d % u.of / units[i+1].of; rest > 0 {
				text += fmt.Sprintf(" %d%s", rest, units[i+1].name)
			}
		}
		return text
	}
	return "0s"
}

// Health is a holder's state by the time of its newest write. That compares wall clocks, so it
// is a hint for people: runs judge by their own watch of the lock.
type Health int

// The healths of a holder.
const (
	Unknown Health = iota // it does not say when it wrote
	Live                  // it wrote less than half a lease ago, as it should every third
	Late                  // it should have renewed its lease, which is not over
	Expired               // it was silent for its whole lease: the next run takes over
)

// SeemsDead reports whether the holder should have written since.
func (h Health) SeemsDead() bool { return h == Late || h == Expired }

// HealthOf judges the holder of a lock at now.
func HealthOf(s control.State, now time.Time) Health {
	switch age := now.Sub(s.Renewed); {
	case s.Renewed.IsZero():
		return Unknown
	case age < s.Lease/2:
		return Live
	case age < s.Lease:
		return Late
	default:
		return Expired
	}
}

// Label names a holder by its label.
func Label(holder string) string {
	if holder == "" {
		return "a client without a label"
	}
	return Quote(holder)
}

// Holder names who holds a lock, and since when.
func (w Wording) Holder(s control.State) string {
	text := fmt.Sprintf("%s (token %d)", w.Label(s.Holder), s.Token)
	if s.Run != nil && !s.Run.Started.IsZero() {
		text += " since " + w.Time(s.Run.Started)
	}
	return text
}

// Pause says who paused a job, since when, until when and what for.
func (w Wording) Pause(p control.Pause) string {
	text := "by " + cmp.Or(p.By, "somebody")
	if !p.At.IsZero() {
		text += " since " + w.Time(p.At)
	}
	if !p.Until.IsZero() {
		text += ", until " + w.Time(p.Until)
	}
	if p.Why != "" {
		text += fmt.Sprintf(" (%s)", p.Why)
	}
	return text
}

// Wording says how times and holders are named where a text is read.
type Wording struct {
	Time  func(time.Time) string // when something happened
	Tick  func(time.Time) string // a due time, by which a run can be asked for: that of a rate has seconds
	Label func(holder string) string
}

// In is the wording of the commands, for a job whose times are read in zone.
func In(zone *time.Location) Wording {
	return Wording{
		Time:  func(t time.Time) string { return Moment(t.Truncate(time.Minute), zone) },
		Tick:  func(t time.Time) string { return Moment(t, zone) },
		Label: Label,
	}
}

// Released is the outcome of a run whose lock an operator has freed. No run reports it.
const Released singleton.Outcome = "released"

// Outcome says what became of a run, to follow its name: "was skipped". The reason follows
// a "because", where there is one: "jane@vm had been running since 02:00". All commands and the
// playground take their words from here, so a new outcome gets its own in this place only.
func (w Wording) Outcome(r singleton.Result) (became, reason string) {
	holder := func(did string) string {
		did = w.Label(r.Holder) + " " + did
		if !r.HeldSince.IsZero() {
			did += " since " + w.Time(r.HeldSince)
		}
		return did
	}
	switch r.Outcome {
	case singleton.Completed:
		return "was completed", ""
	case singleton.Skipped:
		return "was skipped", holder("had been running")
	case singleton.Queued:
		return "was queued", holder("had been running")
	case singleton.Duplicate:
		if r.DoneTick.IsZero() {
			return "was not run again", holder("had been running it")
		}
		return "was not run again", "it is done"
	case singleton.Superseded:
		return "was not run", "the newer tick of " + w.Tick(r.DoneTick) + " is done"
	case singleton.Paused:
		if r.Paused == nil {
			return "was not run", "the job was paused"
		}
		return "was not run", "the job was paused " + w.Pause(control.Pause(*r.Paused))
	case singleton.Expired:
		return "was not run", "it arrived after the job's age limit"
	case singleton.Stopped:
		switch {
		case r.Stopped == nil:
			return "was stopped", ""
		case r.Stopped.By != "":
			return "was stopped by " + r.Stopped.By, ""
		}
		return "was stopped for the newer tick of " + w.Tick(r.Stopped.Tick), ""
	case singleton.Failed:
		return "failed", ""
	case singleton.Lost:
		return "lost its lease", ""
	case singleton.OutOfTime:
		return "ran out of time", ""
	case singleton.Blocked:
		return "could not acquire the lock", ""
	case Released:
		return "had its lock released by an operator", ""
	default:
		return "ended as " + string(r.Outcome), ""
	}
}

// Result returns the result of a run from the event of its end.
func Result(d events.RunEnded) singleton.Result {
	r := singleton.Result{
		Job: d.Job, Tick: d.Tick, Outcome: singleton.Outcome(d.Outcome), Holder: d.HeldBy, HeldSince: d.HeldSince, DoneTick: d.DoneTick, WorkedMS: d.WorkedMS, Error: d.Error,
	}
	if d.PausedBy != "" {
		r.Paused = &singleton.Pause{By: d.PausedBy, Why: d.PausedWhy, At: d.PausedAt, Until: d.PausedUntil}
	}
	if d.StoppedBy != "" || !d.StoppedFor.IsZero() {
		r.Stopped = &singleton.Stop{By: d.StoppedBy, Tick: d.StoppedFor}
	}
	return r
}
