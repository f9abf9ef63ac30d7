package status

import (
	"strings"
	"testing"
	"time"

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
