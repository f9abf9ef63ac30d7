package dispatch

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/base/itemloop"
	"github.com/solotick/solotick/internal/runner/control"
)

func clockAt(hour int) time.Time { return time.Date(2030, 1, 1, hour, 0, 0, 0, time.UTC) }

func TestCanResumeOnlyMatchingRerun(t *testing.T) {
	for _, c := range []struct {
		name string
		edit func(*Backfill)
		want bool
	}{
		{"same command", func(*Backfill) {}, true},
		{"no rerun", func(b *Backfill) { b.Unfinished = nil }, false},
		{"no position", func(b *Backfill) { b.Unfinished.Cursor = "" }, false},
		{"has a resume token", func(b *Backfill) { b.resumed = true }, false},
		{"other flags", func(b *Backfill) { b.token.id = itemloop.ResendPrefix + "new" }, false},
		{"other tick", func(b *Backfill) { b.Unfinished.Tick = clockAt(3) }, false},
	} {
		b := &Backfill{Ticks: []time.Time{clockAt(2)}, Unfinished: &control.Rerun{ID: "1-abcdefgh", Tick: clockAt(2), Cursor: "7"}}
		c.edit(b)
		if got := b.CanResume(); got != c.want {
			t.Errorf("%s: CanResume = %t, want %t", c.name, got, c.want)
		}
	}
}

func TestForcedEventProtectsStoredRerun(t *testing.T) {
	const resend, rejected = itemloop.ResendPrefix + "own", "rejected"
	rerun := func(id string, hour int) *control.Rerun {
		return &control.Rerun{ID: id, Tick: clockAt(hour), Cursor: "page 7"}
	}
	for _, c := range []struct {
		name         string
		id           string
		stored, seen *control.Rerun // now, and when the backfill was planned
		saved        bool
		want         string // the event's rerun ID
	}{
		{name: "own rerun", id: "own", stored: rerun("own", 2), want: "own"},
		{name: "own rerun of another tick", id: "own", stored: rerun("own", 1), want: rejected},
		{name: "rerun without an ID", id: "own", stored: rerun("", 2), want: ""},
		{name: "rerun of another tick without an ID", id: "own", stored: rerun("", 1), want: rejected},
		{name: "resend over a rerun without an ID", id: resend, stored: rerun("", 2), seen: rerun("", 2), want: resend},
		{name: "unseen rerun", id: "own", stored: rerun("other", 2), want: rejected},
		{name: "seen rerun", id: "own", stored: rerun("other", 2), seen: rerun("other", 2), want: "own"},
		{name: "seen rerun was replaced", id: "own", stored: rerun("third", 2), seen: rerun("other", 2), want: rejected},
		{name: "seen rerun has advanced", id: "own", stored: rerun("other", 2), seen: rerun("other", 1), want: rejected},
		{name: "cursor discarded", id: "own", saved: true, want: rejected},
	} {
		b := &Backfill{Unfinished: c.seen, token: resumeToken{id: c.id}}
		b.FormatCommand = func(args ...string) string { return strings.Join(args, " ") }
		event, err := b.forcedEvent(control.State{Rerun: c.stored}, clockAt(1), clockAt(2), c.saved)
		got := event.Rerun
		if err != nil {
			got = rejected
		}
		if got != c.want {
			t.Errorf("%s: got %q (%v), want %q", c.name, got, err, c.want)
		}
	}
}

func TestBackfillOmitsOnlyTickCompletedSinceItsStart(t *testing.T) {
	b := &Backfill{token: resumeToken{done: clockAt(1)}}
	for hour, want := range map[int]bool{1: false, 2: true, 3: false} {
		note := b.finished(t.Context(), control.State{Tick: clockAt(2)}, clockAt(hour-1), clockAt(hour))
		if got := note != ""; got != want {
			t.Errorf("tick %d: finished = %t, want %t", hour, got, want)
		}
	}
}
