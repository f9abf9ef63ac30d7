package why_test

import (
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/ops/why"
)

func TestRerunOfPassedTickDependsOnRetention(t *testing.T) {
	const day = 24 * time.Hour
	for name, c := range map[string]struct {
		retention, age time.Duration
		letter         *why.Letter
		rerun          bool
	}{
		"at the retention":    {retention: 14 * day, age: 14 * day, rerun: true},
		"after the retention": {retention: 14 * day, age: 14*day + time.Second},
		"local retention":     {retention: time.Hour, age: 2 * day},
		"table without TTL":   {age: 365 * day, rerun: true},
		"dead letter":         {retention: time.Hour, age: 2 * day, letter: &why.Letter{Attempts: 3}, rerun: true},
	} {
		f := facts()
		f.Retention = c.retention
		f.Now = f.Tick.Add(c.age)
		f.Letter = c.letter
		f.State.Tick = f.Tick.Add(day)
		f.Since = []events.Detail{since(f.Tick, day)}

		d := why.Decide(f)

		if offered := d.Command.String() != ""; offered != c.rerun {
			t.Errorf("%s: got %s %s %s", name, d.Text, d.Next, d.Command)
		}
	}
}

func TestOldTickOfLockWithoutCompletionIsRunOnlyIfItIsLatest(t *testing.T) {
	for _, latest := range []bool{false, true} {
		f := facts()
		f.Retention = time.Minute
		f.State.Tick = time.Time{}
		f.Latest = latest

		d := why.Decide(f)

		if offered := d.Command.String() != ""; offered != latest {
			t.Errorf("latest %t: got %s %s %s", latest, d.Text, d.Next, d.Command)
		}
	}
}

func TestOldTickKeepsItsRunIfNoLaterTickHasCompleted(t *testing.T) {
	f := facts()
	f.Retention = time.Minute

	if d := why.Decide(f); d.Command.String() == "" {
		t.Errorf("got no command: %s %s", d.Text, d.Next)
	}
}
