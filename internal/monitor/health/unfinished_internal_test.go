package health

import (
	"slices"
	"testing"
)

func TestRemedyIsDroppedIfForcedRunIncludesIt(t *testing.T) {
	entry := func(action Action, first, last int) Entry {
		return Entry{Kind: KindIgnoredError, First: clockAt(first), Last: clockAt(last), Remedy: Remedy{Action: action}}
	}
	for _, c := range []struct {
		name    string
		entries []Entry
		kept    []bool
	}{
		{"same tick", []Entry{entry(ForceTick, 1, 1), entry(ForceTick, 1, 1)}, []bool{true, false}},
		{"inside a later range", []Entry{entry(ForceTick, 2, 2), entry(ForceRange, 1, 3)}, []bool{false, true}},
		{"overlapping ranges", []Entry{entry(ForceRange, 1, 3), entry(ForceRange, 2, 4)}, []bool{true, true}},
		{"not forced", []Entry{entry(RunTick, 1, 1), entry(RunTick, 1, 1)}, []bool{true, true}},
	} {
		dropRedundantRemedies(c.entries)
		var kept []bool
		for _, e := range c.entries {
			kept = append(kept, e.Remedy.Action != Remedy{}.Action)
		}
		if !slices.Equal(kept, c.kept) {
			t.Errorf("%s: remedies kept = %v, want %v", c.name, kept, c.kept)
		}
	}
}
