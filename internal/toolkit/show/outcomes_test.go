package show

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/base/outcomes"
	"github.com/solotick/solotick/lockkit/singleton"
)

func TestEveryOutcomeHasWording(t *testing.T) {
	describe := func(outcome string) string {
		verb, reason := In(time.UTC).Outcome(singleton.Result{Outcome: singleton.Outcome(outcome)})
		return verb + reason
	}
	for _, outcome := range outcomes.All() {
		if got := describe(outcome); got == "" || got+"?" == describe(outcome+"?") {
			t.Errorf("outcome %s has only the wording for unknown outcomes, %q: add it to Wording.Outcome", outcome, got)
		}
	}
}

// A handler that only asked to wait has the same result as one that saved a checkpoint.
func TestContinuedRunMayHaveWaited(t *testing.T) {
	for _, partition := range []*int{nil, new(3)} {
		if verb, _ := In(time.UTC).Outcome(singleton.Result{Outcome: singleton.Continued, Partition: partition}); !strings.Contains(verb, "wait") {
			t.Errorf("got %q", verb)
		}
	}
}
