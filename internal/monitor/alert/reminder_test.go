package alert

import (
	"slices"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/runner/control"
)

// checkRecord returns the update of one check, as the observer makes it.
func checkRecord(before Record, o Observation, now time.Time) Update {
	after := before.Next(o, now)
	after = after.WithReminder(o, after.NeedsAlert(before), now)
	return Update{Before: before, After: after, Alerts: after.NeedsAlert(before), Observation: o, At: now}
}

// alertHours checks an hourly job at every hour, and returns the hours of its alerts. Before each check, edit
// can change the stored record, and adds the findings.
func alertHours(r Record, hours int, edit func(hour int, r *Record, o *Observation)) (alerts []int) {
	r.Job = overdue.JobEntry{Name: "job", Schedule: "rate(1 hour)"}
	for hour := range hours {
		now := hourOf(hour)
		o := Observation{Report: health.Assess(health.Input{Now: now}), Full: true}
		edit(hour, &r, &o)

		u := checkRecord(r, o, now)
		if u.Alerts {
			alerts = append(alerts, hour)
		}
		r = u.After
	}
	return alerts
}

func hourOf(hour int) time.Time { return start.Add(time.Duration(hour) * time.Hour) }

func TestReminderTimes(t *testing.T) {
	during := func(from, to int, add finding) func(int, *Record, *Observation) {
		return func(hour int, _ *Record, o *Observation) {
			if from <= hour && hour < to {
				add(o)
			}
		}
	}
	const end = 14 * 24

	for name, c := range map[string]struct {
		before Record
		edit   func(hour int, r *Record, o *Observation) // by default, the tick of hour 0 stays overdue
		want   []int
	}{
		"daily and then weekly": {
			want: []int{0, 25, 50, 75, 243},
		},
		"old incident of an earlier release": {
			before: Record{State: Overdue, Cause: hourOf(-1000).UnixMilli()},
			want:   []int{25, 193},
		},
		"late first page": {
			edit: during(0, end, func(o *Observation) { o.Overdue = hourOf(-96) }),
			want: []int{0, 25, 193},
		},
		"new state restarts the wait": {
			edit: during(0, 20, func(o *Observation) { o.Overdue, o.Failure = time.Time{}, "disk full" }),
			want: []int{0, 20, 45, 70, 95, 263},
		},
		"erased field restarts the wait": {
			edit: func(hour int, r *Record, _ *Observation) {
				if hour < 60 {
					r.RemindAt = 0
				}
			},
			want: []int{0, 84, 252},
		},
		"pause restarts the wait": {
			edit: during(10, 60, func(o *Observation) { o.Paused = true }),
			want: []int{0, 85, 253},
		},
		"closure ends the reminders": {
			edit: during(30, end, func(o *Observation) { o.Overdue, o.Closed = time.Time{}, &health.Closure{} }),
			want: []int{0, 25, 30},
		},
		"job without a current problem has no reminder": {
			edit: during(30, end, func(o *Observation) { o.Overdue = time.Time{} }),
			want: []int{0, 25},
		},
		"disabled trigger has no reminder": {
			edit: during(0, end, triggerDisabled),
			want: []int{0},
		},
		"failed read delays a reminder": {
			edit: during(25, 27, failedRead),
			want: []int{0, 27, 52, 77, 245},
		},
		"partial check delays a reminder": {
			edit: during(25, 27, partialCheck),
			want: []int{0, 27, 52, 77, 245},
		},
	} {
		t.Run(name, func(t *testing.T) {
			got := alertHours(c.before, end, func(hour int, r *Record, o *Observation) {
				o.Overdue = start
				if c.edit != nil {
					c.edit(hour, r, o)
				}
			})

			if !slices.Equal(got, c.want) {
				t.Errorf("got alerts at the hours %v, want %v", got, c.want)
			}
		})
	}
}

// Every check finds a completed tick, and then a failed one.
func TestRelapsesPageOnceADay(t *testing.T) {
	got := alertHours(Record{}, 60, func(hour int, _ *Record, o *Observation) {
		failed := hourOf(hour).Add(-30 * time.Minute)
		o.Lock.Tick = hourOf(hour - 1)
		o.Lock.Prev = &control.Record{Tick: failed, Started: failed, Ended: failed, Outcome: "failed"}
		o.Failure = "disk full at " + formatTime(failed)
	})

	if want := []int{0, 1, 25, 49}; !slices.Equal(got, want) {
		t.Errorf("got alerts at the hours %v, want %v", got, want)
	}
}

// A reminder stays due while SNS rejects it, so it must not stop the repair of an incident.
func TestReminderQueuesOnlyMissingTrigger(t *testing.T) {
	o := Observation{Full: true}
	o.Overdue = start
	page := checkRecord(Record{Job: overdue.JobEntry{Name: "job"}}, o, start)
	reminder := checkRecord(page.After, o, start.Add(dailyReminder))
	if !reminder.After.isReminder() {
		t.Fatalf("got %+v, want a reminder", reminder.After)
	}

	if in, changed := (Origin{}).Apply(Incident{Open: true}, reminder); changed {
		t.Errorf("the open incident changed to %+v", in)
	}

	in, _ := Origin{}.Apply(Incident{}, reminder)
	if len(in.Unsent) != 1 || in.Unsent[0].Action != Trigger {
		t.Errorf("got the events %+v, want the missing trigger", in.Unsent)
	}
}
