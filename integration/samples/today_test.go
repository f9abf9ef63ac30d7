package samples

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/repo/sequence"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// birthdayCustomers have a birthday on each day. They exceed the default of MaxSkips.
var birthdayCustomers = []string{"ada", "bob", "cai", "dan", "eve", "fay", "gus"}

// greetingTick is the scheduled tick of January 2, 2000, in UTC.
var greetingTick = tick.Add(dueTime)

// birthdayMail delivers a repeated key again, like SES.
type birthdayMail struct {
	zone     *time.Location
	firstDay time.Time
	failing  string   // a customer whose greeting fails
	keys     []string // of the delivered greetings
}

func (m *birthdayMail) Birthdays(_ context.Context, _, after string) (customers []string, more bool, err error) {
	return slices.DeleteFunc(slices.Clone(birthdayCustomers), func(customer string) bool { return customer <= after }), false, nil
}

func (m *birthdayMail) Greet(_ context.Context, customer, idempotencyKey string) error {
	if customer == m.failing {
		return errors.New("status 503")
	}
	m.keys = append(m.keys, idempotencyKey)
	return nil
}

func (m *birthdayMail) program(*singletontest.Process) singleton.Work {
	return func(ctx context.Context, run *solotick.Run) error { return greetToday(ctx, run, m.zone, m.firstDay, m) }
}

// acceptingExpiry is like program, but succeeds in a forced rerun of a past day, which only reports the expiry.
func (m *birthdayMail) acceptingExpiry(p *singletontest.Process) singleton.Work {
	return func(ctx context.Context, run *solotick.Run) error {
		if err := m.program(p)(ctx, run); !errors.Is(err, errExpired) {
			return err
		}
		return nil
	}
}

func (m *birthdayMail) check(want []string) error {
	if !slices.Equal(m.keys, want) {
		return fmt.Errorf("sent %v, want %v", m.keys, want)
	}
	return nil
}

// wantExpiry checks the error that an alert would quote. An empty text means that there is no alert.
func wantExpiry(t *testing.T, got singletontest.Ended, text string) {
	t.Helper()
	if reported := got.Result.Error; !strings.Contains(reported, text) || (text == "" && reported != "") {
		t.Errorf("reported %q, want %q", reported, text)
	}
}

func greetings(days ...string) (keys []string) {
	for _, day := range days {
		for _, customer := range birthdayCustomers {
			keys = append(keys, "birthday/"+day+"/"+customer)
		}
	}
	return keys
}

// scheduledGreeting returns the tick that greetingSchedule sends n days after a date.
func scheduledGreeting(t *testing.T, date time.Time, n int, zone *time.Location) time.Time {
	t.Helper()
	var minute, hour int
	_, err := fmt.Sscanf(greetingSchedule, "cron(%d %d * * ? *)", &minute, &hour)
	must(t, err)

	return time.Date(date.Year(), date.Month(), date.Day()+n, hour, minute, 0, 0, zone)
}

// The clocks change in the night before each case's fourth tick, on Lord Howe Island by half an hour. In
// Australia, the ticks have another date in UTC.
//
// Sample: integration/samples/today.go.
func TestGreetTodaySendsOnlyOnTheDayAndOnce(t *testing.T) {
	for name, date := range map[string]string{
		"Europe/Berlin": "2001-03-22", "America/New_York": "2001-10-25", "America/St_Johns": "2001-10-25",
		"Australia/Sydney": "2001-10-25", "Australia/Lord_Howe": "2001-10-25",
	} {
		t.Run(name, func(t *testing.T) {
			zone, err := time.LoadLocation(name)
			must(t, err)
			first, err := time.Parse(time.DateOnly, date)
			must(t, err)

			day := func(n int) string { return first.AddDate(0, 0, n).Format(time.DateOnly) }
			want := map[sequence.Step][]string{
				sequence.FirstRun:    greetings(day(0)),
				sequence.MissedTicks: greetings(day(0), day(3)),
				sequence.ManualTick:  greetings(day(0), day(3)),
				sequence.Retry:       greetings(day(0), day(3), day(4)),
				sequence.ForcedRerun: greetings(day(0), day(3), day(4)),
				sequence.NextTick:    greetings(day(0), day(3), day(4), day(5)),
			}

			singletontest.Test(t, func(w *singletontest.World) {
				mail := &birthdayMail{zone: zone, firstDay: first}
				must(w.T, sequence.Run(sequence.Sample{
					Schedule: func(n int) time.Time { return scheduledGreeting(w.T, first, n, zone) },
					Deliver:  sequence.InWorld(w, unbounded, mail.acceptingExpiry),
					Check:    func(s sequence.State) error { return mail.check(want[s.Step]) },
				}))
			})
		})
	}
}

// One manual tick comes a second before the due time, in the same hour. Another comes a second after it.
func TestGreetTodayLeavesDayToItsDueTime(t *testing.T) {
	for _, name := range []string{"UTC", "Asia/Kolkata", "Asia/Kathmandu", "America/St_Johns"} {
		t.Run(name, func(t *testing.T) {
			zone, err := time.LoadLocation(name)
			must(t, err)

			next := scheduledGreeting(t, tick, 1, zone)
			if next.Minute() == 0 {
				t.Fatalf("the schedule is %s, want a due time with minutes", greetingSchedule)
			}

			singletontest.Test(t, func(w *singletontest.World) {
				mail := &birthdayMail{zone: zone}
				w.Finish(unbounded, mail.program, singletontest.At(scheduledGreeting(w.T, tick, 0, zone)))

				early := w.Deliver(unbounded, mail.program, manualAt(next.Add(-time.Second)))
				wantOutcome(w.T, early, singleton.Completed)
				wantExpiry(w.T, early, "")
				must(w.T, mail.check(greetings("2000-01-02")))

				w.Finish(unbounded, mail.program, singletontest.At(next))
				must(w.T, mail.check(greetings("2000-01-02", "2000-01-03")))

				w.Finish(unbounded, mail.program, manualAt(next.Add(time.Second)))
				must(w.T, mail.check(greetings("2000-01-02", "2000-01-03")))
			})
		})
	}
}

func TestGreetTodayMakesUpForMissedTickOnTheSameDay(t *testing.T) {
	singletontest.Test(t, func(w *singletontest.World) {
		mail := &birthdayMail{zone: time.UTC}
		w.Finish(unbounded, mail.program, singletontest.At(greetingTick))
		w.Finish(unbounded, mail.program, manualAt(greetingTick.Add(25*time.Hour)))
		must(w.T, mail.check(greetings("2000-01-02", "2000-01-03")))
	})
}

func TestGreetTodayFirstRunOmitsOldSystemsDay(t *testing.T) {
	singletontest.Test(t, func(w *singletontest.World) {
		mail := &birthdayMail{zone: time.UTC, firstDay: tick.AddDate(0, 0, 1)}
		w.Finish(unbounded, mail.program, manualAt(greetingTick.Add(time.Hour)))
		w.Finish(unbounded, mail.program, singletontest.At(greetingTick.AddDate(0, 0, 1)))
		must(w.T, mail.check(greetings("2000-01-03")))
	})
}

func TestGreetTodayDropsRemainingGreetingsAfterMidnight(t *testing.T) {
	midnight := tick.AddDate(0, 0, 1)
	for name, tc := range map[string]struct {
		retry time.Time
		want  []string
		alert string
	}{
		"before midnight": {midnight.Add(-time.Minute), greetings("2000-01-02"), ""},
		"after midnight":  {midnight.Add(time.Minute), greetings("2000-01-02")[:1], `greetings expired; a rerun does not send them (item "bob")`},
	} {
		t.Run(name, func(t *testing.T) {
			singletontest.Test(t, func(w *singletontest.World) {
				mail := &birthdayMail{zone: time.UTC, failing: "bob"}
				wantOutcome(w.T, w.Deliver(unbounded, mail.program, singletontest.At(greetingTick)), singleton.Failed)

				time.Sleep(time.Until(tc.retry))
				mail.failing = ""
				got := w.Deliver(unbounded, mail.program, events.Tick{Time: greetingTick})
				wantOutcome(w.T, got, singleton.Completed)
				wantExpiry(w.T, got, tc.alert)
				wantCount(w.T, got, "items_skipped", 0)

				w.Finish(unbounded, mail.program, singletontest.At(greetingTick.AddDate(0, 0, 1)))
				must(w.T, mail.check(slices.Concat(tc.want, greetings("2000-01-03"))))
			})
		})
	}
}

func TestGreetTodaySurvivesCrashes(t *testing.T) {
	t.Parallel()
	mail := &birthdayMail{zone: time.UTC}
	check := func(*singletontest.World) error {
		got := slices.Compact(slices.Clone(mail.keys))
		if !slices.Equal(got, greetings("2000-01-02")) {
			return fmt.Errorf("sent %v, want all greetings", mail.keys)
		}
		if len(mail.keys) > len(got)+1 {
			return fmt.Errorf("sent %v, want at most one repeat", mail.keys)
		}
		return nil
	}

	// The second tick is on the same day.
	singletontest.CrashEverywhere(t, unbounded, mail.program, check,
		singletontest.Setup(func(*singletontest.World) { mail.keys = nil }),
		singletontest.Ticks(greetingTick, greetingTick.Add(12*time.Hour)))
}
