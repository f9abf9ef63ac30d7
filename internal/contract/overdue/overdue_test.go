package overdue_test

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/repo/seed"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

const (
	minute = time.Minute
	hour   = time.Hour
	day    = 24 * hour
)

func at(t *testing.T, text string) time.Time {
	t.Helper()
	v, err := time.Parse(time.RFC3339, text)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// watch returns a job with a five-minute timeout.
func watch(t *testing.T, expression string, retries int) overdue.Watch {
	t.Helper()
	spec := job.Spec{Name: "report", Schedule: expression, TimeZone: "Europe/Berlin", Timeout: 5 * minute, Retries: retries}
	w, err := overdue.NewJob(spec, 0, false).Watch()
	if err != nil {
		t.Fatal(err)
	}
	return w
}

// firstOverdue simulates a job that completes each tick as late as allowed and then stops. It polls
// every ten minutes and returns the first time that the job is overdue.
func firstOverdue(w overdue.Watch, from, last, end time.Time) time.Time {
	w.Since = from
	due := w.Schedule.Next(from)
	for now := from; now.Before(end); now = now.Add(overdue.Every) {
		for ; !due.IsZero() && !due.After(last) && !due.Add(w.MaxHeld).After(now); due = w.Schedule.Next(due) {
			w.Done, w.Delivered = due, due
		}
		if w.Overdue(now) {
			return now
		}
	}
	return time.Time{}
}

// The test simulates 2028, which has a leap day and two clock changes. A healthy job must
// never be overdue. After the job stops, it must be overdue at the first poll after its next
// tick should have completed.
func TestOverdueOnlyAfterMissedTick(t *testing.T) {
	for expression, want := range map[string]struct {
		missed string        // the first tick that does not complete
		after  time.Duration // delay until the job is reported overdue
	}{
		"rate(1 minute)":            {"2028-12-31T12:01:00Z", 19 * minute}, // up to six ticks may be skipped during a run
		"cron(0 2 * * ? *)":         {"2029-01-01T01:00:00Z", 10 * minute},
		"cron(0 2 ? * MON-FRI *)":   {"2029-01-01T01:00:00Z", 10 * minute}, // a Monday
		"cron(0 2 1 * ? *)":         {"2029-01-01T01:00:00Z", 10 * minute},
		"cron(0 2 L * ? *)":         {"2029-01-31T01:00:00Z", 10 * minute},
		"cron(0 2 1 1 ? *)":         {"2029-01-01T01:00:00Z", 10 * minute},
		"cron(0/15 * * * ? *)":      {"2028-12-31T12:15:00Z", 15 * minute},
		"at(2028-06-01T02:00:00)":   {"", 0},
		"cron(0 2 1 6 ? 2027-2028)": {"", 0},
	} {
		w := watch(t, expression, 0)
		from, last := at(t, "2027-12-20T00:00:00Z"), at(t, "2028-12-31T12:00:00Z")
		overdueAt := firstOverdue(w, from, last, at(t, "2029-02-10T00:00:00Z"))
		if want.missed == "" {
			if !overdueAt.IsZero() {
				t.Errorf("%s has expired but is overdue at %s", expression, overdueAt)
			}
			continue
		}
		missed := w.Schedule.Next(last)
		if !missed.Equal(at(t, want.missed)) || overdueAt.Sub(missed) != want.after {
			t.Errorf("%s: first missed tick = %s, overdue at %s (%s later); want %s and %s", expression, missed, overdueAt, overdueAt.Sub(missed), want.missed, want.after)
		}
	}
}

func TestRetryWindow(t *testing.T) {
	for name, c := range map[string]struct {
		spec   job.Spec
		window time.Duration
		want   time.Duration
	}{
		"one try":             {job.Spec{Timeout: 5 * minute}, 0, 6 * minute},
		"three tries":         {job.Spec{Timeout: 5 * minute, Retries: 2}, 0, 19 * minute}, // includes retry delays of one and two minutes
		"a window":            {job.Spec{Timeout: 5 * minute, Retries: 1}, hour, hour + 12*minute},
		"limited by MaxAge":   {job.Spec{Timeout: 15 * minute, Retries: 2, MaxAge: 10 * minute}, 0, 26 * minute},
		"the default timeout": {job.Spec{}, 0, 6 * minute},
	} {
		if got := overdue.RetryWindow(c.spec, c.window); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestAwaited(t *testing.T) {
	for name, c := range map[string]struct {
		schedule               string
		since, done, delivered string
		want                   string
	}{
		"after a scheduled tick":                {"cron(0 2 * * ? *)", "", "2026-12-16T01:00:00Z", "", "2026-12-17T01:00:00Z"},
		"after a manual tick":                   {"cron(0 2 * * ? *)", "", "2026-12-16T14:37:00Z", "", "2026-12-17T01:00:00Z"},
		"ticks skipped during a run":            {"cron(* * * * ? *)", "", "2026-12-16T01:00:00Z", "", "2026-12-16T01:07:00Z"},
		"monthly was made daily on the 20th":    {"cron(0 2 * * ? *)", "2026-12-20T12:00:00Z", "2026-12-01T01:00:00Z", "", "2026-12-21T01:00:00Z"},
		"it never ran":                          {"cron(0 2 * * ? *)", "2026-12-20T12:00:00Z", "", "", "2026-12-21T01:00:00Z"},
		"never ran, unknown start":              {"cron(0 2 * * ? *)", "", "", "", ""},
		"a rate":                                {"rate(1 day)", "", "2026-12-16T09:03:17Z", "2026-12-16T09:03:17Z", "2026-12-17T09:03:17Z"},
		"rate after a manual tick":              {"rate(1 day)", "", "2026-12-16T14:37:00Z", "2026-12-16T09:03:17Z", "2026-12-17T09:03:17Z"},
		"a rate that has delivered nothing yet": {"rate(1 day)", "2026-12-16T12:00:00Z", "", "", "2026-12-17T12:00:00Z"},
		"a rate that never ran":                 {"rate(1 day)", "", "", "", ""},
		"expired one-time schedule":             {"at(2026-12-16T02:00:00)", "2026-12-16T12:00:00Z", "", "", ""},
	} {
		w := watch(t, c.schedule, 0)
		for into, text := range map[*time.Time]string{&w.Since: c.since, &w.Done: c.done, &w.Delivered: c.delivered} {
			if text != "" {
				*into = at(t, text)
			}
		}
		got := ""
		if due := w.Awaited(); !due.IsZero() {
			got = due.Format(time.RFC3339)
		}
		if got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

// Long runs and retries skip ticks without making the job overdue.
func TestSkippedAndRepeatedTicksAreNotMissed(t *testing.T) {
	schedules := []string{"cron(* * * * ? *)", "cron(0/5 * * * ? *)", "rate(1 minute)", "cron(0 * * * ? *)", "cron(0 2 ? * MON-FRI *)"}
	seed.Check(t, func(r *rapid.T) {
		retries := rapid.IntRange(0, 2).Draw(r, "retries")
		w := watch(t, rapid.SampledFrom(schedules).Draw(r, "schedule"), retries)
		begin := time.Unix(rapid.Int64Range(1.77e9, 1.86e9).Draw(r, "begin"), 0).UTC()
		w.Since = begin
		free := begin // when the previous run ends
		for due := w.Schedule.Next(begin); due.Before(begin.Add(day)); due = w.Schedule.Next(due) {
			w.Delivered = due
			if due.Before(free) {
				continue // Lambda does not retry a skipped tick
			}
			took := time.Duration(rapid.Int64Range(0, int64(w.MaxHeld)).Draw(r, "took"))
			free = due.Add(took)
			if before := free.Add(-time.Second); w.Overdue(before) {
				r.Fatalf("overdue at %s: awaited %s after %s", before, w.Awaited(), w.Done)
			}
			w.Done, w.Freed = due, free
		}
	})
}

func TestAwaitedExcusesOnlyTheRun(t *testing.T) {
	for name, c := range map[string]struct{ schedule, done, freed, want string }{
		"a quick run":        {"cron(0/2 * * * ? *)", "01:00:07", "01:00:08", "01:02:00"},
		"a slow run":         {"cron(0/2 * * * ? *)", "01:00:07", "01:04:30", "01:06:00"},
		"a late rerun":       {"cron(0 * * * ? *)", "01:00:07", "04:30:00", "02:00:00"},
		"a rule fired early": {"rate(1 hour)", "01:00:07", "01:00:08", "02:00:40"},
	} {
		const date = "2026-12-16T"
		w := watch(t, c.schedule, 0)
		w.Done, w.Freed, w.Delivered = at(t, date+c.done+"Z"), at(t, date+c.freed+"Z"), at(t, date+"00:00:40Z")
		if got := w.Awaited(); !got.Equal(at(t, date+c.want+"Z")) {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestParseAlertAfter(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"": 0, "5m": 5 * minute, "1h30m": 90 * minute, "168h": 7 * day,
		"1d": day, "2H": 120 * minute, " 2 h": 120 * minute, "10min": 10 * minute, "1 week": 7 * day,
	} {
		if got, err := overdue.ParseAlertAfter(text); got != want || err != nil {
			t.Errorf("%q: got %s (%v), want %s", text, got, err, want)
		}
	}
	for _, text := range []string{"0", "120", "-2h", "299s", "169h", "8d", "4min", "10M", " ", "9999999999h"} {
		if got, err := overdue.ParseAlertAfter(text); got != 0 || err == nil {
			t.Errorf("%q: got %s (%v), want an error", text, got, err)
		}
	}
}

func TestWatchRejectsIncompleteJob(t *testing.T) {
	for _, j := range []overdue.JobEntry{{}, {Name: "report"}, {Name: "report", Takes: 60, Schedule: "daily"}, {Name: "report", Takes: 60}} {
		if _, err := j.Watch(); err == nil {
			t.Errorf("%+v: got nil, want an error", j)
		}
	}
}

func TestMissed(t *testing.T) {
	at := func(minutes int) time.Time {
		if minutes == 0 {
			return time.Time{}
		}
		return time.Date(2026, 1, 1, 0, minutes, 0, 0, time.UTC)
	}
	const cron, rate = "cron(0 * * * ? *)", "rate(1 hour)"
	for _, c := range []struct {
		schedule                          string
		since, done, delivered, now, want int // minutes
	}{
		{cron, 10, 0, 0, 65, 0}, // the tick at minute 60 may still be delivered
		{cron, 10, 0, 0, 66, 60},
		{cron, 10, 0, 0, 200, 180},
		{cron, 10, 60, 0, 70, 0},
		{cron, 61, 0, 0, 70, 0},
		{cron, 0, 0, 0, 70, 0},
		{rate, 10, 30, 17, 90, 77},
		{rate, 10, 0, 0, 90, 70},
	} {
		w, err := overdue.NewJob(job.Spec{Name: "report", Schedule: c.schedule, FinishWithin: hour}, 5*minute, false).Watch()
		if err != nil {
			t.Fatal(err)
		}
		w.Since, w.Done, w.Delivered = at(c.since), at(c.done), at(c.delivered)
		if got := w.Missed(at(c.now)); !got.Equal(at(c.want)) {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}
