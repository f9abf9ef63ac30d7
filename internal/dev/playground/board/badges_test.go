package board

import (
	"testing"

	"github.com/solotick/solotick/internal/base/outcomes"
)

func TestEveryOutcomeHasBadge(t *testing.T) {
	want := map[string]Badge{
		outcomes.Completed:  {Kind: "done", Symbol: "✓", Text: "done"},
		outcomes.Continued:  {Kind: "other", Symbol: "»", Text: "continued"},
		outcomes.Skipped:    {Kind: "other", Symbol: "→", Text: "skipped"},
		outcomes.Queued:     {Kind: "other", Symbol: "→", Text: "queued"},
		outcomes.Duplicate:  {Kind: "other", Symbol: "=", Text: "duplicate"},
		outcomes.Superseded: {Kind: "other", Symbol: "=", Text: "superseded"},
		outcomes.Paused:     {Kind: "other", Symbol: "Ⅱ", Text: "paused"},
		outcomes.NoStart:    {Kind: "other", Symbol: "…", Text: "no start"},
		outcomes.Expired:    {Kind: "other", Symbol: "!", Text: "expired"},
		outcomes.Stopped:    {Kind: "other", Symbol: "!", Text: "stopped"},
		outcomes.Failed:     {Kind: "failed", Symbol: "✕", Text: "failed"},
		outcomes.Lost:       {Kind: "failed", Symbol: "✕", Text: "lost"},
		outcomes.OutOfTime:  {Kind: "failed", Symbol: "✕", Text: "out of time"},
		outcomes.Blocked:    {Kind: "failed", Symbol: "✕", Text: "blocked"},
	}
	for _, outcome := range outcomes.All() {
		if got := badgeOf(outcome); got != want[outcome] {
			t.Errorf("badgeOf(%q) = %v, want %v: choose a badge for each new outcome", outcome, got, want[outcome])
		}
	}
}
