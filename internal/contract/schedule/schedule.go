// Package schedule parses EventBridge Scheduler expressions and computes their due times. The
// constructs, the local scheduler, the observer and the CLI all use it.
//
// # Grammar
//
//	schedule = "cron(" minutes hours day-of-month month day-of-week year ")"
//	         | "rate(" number " " ("minute" | "hour" | "day") ["s"] ")"
//	         | "at(" yyyy-mm-dd "T" hh:mm [":" ss] ")"
//	field    = item {"," item}
//	item     = "*" ["/" step] | "/" step | value ["-" value] ["/" step]
//
//	field         values                 special items
//	minutes       0-59
//	hours         0-23
//	day of month  1-31                   ? L L-n LW nW
//	month         1-12, JAN-DEC
//	day of week   1-7, SUN-SAT           ? L nL n#k
//	year          1970-2199
//
// Spaces or tabs separate the fields. Names and units are case-insensitive. Exactly one of the
// two day fields is "?". Sunday is day 1 of the week.
//
// A descending range wraps around, even with a step: hours 20-2 are 20 to 23 and 0 to 2. The
// item 5/15 means every 15th value from 5 to the field's maximum. A step of 0 is ignored, so
// 5/0 means 5. The item /10 means */10.
//
// In the day-of-month field, L is the last day, L-3 is three days earlier, and LW is the last
// weekday. 15W is the weekday nearest to the 15th in the same month. In the day-of-week field,
// L is Saturday, 6L is the last Friday of the month, and 6#3 is the third Friday.
//
// # Daylight saving time
//
// A cron time that is skipped in spring is not due that day. A time that repeats in autumn is
// due only once, at its first occurrence. A rate uses elapsed time, so its days always have 24
// hours.
package schedule

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
	_ "time/tzdata" // for systems without time zone data

	"github.com/solotick/solotick/internal/contract/describe"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// EventBridge Scheduler's length limits, in characters.
const (
	maxExpressionLength = 256
	maxZoneLength       = 50
)

const examples = "use rate(5 minutes), cron(0 2 * * ? *) or at(2026-12-01T02:00:00)"

// Schedule computes due times. It is immutable and safe for concurrent use. The zero value is
// never due.
type Schedule struct{ expression expression }

// expression is a parsed schedule expression.
type expression interface {
	// next returns the first due time after t, or zero if there is none.
	next(t time.Time) time.Time
	// longest returns the longest interval, or 0 if there are fewer than two due times.
	longest() time.Duration
}

// Parse parses a cron, rate or at expression in an IANA time zone, which defaults to UTC. It
// accepts valid expressions that are never due; use [Schedule.Check] to reject them.
func Parse(text, zone string) (Schedule, error) {
	location, err := time.LoadLocation(zone)
	if err != nil || zone == "Local" || len(zone) > maxZoneLength {
		return Schedule{}, fmt.Errorf("schedule: unknown time zone %.80q: use an IANA name, such as %s", zone, suggestZone(zone))
	}
	read, err := parse(text, location)
	if err != nil {
		return Schedule{}, fmt.Errorf("schedule: %.300q: %w", text, err)
	}
	return Schedule{read}, nil
}

// suggestZone corrects the case and spaces of a time zone's name, or else returns an example.
func suggestZone(zone string) string {
	if strings.EqualFold(strings.TrimSpace(zone), "UTC") {
		return "UTC" // macOS ignores case in file names, so it would also load "Utc"
	}

	name := []byte(strings.ToLower(strings.ReplaceAll(strings.TrimSpace(zone), " ", "_")))
	for i, letter := range name {
		startsWord := i == 0 || name[i-1] == '/' || name[i-1] == '_'
		if 'a' <= letter && letter <= 'z' && startsWord {
			name[i] = letter - 'a' + 'A'
		}
	}

	for _, guess := range []string{string(name), strings.ToUpper(zone)} {
		if _, err := time.LoadLocation(guess); err == nil && guess != "" && guess != "Local" && len(guess) <= maxZoneLength {
			return guess
		}
	}
	return "Europe/Berlin"
}

func parse(text string, location *time.Location) (expression, error) {
	if text == "" {
		return nil, errors.New("the expression is empty: " + examples)
	}
	if len(text) > maxExpressionLength {
		return nil, fmt.Errorf("the expression has %d characters: must be at most %d", len(text), maxExpressionLength)
	}
	if strings.ContainsRune(text, '\u00a0') {
		return nil, errors.New("the expression has a non-breaking space (U+00A0): use plain spaces")
	}
	kind, rest, opened := strings.Cut(text, "(")
	inner, closed := strings.CutSuffix(rest, ")")
	if opened && closed {
		switch kind {
		case "cron":
			return newCron(inner, location)
		case "rate":
			return newRate(inner)
		case "at":
			return newOnce(inner, location)
		}
	}
	return nil, errors.New("invalid expression: " + examples)
}

// Next returns the first due time after t in UTC, or the zero time if there is none.
//
// AWS counts the intervals of a rate expression from the schedule's creation, a time that this
// package does not know. Next counts them from the Unix epoch, unless [Schedule.From] has
// supplied a known tick.
func (s Schedule) Next(t time.Time) time.Time {
	if s.expression == nil {
		return time.Time{}
	}
	return s.expression.next(t)
}

// Streak returns how many due times are known to follow due at intervals of step, so that a caller need not compute
// each of them. The time due must be a result of [Schedule.Next].
//
// The result can be too low, but never too high. For cron(0/15 * * * ? *) at 23:00, it is 3, because the count ends
// with the day. For a rate with that interval, it is [math.MaxInt].
func (s Schedule) Streak(due time.Time, step time.Duration) int {
	if c, ok := s.expression.(cron); ok {
		return c.streak(due, step)
	}
	if every, ok := s.Every(); ok && every == step {
		return math.MaxInt
	}
	return 0
}

// Last returns the latest due time at or before t, in UTC. It returns the zero time if there
// is none since 1970.
func (s Schedule) Last(t time.Time) time.Time {
	if every, rate := s.Every(); rate {
		return s.Next(t.Add(-every))
	}
	due := func(after time.Time) bool { // reports whether (after, t] contains a tick
		next := s.Next(after)
		return !next.IsZero() && !next.After(t)
	}
	early := t
	for back := time.Minute; !due(early); back *= 2 {
		if early.Unix() < 0 {
			return time.Time{}
		}
		early = t.Add(-back)
	}
	// Binary search: the wanted tick is always in (early, late].
	for late := t; late.Sub(early) > time.Second; {
		middle := early.Add(late.Sub(early) / 2)
		if due(middle) {
			early = middle
		} else {
			late = middle
		}
	}
	return s.Next(early)
}

// Every returns the interval of a rate, and false for any other schedule.
func (s Schedule) Every() (time.Duration, bool) {
	r, ok := s.expression.(rate)
	return r.every, ok
}

// From shifts a rate schedule so that it is due at the given tick. For example, rate(1 hour)
// with a tick at 02:17 is due at 17 minutes past each hour. Other schedules are returned
// unchanged.
func (s Schedule) From(tick time.Time) Schedule {
	if r, ok := s.expression.(rate); ok {
		r.phase = tick.UnixMilli() % r.every.Milliseconds()
		s.expression = r
	}
	return s
}

// Before returns the due time that precedes a tick, or the zero time if there is none.
func (s Schedule) Before(tick time.Time) time.Time {
	return s.From(tick).Last(tick.Add(-time.Millisecond))
}

// Longest returns the longest interval between due times, allowing for month lengths and clock
// changes. It returns 0 if there are fewer than two due times.
func (s Schedule) Longest() time.Duration {
	if s.expression == nil {
		return 0
	}
	return s.expression.longest()
}

// Check returns an error if the schedule has no due time at all. If all due times are in the
// past, Check returns only a warning, because a stack that already contains the schedule must
// remain deployable.
func (s Schedule) Check(now time.Time) (warning string, err error) {
	if !s.Next(now).IsZero() {
		return "", nil
	}
	last := s.Last(now)
	if _, once := s.expression.(once); once {
		return fmt.Sprintf("the due time %s is in the past: if the schedule is new, EventBridge runs it immediately", last.Format(time.RFC3339)), nil
	}
	if last.IsZero() {
		return "", errors.New("the schedule is never due: EventBridge requires a matching day within 100 years")
	}
	return fmt.Sprintf("the last due time was %s: if the schedule is new, EventBridge rejects it", last.Format(time.RFC3339)), nil
}

// rate is a rate(...) expression. It is due at fixed intervals from the Unix epoch plus an
// offset, the phase.
type rate struct {
	every time.Duration
	phase int64 // offset of the due times, in milliseconds
}

const day = 24 * time.Hour

func newRate(inner string) (expression, error) {
	number, unit, _ := strings.Cut(inner, " ")
	length := map[string]time.Duration{"minute": time.Minute, "hour": time.Hour, "day": day}[strings.TrimSuffix(strings.ToLower(unit), "s")]
	if length == 0 || number == "" || strings.Trim(number, "0123456789") != "" {
		return nil, errors.New("invalid rate: must be a whole number, one space and a unit (minutes, hours or days), such as rate(5 minutes)")
	}
	n, err := strconv.ParseInt(number, 10, 64)
	if limit := math.MaxInt64 / int64(length); err != nil || n > limit {
		return nil, fmt.Errorf("rate %s is too large: must be at most %d %ss", number, limit, strings.TrimSuffix(strings.ToLower(unit), "s"))
	}
	if n == 0 {
		return nil, errors.New("the rate must be at least 1")
	}
	return rate{every: time.Duration(n) * length}, nil
}

func (r rate) next(t time.Time) time.Time {
	every := r.every.Milliseconds()
	ms := t.UnixMilli()
	past := (ms - r.phase) % every
	if past < 0 {
		past += every
	}
	return time.UnixMilli(ms - past + every).UTC()
}

func (r rate) longest() time.Duration { return r.every }

// once is a one-time schedule, written as at(...).
type once time.Time

func newOnce(inner string, location *time.Location) (expression, error) {
	wall, ok := time.Time{}, false
	for _, form := range []string{"2006-01-02T15:04:05", "2006-01-02T15:04"} {
		t, err := time.Parse(form, inner)
		if err == nil && t.Format(form) == inner { // time.Parse also accepts a one-digit hour and fractional seconds
			wall, ok = t, true
		}
	}
	if !ok {
		return nil, fmt.Errorf("invalid time %.40q: use at(2026-12-01T02:00:00) and set the time zone separately", inner)
	}
	at, exists := firstAt(wall, location)
	if !exists {
		return nil, fmt.Errorf("the time does not exist in %s because of a clock change: choose another time", location)
	}
	return once(at), nil
}

func (o once) next(t time.Time) time.Time {
	if at := time.Time(o); at.After(t) {
		return at
	}
	return time.Time{}
}

func (o once) longest() time.Duration { return 0 }

// WithInterval fills in a missing ExpectedInterval with the longest time between two ticks.
// The value is capped at CatchUp, so a valid spec stays valid. A deployed Go job cannot
// compute the value itself, because its binary includes neither this package nor time zone
// data.
func WithInterval(spec job.Spec) job.Spec {
	if s, err := Parse(spec.Schedule, spec.TimeZone); err == nil && spec.ExpectedInterval == 0 {
		spec.ExpectedInterval = s.Longest()
		if spec.CatchUp > 0 {
			spec.ExpectedInterval = min(spec.ExpectedInterval, spec.CatchUp)
		}
	}
	return spec
}

// minTransactionLease is the shortest lease that can survive a stalled transaction.
const minTransactionLease = 7 * time.Second

// DeployWarnings returns [Warnings] plus the warnings that apply only on AWS.
func DeployWarnings(spec job.Spec, now time.Time) []string {
	all := Warnings(spec, now)
	if d := spec.Lease; d > 0 && d < minTransactionLease {
		all = append(all, fmt.Sprintf("Lease is %s, but a stalled transaction can block renewals for about five seconds: if the job writes in transactions (Write, Commit, Checkpoint or ConditionCheck), raise Lease to 10s or more", describe.FormatDuration(d)))
	}
	return all
}

// Warnings describes valid settings that are probably mistakes. It returns nil if the schedule
// cannot be parsed.
func Warnings(spec job.Spec, now time.Time) []string {
	s, err := Parse(spec.Schedule, spec.TimeZone)
	if err != nil {
		return nil
	}
	var all []string
	if warning, err := s.Check(now); err == nil && warning != "" {
		all = append(all, fmt.Sprintf("Schedule is %s: %s", spec.Schedule, warning))
	}
	longest := s.Longest()
	if d := spec.ExpectedInterval; d > 0 && d < longest {
		all = append(all, fmt.Sprintf("ExpectedInterval is %s, but up to %s can pass between ticks of %s: omit ExpectedInterval to derive it from the schedule", describe.FormatDuration(d), describe.FormatDuration(longest), spec.Schedule))
	}
	if d, least := spec.CatchUp, LeastCatchUp(spec); d > 0 && d < least {
		ticks := spec.Schedule
		if spec.FinishWithin > 0 {
			ticks += ", including FinishWithin"
		}
		all = append(all, fmt.Sprintf("CatchUp is %s, but up to %s can pass between ticks of %s: some runs will leave a gap; raise CatchUp to %[2]s or more, or omit it", describe.FormatDuration(d), describe.FormatDuration(least), ticks))
	}
	return all
}
