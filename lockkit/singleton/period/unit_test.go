package period_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/calendar"
	"github.com/solotick/solotick/internal/repo/seed"
	"github.com/solotick/solotick/internal/repo/stored"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/period"
)

var advisedKey = regexp.MustCompile(`only one calendar, set its first \w+ to ([\dTWQ-]+)`)

// changeUnit keeps the first period at the first of March, as an operator who only edits the key's form would.
func (r *report) changeUnit(unit period.Unit) {
	r.Unit = unit
	r.First = calendar.Unit(unit).Key(firstStart)
}

// deliverOrFollow runs a tick. If the tick fails, it sets First as the error says, and runs the tick again.
func (j *zoneJob) deliverOrFollow(at int, r *report, work singleton.Work) {
	j.T.Helper()
	tick := events.Tick{Time: hour(at)}
	err := j.deliver(tick, work)
	if err == nil {
		return
	}

	advice := advisedKey.FindStringSubmatch(err.Error())
	if advice == nil {
		j.T.Fatal(err)
	}
	r.First = advice[1]
	j.must(j.deliver(tick, work))
}

func TestNewUnitContinuesAfterOldUnit(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		from, to period.Unit
		zone     string // before the change
		want     string // the keys of the ticks on April 3 and 4
	}{
		"month to day": {period.Month, period.Day, "UTC", "2030-04-01 2030-04-02 2030-04-03"},
		"week to day":  {period.Week, period.Day, "UTC", "2030-04-01 2030-04-02 2030-04-03"},
		"day to month": {period.Day, period.Month, "UTC", ""},
		"day to hour":  {period.Day, period.Hour, "Europe/Berlin", "2030-04-01T22 2030-04-01T23 2030-04-02T00"},
		"same unit":    {period.Day, period.Day, "UTC", "2030-04-02 2030-04-03"},
	} {
		t.Run(name, func(t *testing.T) {
			withZoneJob(t, func(j *zoneJob) {
				r := reportIn(c.zone)
				r.changeUnit(c.from)
				j.nights(1, 1, r.each)
				j.nights(33, 33, r.each)

				r.keys = nil
				r.TimeZone = "UTC"
				r.changeUnit(c.to)
				if err := j.deliver(events.Tick{Time: hour(night(34))}, r.each); (err != nil) != (c.from != c.to) {
					t.Fatalf("the first tick after the change returned %v", err)
				}
				j.deliverOrFollow(night(34), r, r.each)
				j.nights(35, 35, r.each)

				if got := strings.Join(r.keys[:min(len(r.keys), 3)], " "); got != c.want {
					t.Errorf("got %q, want %q", got, c.want)
				}
			})
		})
	}
}

// The hours were done until 02:00 UTC, and the days in another zone completed none of their periods.
func TestReturnToHoursContinuesAfterLastHour(t *testing.T) {
	for _, zone := range []string{"UTC", newYork, tokyo} {
		withZoneJob(t, func(j *zoneJob) {
			r := reportIn("UTC")
			r.changeUnit(period.Hour)
			j.nights(3, 3, r.each)

			r.TimeZone = zone
			r.changeUnit(period.Day)
			j.deliverOrFollow(night(3)+1, r, r.each)

			r.keys = nil
			r.TimeZone = "UTC"
			r.changeUnit(period.Hour)
			j.deliverOrFollow(night(3)+2, r, r.each)

			if want := []string{"2030-03-03T02", "2030-03-03T03"}; !slices.Equal(r.keys, want) {
				j.T.Errorf("after days in %s: got %v, want %v", zone, r.keys, want)
			}
		})
	}
}

// A missed tick of the days would lose its day, because the next tick of the months covers that time.
func TestSecondUnitFailsBeforeItRepeatsDay(t *testing.T) {
	withZoneJob(t, func(j *zoneJob) {
		days, months := reportIn("UTC"), reportIn(tokyo)
		months.changeUnit(period.Month)
		for day := range 2 {
			j.must(j.deliver(events.Tick{Time: hour(24*day + 6)}, days.each))
			j.must(j.deliver(events.Tick{Time: hour(24*day + 15)}, months.each))
		}

		err := j.deliver(events.Tick{Time: hour(54)}, days.each)
		if err == nil || !strings.Contains(err.Error(), "move this calendar to a new job") {
			t.Errorf("got %v, want the advice to use a new job", err)
		}
		j.wantEachDayOnce(days, 1)
	})
}

func TestRerunOfOneDayDoesNotHideNewUnit(t *testing.T) {
	withZoneJob(t, func(j *zoneJob) {
		r := reportIn("UTC")
		r.changeUnit(period.Month)
		j.nights(1, 5, r.each)

		r.changeUnit(period.Day)
		j.rerun(night(2), 24, r.each)
		r.keys = nil
		j.nights(6, 6, r.each)

		j.wantEachDayOnce(r, 5)
	})
}

// The skipped days ended long before the interval of their tick.
func TestSkippedDaysOfNewUnitCanBeRetried(t *testing.T) {
	withZoneJob(t, func(j *zoneJob) {
		r := reportIn("UTC")
		r.changeUnit(period.Month)
		j.nights(1, 5, r.each)

		r.changeUnit(period.Day)
		j.nights(6, 6, func(ctx context.Context, run *singleton.Run) error {
			return r.Each(ctx, run, func(context.Context, period.Period) error { return singleton.Skip(errors.New("no rates")) })
		})
		j.retrySkipped(night(6), r.each)

		j.wantEachDayOnce(r, 5)
	})
}

// Never edit the literals, because locks have them.
func TestStoredCalendarKeepsUnchangedJobRunning(t *testing.T) {
	for name, record := range map[string]stored.Item{
		"with from and others": {"unit": "day", "name": newYork, "from": 1898647200000, "others": "UTC Asia/Tokyo"},
		"without a unit":       {"name": newYork},
	} {
		t.Run(name, func(t *testing.T) {
			withZoneJob(t, func(j *zoneJob) {
				locks := j.Process().Locks()
				record["tick"] = 1898906400000
				item := stored.Item{"_type": "LOCK", "fence": 1, "rvn": "version", "tick": 1898906400000, "calendarZone": record}.SDK()
				key, err := locks.Key(j.name)
				j.must(err)
				maps.Copy(item, key)
				j.Put(locks.Table(), item)

				r := reportIn(newYork)
				j.nights(6, 7, r.each)

				if want := []string{"2030-03-04", "2030-03-05"}; !slices.Equal(r.keys, want) {
					t.Errorf("got %v, want %v", r.keys, want)
				}
			})
		})
	}
}

// One calendar changes its zone and its unit at random, and the job misses some ticks. The operator sets First back to
// the first of March with each new unit, and otherwise edits First only if an error says so.
func TestRandomChangesOfCalendarLoseAndRepeatNoDay(t *testing.T) {
	t.Parallel()
	first := seed.First(t)
	for story := range uint64(seed.Cases(t, 100)) {
		t.Run(fmt.Sprint(story), func(t *testing.T) {
			withZoneJob(t, func(j *zoneJob) { playChanges(j, rand.New(rand.NewPCG(first, story))) })
		})
	}
}

func playChanges(j *zoneJob, random *rand.Rand) {
	const changingDays, lastDay = 12, 16
	zones := []string{"UTC", "Europe/Berlin", newYork, auckland, tokyo, "Pacific/Honolulu"}
	units := []period.Unit{period.Day, period.Day, period.Week, period.Month}
	r := reportIn(zones[random.IntN(len(zones))])
	step := []int{6, 12, 24}[random.IntN(3)]

	covered := map[string]bool{} // by date
	var story []string
	work := func(ctx context.Context, run *singleton.Run) error {
		return r.Each(ctx, run, func(_ context.Context, p period.Period) error {
			story = append(story, p.Key)
			if covered[p.Key] { // only a longer period may include days that are done
				j.T.Errorf("%s is repeated: %q", p.Key, story)
			}

			zone, err := time.LoadLocation(r.TimeZone)
			for day := p.Start.In(zone); day.Before(p.End); day = day.AddDate(0, 0, 1) {
				covered[day.Format(time.DateOnly)] = true
			}
			covered[p.Key] = true
			return err
		})
	}

	for at := 2; at < 24*lastDay; at += step {
		changing := at > 2 && at < 24*changingDays
		if changing && random.IntN(96/step) == 0 {
			r.TimeZone = zones[random.IntN(len(zones))]
		}
		unit := r.Unit
		if !changing {
			unit = period.Day
		} else if random.IntN(96/step) == 0 {
			unit = units[random.IntN(len(units))]
		}
		if changing && random.IntN(8) == 0 {
			continue // a missed tick
		}

		if unit != r.Unit {
			r.changeUnit(unit)
		}
		story = append(story, fmt.Sprintf("hour %d: %+v", at, r.Calendar))
		j.deliverOrFollow(at, r, work)
	}

	for day := range lastDay - 3 {
		if date := firstStart.AddDate(0, 0, day).Format(time.DateOnly); !covered[date] {
			j.T.Errorf("%s is lost: %q", date, story)
		}
	}
}
