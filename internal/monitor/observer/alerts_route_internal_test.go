package observer

import (
	"testing"

	"github.com/solotick/solotick/internal/monitor/alert"
)

func TestTagFailureKeepsItsFirstTime(t *testing.T) {
	if in, changed := withTagFailure(alert.Incident{TagFailed: 1}); changed || in.TagFailed != 1 {
		t.Errorf("TagFailed = %d, changed = %t, want 1 and no change", in.TagFailed, changed)
	}
}
