//go:build runtimes

package runtimes

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/runtest"
	"github.com/solotick/solotick/internal/repo/seed"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/period"
)

func (j *clientJob) wantCalendarPasses(cases string) {
	j.Helper()
	cmd := exec.CommandContext(j.Context(), j.language.interpreter, j.pick("testdata/periods.py", "testdata/periods.cjs"), cases)
	cmd.Env = append([]string{"TZ=Pacific/Chatham"}, j.layer...) // the process's zone must not matter
	if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "passed") {
		j.Errorf("%v\n%s", err, out)
	}
}

func TestCalendarPassesSharedCases(t *testing.T) {
	t.Parallel()
	forEachClient(t, func(j *clientJob) { j.wantCalendarPasses("../../lockkit/singleton/period/testdata/cases.json") })
}

// Package period checks Go's results against an independent method.
func TestCalendarMatchesGo(t *testing.T) {
	t.Parallel()
	forEachClient(t, func(j *clientJob) {
		random := seed.Rand(j)
		var cases []map[string]any
		for range seed.Cases(j, 3000) {
			cases = append(cases, calendarCase(randomCalendar(random)))
		}

		text, err := json.Marshal(cases)
		j.must(err)
		file := filepath.Join(j.TempDir(), "cases.json")
		j.must(os.WriteFile(file, text, 0o600))
		j.wantCalendarPasses(file)
	})
}

// clockChanges has an unusual clock change for each zone.
var clockChanges = map[string]string{
	"UTC": "2021-01-01", "Europe/Berlin": "2025-10-26", "America/Santiago": "2024-09-08", "America/Havana": "2024-11-03",
	"Australia/Lord_Howe": "2025-10-05", "Pacific/Apia": "2011-12-30", "Asia/Magadan": "2014-10-26", "America/St_Johns": "2010-11-07",
}

// randomCalendar returns a calendar and a run near a clock change. A third of the calendars have a damaged key.
func randomCalendar(random *rand.Rand) (period.Calendar, *singleton.Run) {
	zones := slices.Sorted(maps.Keys(clockChanges))
	calendar := period.Calendar{
		Unit:     []period.Unit{period.Hour, period.Day, period.Week, period.Month, period.Quarter}[random.IntN(5)],
		TimeZone: zones[random.IntN(len(zones))],
	}
	change, _ := time.Parse(time.DateOnly, clockChanges[calendar.TimeZone])
	quarterHours := []int{96, 30 * 96, 200 * 96}[random.IntN(3)]
	if calendar.Unit == period.Hour {
		calendar.TimeZone = "UTC"
		quarterHours = 96
	}
	near := func() time.Time {
		return change.Add(time.Duration(random.IntN(2*quarterHours)-quarterHours) * 15 * time.Minute)
	}

	first := near().AddDate(0, 0, -2)
	year, week := first.ISOWeek()
	key := []rune(map[period.Unit]string{
		period.Hour: first.Format("2006-01-02T15"), period.Day: first.Format(time.DateOnly), period.Week: fmt.Sprintf("%d-W%02d", year, week),
		period.Month: first.Format("2006-01"), period.Quarter: fmt.Sprintf("%d-Q%d", first.Year(), 1+random.IntN(4)),
	}[calendar.Unit])
	if random.IntN(3) == 0 {
		symbols := []rune("01234569-WQT+ \n٣")
		at := random.IntN(len(key))
		key = slices.Replace(key, at, at+random.IntN(2), symbols[random.IntN(len(symbols))])
	}
	calendar.First = string(key)

	since, tick := near(), near()
	if since.After(tick) {
		since, tick = tick, since
	}
	return calendar, singleton.NewRun(since, tick)
}

// calendarCase returns Go's result in the format of the shared cases.
func calendarCase(calendar period.Calendar, run *singleton.Run) map[string]any {
	c := map[string]any{"name": calendar.First, "unit": calendar.Unit, "timeZone": calendar.TimeZone, "first": calendar.First, "since": runtest.Since(run), "tick": run.Tick}
	periods, err := calendar.Ended(run)
	if err != nil {
		c["error"] = "invalid first"
		return c
	}

	rows := [][]any{}
	for _, p := range periods {
		rows = append(rows, []any{p.Key, p.Start, p.End})
	}
	c["periods"] = rows
	return c
}
