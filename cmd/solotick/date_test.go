package main

import (
	"testing"
	"time"

	"github.com/solotick/solotick/internal/toolkit/show"
)

// A bare time of day can resolve to yesterday, which the user may not expect.
func TestOutputIncludesResolvedDate(t *testing.T) {
	w := newWorld(t)
	zone, err := time.LoadLocation(report.TimeZone)
	if err != nil {
		t.Fatal(err)
	}
	w.want(exitOK, "run report --tick "+minute().Format(time.RFC3339))
	ahead := minute().Add(time.Hour)
	yesterday := func(in *time.Location) (short, whole string) {
		at := ahead.In(in).AddDate(0, 0, -1)
		return at.Format("15:04"), show.Moment(at, in)
	}
	short, whole := yesterday(zone)
	w.want(exitFailed, "run report --tick "+short, "report tick "+whole+" was not run because the newer tick of", "--force")
	w.want(exitCannot, "run report --force --tick "+short, "the tick of "+whole, "--yes")
	w.want(exitOK, "run report --force --yes --tick "+short, "report tick "+whole+" was completed after")
	w.want(exitOK, "why report --at "+short, whole)
	w.want(exitOK, "pause report --reason x --until "+short, "report is paused until "+show.Moment(ahead, zone))
	short, whole = yesterday(time.Local)
	w.want(exitOK, "--table locks exec report --tick "+short+" -- true", "report tick "+whole+" was not run because")
	short, whole = yesterday(time.UTC)
	w.want(exitOK, "history sweeper --from "+short, "No history for sweeper from "+whole)
}
