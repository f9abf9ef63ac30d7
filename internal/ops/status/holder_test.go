package status

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/internal/toolkit/show"
)

func TestWatchReportsChangesOfHolder(t *testing.T) {
	for _, c := range []struct {
		name        string
		before, now string // the owners
		last        *control.Record
		wantEnd     string
		wantHolder  bool
	}{
		{name: "acquired", now: "a", wantHolder: true},
		{name: "still held", before: "a", now: "a"},
		{name: "taken over", before: "a", now: "b", last: &control.Record{Owner: "a"}, wantEnd: "died", wantHolder: true},
		{name: "no record", before: "a", wantEnd: "no longer holds the lock"},
		{name: "record of a later run", before: "a", last: &control.Record{Owner: "b"}, wantEnd: "no longer holds the lock"},
	} {
		before := snapshot{State: control.State{Owner: c.before}}
		now := snapshot{State: control.State{Owner: c.now, Prev: c.last}}
		end := endOfRun(before, now)
		if (end == "") != (c.wantEnd == "") || !strings.HasSuffix(end, c.wantEnd) {
			t.Errorf("%s: end of run = %q, want %q", c.name, end, c.wantEnd)
		}
		if holder := holderChange(before, now, show.In(time.UTC)); (holder != "") != c.wantHolder {
			t.Errorf("%s: change of holder = %q, want one: %t", c.name, holder, c.wantHolder)
		}
	}
}

func TestHolderTimeCountsFromItsLastKnownActivity(t *testing.T) {
	started := at(t, "2026-12-17T01:00:00Z")
	renewed := started.Add(10 * time.Minute)
	lock := control.State{Exists: true, Owner: "o", Holder: "host", Lease: time.Minute, Renewed: renewed, Run: &control.Record{Started: started}}
	for _, c := range []struct {
		heartbeatAge      time.Duration
		activity, details string
	}{
		{10 * time.Second, `running: "host" for 10m 10s`, ""},
		{40 * time.Second, `silent: "host" for 40s`, "silent since " + show.Moment(renewed, time.UTC)},
		{70 * time.Second, `dead: "host" for 1m 10s`, "dead since " + show.Moment(renewed, time.UTC)},
	} {
		j, now := catalog.FromTable("report"), renewed.Add(c.heartbeatAge)
		s := statusOf(j, health.Assess(health.Input{Job: j, Lock: lock, Now: now}), health.Facts{}, time.Time{}, now)
		if got := s.Activity(); got != c.activity {
			t.Errorf("got the activity %q, want %q", got, c.activity)
		}
		if got := s.Dated().Details(); got != c.details {
			t.Errorf("got the details %q, want %q", got, c.details)
		}
	}
}
