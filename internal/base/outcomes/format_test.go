package outcomes

import (
	"slices"
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/repo/stored"
)

// The lock item and the history store outcomes.
func TestStoredFormatOfOutcomes(t *testing.T) {
	const literal = "blocked completed continued duplicate expired failed lost no_start out_of_time paused queued skipped stopped superseded"
	stored.Values(t, map[string]string{literal: strings.Join(slices.Sorted(slices.Values(All())), " ")})
}
