package why

import (
	"testing"

	"github.com/solotick/solotick/internal/base/itemloop"
	"github.com/solotick/solotick/internal/runner/control"
)

func TestMoveCursorNeedsFailureAtHandlerCursor(t *testing.T) {
	checkRule(t, func(f *Facts) bool { return moveCursor(f) != nil }, []factsCase{
		{"failed", func(*Facts) {}, true},
		{"released", func(f *Facts) { f.State.Prev.Outcome = string(Released) }, true},
		{"continued", func(f *Facts) { f.State.Prev.Outcome = "continued" }, false},
		{"no run", func(f *Facts) { f.State.Prev = nil }, false},
		{"running again", func(f *Facts) { f.State.Owner = "owner" }, false},
		{"holder died", func(f *Facts) {
			f.State.Owner = "owner"
			f.Dead = true
		}, true},
		{"finished loop", func(f *Facts) { f.State.Cursor = itemloop.Finished }, false},
		{"item cursor", func(f *Facts) { f.State.Cursor = itemloop.Cursor{After: "a"}.String() }, false},
	})
}

func TestRestartOfListNeedsFailureAtPageToken(t *testing.T) {
	applies := func(f *Facts) bool {
		f.State.Cursor = itemloop.Cursor{Paged: true, Token: "7"}.String()
		return unblockLists(f) != nil
	}
	checkRule(t, applies, []factsCase{
		{"failed", func(*Facts) {}, true},
		{"continued", func(f *Facts) { f.State.Prev.Outcome = "continued" }, false},
		{"no run", func(f *Facts) { f.State.Prev = nil }, false},
		{"running again", func(f *Facts) { f.State.Owner = "owner" }, false},
		{"a rerun failed", func(f *Facts) { f.State.Rerun = &control.Rerun{Tick: clockAt(2)} }, false},
	})
}

func TestListRestartNeedsItemCursor(t *testing.T) {
	applies := func(f *Facts) bool {
		f.State.Prev.Err = itemloop.RepeatedKey
		return unblockLists(f) != nil
	}
	checkRule(t, applies, []factsCase{
		{"item cursor", func(f *Facts) { f.State.Cursor = itemloop.Cursor{After: "a"}.String() }, true},
		{"handler's cursor", func(*Facts) {}, false},
		{"no cursor", func(f *Facts) { f.State.Cursor = "" }, false},
	})
}
