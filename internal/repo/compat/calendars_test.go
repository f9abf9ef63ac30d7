//go:build compat

package compat

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/period"
)

// storedCalendar is the lock of a job that reports the days of January 2000 in Tokyo.
type storedCalendar struct {
	Last  int               `json:"last"` // the day of the last tick, which may have failed
	Items []json.RawMessage `json:"items"`
	Days  []int             `json:"days"` // that the job has reported
}

const (
	tokyo   = "Asia/Tokyo"
	newYork = "America/New_York"
)

// calendarStories is keyed by the names in the recordings. Release 59317481 also recorded a job that alternated
// between two zones, which later releases reject.
var calendarStories = map[string]func(d *diary){
	"one zone": func(d *diary) {
		d.tick(1, tokyo)
		d.tick(2, tokyo)
	},
	"failed after missed ticks": func(d *diary) {
		d.tick(1, tokyo)
		d.failsOn = 4
		d.tick(5, tokyo)
	},
}

// diary is a job with a daily calendar.
type diary struct {
	*world
	storedCalendar
	failsOn int
}

// tick delivers the tick at the end of a day in a zone.
func (d *diary) tick(day int, zone string) singleton.Outcome {
	location, err := time.LoadLocation(zone)
	d.must(err)
	due := time.Date(2000, time.January, day+1, 0, 0, 0, 0, location).UTC()
	time.Sleep(time.Until(due))
	d.Last = day

	spec := job.Spec{Name: "diary", Timeout: time.Minute, ExpectedInterval: 24 * time.Hour}
	days := period.Calendar{Unit: period.Day, TimeZone: zone, First: "2000-01-01"}
	return d.invoke(spec, events.Tick{Time: due}, func(ctx context.Context, run *singleton.Run) error {
		return days.Each(ctx, run, func(_ context.Context, p period.Period) error {
			n := p.Start.In(location).Day()
			if n == d.failsOn {
				return errors.New("the database is down")
			}
			if zone == tokyo {
				d.Days = append(d.Days, n)
			}
			return nil
		})
	}).Outcome
}

func writeCalendars(t *testing.T) map[string]storedCalendar {
	t.Helper()
	all := map[string]storedCalendar{}
	for name, story := range calendarStories {
		synctest.Test(t, func(t *testing.T) {
			d := &diary{world: newWorld(t)}
			story(d)
			d.Items = d.items(locks)
			all[name] = d.storedCalendar
		})
	}
	return all
}

func readCalendars(t *testing.T, recorded map[string]storedCalendar) {
	t.Helper()
	for name, left := range recorded {
		left.open(t, name+"/same zone", func(d *diary) {
			for day := left.Last; day <= 7; day++ {
				d.tick(day, tokyo)
			}
			if want := []int{1, 2, 3, 4, 5, 6, 7}; !slices.Equal(d.Days, want) {
				d.Errorf("the job reported the days %v, want %v", d.Days, want)
			}
		})

		// Only the stored record shows that the zone has changed.
		left.open(t, name+"/another zone", func(d *diary) {
			if got := d.tick(left.Last, newYork); got != singleton.Failed {
				d.Errorf("got the outcome %s, want %s", got, singleton.Failed)
			}
		})
	}
}

// open restores the lock in a subtest.
func (c storedCalendar) open(t *testing.T, name string, test func(d *diary)) {
	t.Helper()
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			d := &diary{world: newWorld(t), storedCalendar: c}
			d.restore(c.Items)
			test(d)
		})
	})
}
