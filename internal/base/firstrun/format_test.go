package firstrun

import (
	"testing"

	"github.com/solotick/solotick/internal/repo/stored"
)

// Commands look for these texts in a run's recorded error.
func TestStoredFormatOfErrorTexts(t *testing.T) {
	stored.Values(t, map[string]string{"the lock has no progress": noProgress, "SOLOTICK_FIRST_RUN_BY": Variable})
}
