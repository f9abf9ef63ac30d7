package itemloop

import "testing"

// The texts are literals, because releases have stored them.
func TestKindOfIgnoredDecodesStoredTexts(t *testing.T) {
	for _, c := range []struct {
		text        string
		afterCommit bool
		want        IgnoredKind
	}{
		{"", false, ReturnedSuccess},
		{"timeout", false, ReturnedSuccess},
		{"later code ran despite: timeout", false, RanLaterCode},
		{"partition 3: later code ran despite: timeout", false, RanLaterCode},
		{"the loop restarted after: timeout", false, Restarted},
		{"partition 3: the loop restarted after: timeout", false, Restarted},
		{"the loop restarted after: a yield; finished pages may be cleared, so first deploy without the retry", false, RestartedAfterYield},
		{"the loop restarted after: later code ran despite: timeout", false, Restarted},
		{"timeout", true, FailedAfterCommit},
		{"a run can call Commit only once: pass all items in one call", true, CommittedTwice},
		{"a run can call Commit only once: pass all items in one call", false, ReturnedSuccess},
	} {
		if got := KindOfIgnored(c.text, c.afterCommit); got != c.want {
			t.Errorf("KindOfIgnored(%q, %t) = %d, want %d", c.text, c.afterCommit, got, c.want)
		}
	}
}
