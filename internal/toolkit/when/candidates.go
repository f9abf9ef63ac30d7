package when

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/solotick/solotick/internal/toolkit/show"
)

// candidates returns every time that the parsed input m could mean, earliest first. It returns
// an error if there is no such time.
func (o Options) candidates(text string, m *moment) ([]Time, error) {
	names, about := m.zones, o.Now // An abbreviation's offset depends on the date.
	if names == nil {
		names = []string{""}
	}
	if m.days != nil {
		about = m.days[0]
	}

	var all []Time
	for i, name := range names {
		zones, err := o.zones(name, about)
		var here []Time
		for _, z := range zones {
			var some []Time
			some, err = o.candidatesIn(z, m)
			here = append(here, some...)
		}
		if here == nil {
			return nil, o.invalidTime(text, err)
		}

		if i > 0 { // Several zones must agree, as in 01:00:00 +0000 UTC.
			here = common(all, here)
		}
		all = here
	}
	if len(all) == 0 {
		return nil, o.invalidTime(text, errors.New("conflicting time zones"))
	}

	slices.SortFunc(all, func(a, b Time) int { return a.First.Compare(b.First) })
	return slices.CompactFunc(all, same), nil
}

func same(a, b Time) bool { return a.First.Equal(b.First) && a.Last.Equal(b.Last) }

// common returns the times that are in both lists.
func common(times, others []Time) []Time {
	return slices.DeleteFunc(slices.Clone(times), func(t Time) bool {
		return !slices.ContainsFunc(others, func(o Time) bool { return same(t, o) })
	})
}

// candidatesIn is like candidates for a single zone.
func (o Options) candidatesIn(z zone, m *moment) ([]Time, error) {
	days, err := o.days(z, m)
	if err != nil {
		return nil, err
	}
	if days == nil {
		return o.nearest(z, *m.clock)
	}
	var all []Time
	for _, d := range days {
		if m.clock == nil {
			all = append(all, Time{First: z.startOfDay(d), Last: z.startOfDay(d.AddDate(0, 0, 1)).Add(-time.Millisecond), Day: true})
			continue
		}
		for _, t := range z.instants(d, *m.clock) {
			all = append(all, Time{First: t, Last: t})
		}
	}
	if all == nil {
		return nil, z.skipped(days[0])
	}
	return all, nil
}

// skipped returns the error for a wall-clock time that does not exist in the zone.
func (z zone) skipped(d time.Time) error {
	if z.name != "" {
		return fmt.Errorf("%s does not use %s on %s", z, z.name, d.Format(time.DateOnly))
	}
	return fmt.Errorf("a clock change in %s skips this time on %s", z, d.Format(time.DateOnly))
}

// days returns the candidate dates, or nil if m has only a time of day.
func (o Options) days(z zone, m *moment) ([]time.Time, error) {
	today := dateOf(o.Now.In(z.Location))
	days := m.days
	switch {
	case m.relative != nil && days != nil:
		return nil, errors.New("more than one date")
	case m.relative != nil:
		days = []time.Time{today.AddDate(0, 0, *m.relative)}
	case days == nil && m.weekday == nil && m.clock == nil:
		return nil, errors.New("missing date or time of day")
	case days == nil && m.weekday == nil:
		return nil, nil
	case days == nil: // Use the nearest such weekday. If that is today, also offer the day a week away.
		step := -1
		if o.Ahead {
			step = 1
		}
		for n := range 8 {
			days = append(days, today.AddDate(0, 0, step*n))
		}
	}
	if m.weekday == nil {
		return days, nil
	}
	matching := slices.DeleteFunc(slices.Clone(days), func(d time.Time) bool { return d.Weekday() != *m.weekday })
	if len(matching) == 0 {
		return nil, errors.New(days[0].Format("2006-01-02 is a Monday"))
	}
	return matching, nil
}

// nearest returns the previous or next occurrence of a time of day.
func (o Options) nearest(z zone, clock time.Duration) ([]Time, error) {
	var found []Time
	if o.Ahead {
		found = z.search(clock, o.Now, 1, o.Now.Before)
	} else {
		found = z.search(clock, o.Now, -1, func(t time.Time) bool { return !t.After(o.Now) })
	}
	if found == nil {
		return nil, z.skipped(dateOf(o.Now.In(z.Location)))
	}
	if o.Since.IsZero() || found[0].First.Sub(o.Since) >= day {
		return found, nil
	}
	before := z.search(clock, o.Since, -1, o.Since.After)
	after := z.search(clock, o.Since, 1, func(t time.Time) bool { return !t.Before(o.Since) })
	switch {
	case before != nil && after != nil && o.reversed(z, before[0].First, after[0].First):
		return before, nil
	case after != nil && found[0].First.Before(o.Since):
		return after, nil
	}
	return found, nil
}

// search returns the nearest occurrences of a time of day for which the fits function returns
// true. It tries up to three days, because a clock change can skip the time on one day.
func (z zone) search(clock time.Duration, from time.Time, step int, fits func(time.Time) bool) (found []Time) {
	for n := 0; n < 3 && found == nil; n++ {
		for _, t := range z.instants(dateOf(from.In(z.Location)).AddDate(0, 0, n*step), clock) {
			if fits(t) {
				found = append(found, Time{First: t, Last: t})
			}
		}
	}
	return found
}

// reversed reports whether the ends of a range were probably swapped. The before and after
// arguments are the occurrences of the end time on either side of the range's start.
//
// For example, 21:48 to 21:44 is reversed. 18:00 to 08:00 is an overnight range, unless the
// following 08:00 is still in the future. Midnight always means the end of the day.
func (o Options) reversed(z zone, before, after time.Time) bool {
	if !dateOf(before.Add(-1).In(z.Location)).Equal(dateOf(o.Since.In(z.Location))) {
		return false
	}
	limit := time.Hour
	if after.After(o.Now) {
		limit = day / 2
	}
	return o.Since.Sub(before) < limit
}

// abbreviations maps zone abbreviations to their possible offsets, in minutes east of UTC. The
// job's zone and the local zone take precedence.
var abbreviations = map[string][]int{
	"WET": {0}, "WEST": {60}, "CET": {60}, "CEST": {120}, "EET": {120}, "EEST": {180}, "MSK": {180}, "SAST": {120},
	"BST": {60, 360}, "IST": {330, 120, 60}, "PKT": {300}, "SGT": {480}, "HKT": {480}, "JST": {540}, "KST": {540},
	"AWST": {480}, "ACST": {570}, "ACDT": {630}, "AEST": {600}, "AEDT": {660}, "NZST": {720}, "NZDT": {780},
	"EST": {-300}, "EDT": {-240}, "CST": {-360, 480, -300}, "CDT": {-300, -240}, "MST": {-420}, "MDT": {-360},
	"PST": {-480, 480}, "PDT": {-420}, "AKST": {-540}, "AKDT": {-480}, "HST": {-600},
}

var (
	offsetForm = regexp.MustCompile(`^(?:utc|gmt)?([+-])([0-9]{1,2})(?::?([0-9]{2}))?$`)
	initials   = regexp.MustCompile(`(?:^|[/_])[a-z]`)
)

// zone is a time zone used to interpret input.
type zone struct {
	*time.Location
	name string // if set, the abbreviation (such as CET) that must be in effect at the parsed time
}

// zones returns the zones that a name can mean around the given time. An empty name selects the
// default zone.
func (o Options) zones(name string, about time.Time) ([]zone, error) {
	switch strings.ToLower(name) {
	case "":
		return []zone{{o.Zone, ""}}, nil
	case "z", "utc", "gmt":
		return []zone{{time.UTC, ""}}, nil
	case "local":
		return []zone{{time.Local, ""}}, nil
	}

	if found := offsetForm.FindStringSubmatch(strings.ToLower(name)); found != nil {
		hours, _ := strconv.Atoi(found[2])         // The pattern matches only digits.
		minutes, _ := strconv.Atoi("0" + found[3]) // Minutes are optional.
		if hours > 14 || minutes > 59 {
			return nil, fmt.Errorf("invalid UTC offset %s", name)
		}
		east := hours*60 + minutes
		if found[1] == "-" {
			east = -east
		}
		return []zone{{fixedZone(east), ""}}, nil
	}

	upper := strings.ToUpper(name)
	var all []zone
	for _, l := range []*time.Location{o.Zone, time.Local} {
		if hasAbbreviation(l, upper, about) && !slices.ContainsFunc(all, func(z zone) bool { return z.String() == l.String() }) {
			all = append(all, zone{l, upper})
		}
	}
	if all == nil {
		for _, east := range abbreviations[upper] {
			all = append(all, zone{fixedZone(east), ""})
		}
	}
	if all != nil {
		return all, nil
	}

	titleCase := initials.ReplaceAllStringFunc(strings.ToLower(name), strings.ToUpper) // Europe/Berlin for europe/berlin
	for _, spelling := range []string{name, titleCase} {
		if l, err := time.LoadLocation(spelling); err == nil {
			return []zone{{l, ""}}, nil
		}
	}

	return nil, fmt.Errorf("unknown word %s: not a time zone or date", show.Quote(name))
}

func fixedZone(minutesEast int) *time.Location { return time.FixedZone("", minutesEast*60) }

// hasAbbreviation reports whether l uses the abbreviation in the year around the given time.
func hasAbbreviation(l *time.Location, letters string, about time.Time) bool {
	for _, months := range []int{0, -6, 6} {
		if name, _ := about.AddDate(0, months, 0).In(l).Zone(); strings.ToUpper(name) == letters {
			return true
		}
	}
	return false
}

// instants returns the instants with the given wall-clock time. A daylight saving change can
// give zero or two results.
func (z zone) instants(d time.Time, clock time.Duration) []time.Time {
	wall := d.Add(clock)
	var all []time.Time
	for _, around := range []time.Duration{-26 * time.Hour, 26 * time.Hour} { // far enough to see the offsets on both sides of a clock change
		_, east := wall.Add(around).In(z.Location).Zone()
		t := wall.Add(-time.Duration(east) * time.Second).In(z.Location)
		name, actual := t.Zone()
		if actual == east && (z.name == "" || strings.ToUpper(name) == z.name) && !slices.ContainsFunc(all, t.Equal) {
			all = append(all, t)
		}
	}
	return all
}

// startOfDay returns a day's first instant, which is after midnight if a clock change skips
// midnight.
func (z zone) startOfDay(d time.Time) time.Time {
	t := time.Date(d.Year(), d.Month(), d.Day(), 0, 0, 0, 0, z.Location)
	if !dateOf(t).Equal(d) {
		_, t = t.ZoneBounds()
	}
	if twice := z.instants(d, 0); len(twice) > 1 {
		t = twice[0]
	}
	return t
}
