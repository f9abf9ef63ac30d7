package playground

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/solotick/solotick/internal/contract/schedule"
	"github.com/solotick/solotick/internal/dev/project"
	"github.com/solotick/solotick/internal/dev/project/schema"
)

func parsed(t *testing.T, expression string) schedule.Schedule {
	t.Helper()
	times, err := schedule.Parse(expression, "UTC")
	if err != nil {
		t.Fatal(err)
	}
	return times
}

func TestNextTickCountsRateFromFirstTick(t *testing.T) {
	begin := time.Date(2026, 12, 17, 7, 34, 59, 0, time.UTC)
	for expression, want := range map[string]time.Duration{"rate(5 minutes)": 5 * time.Minute, "cron(35 7 * * ? *)": time.Second} {
		if got := nextTick(parsed(t, expression), begin).Sub(begin); got != want {
			t.Errorf("%s: the next tick comes after %s, want %s", expression, got, want)
		}
	}
}

// During system sleep, timers stop but the wall clock advances. After waking, each job
// promptly gets its latest tick once and resumes its schedule.
func TestTickerFiresLatestTickAfterSleep(t *testing.T) {
	const slept = 3 * time.Hour
	for expression, want := range map[string][]string{
		"rate(5 minutes)":         {"00:05:00", "00:10:00", "03:10:00", "03:15:00"},
		"cron(0/5 * * * ? *)":     {"00:05:00", "00:10:00", "03:10:00", "03:15:00"},
		"cron(0/5 0-1,4 * * ? *)": {"00:05:00", "00:10:00", "01:55:00"},
		"cron(0 2 * * ? *)":       {"02:00:00"},
		"cron(0 12 * * ? *)":      nil,
		"at(2000-01-01T01:30:00)": {"01:30:00"},
	} {
		synctest.Test(t, func(t *testing.T) { // starts at midnight on 2000-01-01
			var jump atomic.Int64
			clock := func() time.Time { return time.Now().Round(0).Add(time.Duration(jump.Load())) }
			ctx, cancel := context.WithTimeout(t.Context(), 16*time.Minute)
			defer cancel()
			time.AfterFunc(12*time.Minute, func() { jump.Store(int64(slept)) })
			var got []string
			ticker{parsed(t, expression), time.Now(), 1, clock}.run(ctx, func(time.Time) {}, func(due time.Time) {
				got = append(got, due.UTC().Format(time.TimeOnly))
				if after := time.Now().Minute(); jump.Load() > 0 && after != 12 && after != 15 {
					t.Errorf("%s: tick %s fired late, in minute %d", expression, due, after)
				}
			})
			if !slices.Equal(got, want) {
				t.Errorf("%s: ticks of %v, want %v", expression, got, want)
			}
		})
	}
}

func TestAcceleratedTickerHandlesSleep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 35*time.Second)
		defer cancel()
		var got []time.Duration
		begin := time.Now()
		clock := func() time.Time {
			if now := time.Now().Round(0); now.Sub(begin) <= 25*time.Second {
				return now
			}
			return time.Now().Round(0).Add(time.Hour)
		}
		ticker{parsed(t, "rate(5 minutes)"), begin, 30, clock}.run(ctx,
			func(time.Time) {}, func(time.Time) { got = append(got, time.Since(begin)) })
		if want := []time.Duration{10 * time.Second, 20 * time.Second, 26 * time.Second, 30 * time.Second}; !slices.Equal(got, want) {
			t.Errorf("ticks after %v, want %v", got, want)
		}
	})
}

// A flags file may disable the schedule of a job that currently does not compile.
func TestOffAcceptsJobThatFailedToLoad(t *testing.T) {
	o := Options{Off: []string{"invoices"}}
	if err := o.checkOff(); err == nil || !strings.Contains(err.Error(), `--off "invoices"`) {
		t.Errorf("unknown job: %v", err)
	}
	o.Problems = []string{"example.com/acme/invoices does not compile"}
	if err := o.checkOff(); err != nil {
		t.Error(err)
	}
}

// Commands need the schedule and its time zone to read times, even if no tick fires.
func TestManifestKeepsScheduleThatIsOff(t *testing.T) {
	for _, c := range []struct {
		off      bool
		speed    float64
		schedule string
	}{{false, 1, invoices.Schedule}, {true, 1, invoices.Schedule}, {true, 60, invoices.Schedule}, {false, 60, ""}} {
		o := monthly(t, "never")
		if o.Speed = c.speed; c.off {
			o.Off = []string{"all"}
		}
		p, _ := mustOpen(t, o)
		if j := p.manifest().Jobs[0]; j.Spec.Schedule != c.schedule || j.Spec.TimeZone != invoices.TimeZone || j.Disabled != c.off {
			t.Errorf("%+v: schedule %q in %q, disabled %t", c, j.Spec.Schedule, j.Spec.TimeZone, j.Disabled)
		}
	}
}

// A run without the lock completes no tick, so the observer would report every tick as lost.
func TestManifestOmitsScheduleThatTakesNoLock(t *testing.T) {
	for input, want := range map[string]string{"": invoices.Schedule, `{"tick":"2000-01-01T00:00:00Z"}`: invoices.Schedule, `{"shop":1}`: ""} {
		adopted := &project.Adopted{Trigger: schema.Trigger{Resource: "monthly", Schedule: invoices.Schedule, Input: input}}
		p, _ := mustOpen(t, monthly(t, "never"))
		opened := p.current.Swap(newJobs([]project.Function{{Spec: invoices, Runtime: &project.Runtime{Adopted: adopted}}}))

		if got := p.manifest().Jobs[0].Spec.Schedule; got != want {
			t.Errorf("input %s: got schedule %q, want %q", input, got, want)
		}
		p.current.Store(opened)
	}
}
