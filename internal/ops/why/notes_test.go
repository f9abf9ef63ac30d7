package why

import (
	"strings"
	"testing"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

func TestWholeErrorIsShownForItsTick(t *testing.T) {
	applies := func(f *Facts) bool {
		f.WholeError = "timeout of the API"
		tick := &finding{reason: Failed}
		return errorNote(f, story{tick: tick, lead: tick}) != nil
	}
	checkRule(t, applies, []factsCase{
		{"same tick", func(*Facts) {}, true},
		{"no run", func(f *Facts) { f.State.Prev = nil }, false},
		{"other tick", func(f *Facts) { f.Tick = clockAt(3) }, false},
		{"latest tick", func(f *Facts) {
			f.Tick = clockAt(3)
			f.Latest = true
		}, true},
	})
}

func TestWholeErrorOfPartitionIsShownDespiteLastFailureOfJob(t *testing.T) {
	applies := func(f *Facts) bool {
		f.WholeError = "timeout of the API"
		f.State.Prev.Started = clockAt(3)
		tick := &finding{reason: Completed}
		return errorNote(f, story{tick: tick, lead: tick}) != nil
	}
	checkRule(t, applies, []factsCase{
		{"error of the job", func(*Facts) {}, false},
		{"error of a partition", func(f *Facts) {
			failed := *f.State.Prev
			f.State.Chain = &control.Chain{Tick: f.Tick}
			f.State.Partitions = []control.Partition{{State: control.State{Prev: &failed}}}
		}, true},
	})
}

func TestWarningsSayThatLimitHasCutThem(t *testing.T) {
	for texts, cut := range map[string]bool{"a b c a": false, "a b c d": true} {
		f := &Facts{}
		for text := range strings.FieldsSeq(texts) {
			f.Runs = append(f.Runs, events.RunEnded{Warning: text})
		}

		notes := warnings(f)

		if strings.Contains(notes[len(notes)-1], "3 of 4") != cut {
			t.Errorf("%s: got %q", texts, notes)
		}
	}
}
