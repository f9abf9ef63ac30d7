//go:build runtimes

package runtimes

import (
	"cmp"
	"context"
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/function/runapi"
	"github.com/solotick/solotick/lockkit/singleton"
)

// These scripts print each period of a calendar, given its unit, time zone and first period. They swallow the loop's error.
const (
	eachPython = `from solotick import Calendar, current
try: done = Calendar(unit=%q, time_zone=%q, first=%q).each(current(), lambda day: print(day.key))
except Exception: pass`

	eachNode = `const { Calendar, current } = require("solotick");
current().then((run) => new Calendar({ unit: %q, timeZone: %q, first: %q }).each(run, (day) => console.log(day.key))).catch(() => {});`
)

// eachDay runs the tick at 02:00 UTC on a day of March 2025, and returns the days that the client has handled.
func (j *clientJob) eachDay(day int, unit, zone, first string) (days string, err error) {
	j.Helper()
	tick := events.Tick{Time: time.Date(2025, time.March, day, 2, 0, 0, 0, time.UTC)}
	_, err = j.do(j.Context(), tick, func(ctx context.Context, run *singleton.Run, server *runapi.Server) error {
		end := server.Serve(ctx, run)
		cmd := exec.CommandContext(ctx, j.language.interpreter, j.pick("-c", "-e"), fmt.Sprintf(j.pick(eachPython, eachNode), unit, zone, first))
		cmd.Env = append(server.Environ(), j.layer...)
		cmd.Stderr = j.Output()

		out, err := cmd.Output()
		days = strings.Join(strings.Fields(string(out)), " ")
		return cmp.Or(err, end())
	})
	return days, err
}

// In Auckland, March 5 had ended before the last tick in New York's zone.
func TestCalendarFailsAfterNewZoneOrUnitUntilFirstIsSet(t *testing.T) {
	t.Parallel()
	forEachClient(t, func(j *clientJob) {
		for _, c := range []struct {
			day                              int
			unit, zone, first, days, failure string
		}{
			{2, "day", "America/New_York", "start", "", ""},
			{6, "day", "America/New_York", "start", "2025-03-01 2025-03-02 2025-03-03 2025-03-04", ""},
			{7, "day", "Pacific/Auckland", "start", "", "first day to 2025-03-05"},
			{7, "day", "Pacific/Auckland", "2025-03-05", "2025-03-05 2025-03-06", ""},
			{8, "day", "Pacific/Auckland", "start", "2025-03-07", ""},
			{9, "week", "Pacific/Auckland", "start", "", "first week to 2025-W10"},
			{9, "week", "Pacific/Auckland", "2025-W10", "", ""},
			{10, "day", "Pacific/Auckland", "2025-03-05", "", "first day to 2025-03-08"},
			{10, "day", "Pacific/Auckland", "2025-03-08", "2025-03-08 2025-03-09", ""},
		} {
			days, err := j.eachDay(c.day, c.unit, c.zone, c.first)

			if days != c.days {
				j.Errorf("%+v: got the days %q", c, days)
			}
			if (err != nil) != (c.failure != "") || err != nil && !strings.Contains(err.Error(), c.failure) {
				j.Fatalf("%+v: got the error %v", c, err)
			}
		}
	})
}

func TestCalendarFromStartWaitsUnlessLocal(t *testing.T) {
	t.Parallel()
	now := time.Now().UTC().Truncate(time.Hour)
	event := fmt.Sprintf(`{"do": "calendar", "tick": %q}`, now.Format(time.RFC3339))
	const assumes = "SOLOTICK_FIRST_RUN_BY=9999-12-31"

	forEachClient(t, func(j *clientJob) {
		deployed := j.deployNew(namedSpec, assumes, "AWS_SECRET_ACCESS_KEY=dummy")
		deployed.MustSucceed(event, singleton.NoStart)

		local := j.deployNew(namedSpec, assumes, "AWS_SECRET_ACCESS_KEY=local")
		local.MustSucceed(event, singleton.Completed)
		latest := "period " + now.Add(-time.Hour).Format("2006-01-02T15")
		if out := local.Printed(); strings.Count(out, "period ") != 1 || !strings.Contains(out, latest) {
			j.Errorf("want only %s in:\n%s", latest, out)
		}
	})
}
