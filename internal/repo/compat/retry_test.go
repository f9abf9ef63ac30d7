//go:build compat

package compat

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/base/itemloop"
	"github.com/solotick/solotick/internal/describe"
	"github.com/solotick/solotick/internal/repo/wrappertest"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

// retrySkippedAcross changes the layer during a retry of a partitioned tick's skipped items. The release in
// marking may give the final step a partial result, but no item may be lost or repeated, and the current
// release must then reach the right total.
func retrySkippedAcross(t *testing.T, marking, current layer) {
	t.Helper()
	for _, failing := range []string{"3", "4", "after 0"} {
		t.Run("upgrade/retry fails at "+failing, func(t *testing.T) {
			j := skipEveryItem(t, marking)
			j.deploy(marking).MustFail(j.startRetry("1", failing), "ConnectionError", "step "+failing)
			j.deploy(current).MustSucceed(retryEvent("1", ""), singleton.Completed)
			j.wantEveryItemOnce()
			if effects := j.readEffects(); effects[len(effects)-1] != "total=4" {
				t.Errorf("the effects are %q, want total=4 last", effects)
			}
		})
		t.Run("downgrade/retry fails at "+failing, func(t *testing.T) {
			j := skipEveryItem(t, current)
			j.deploy(current).MustFail(j.startRetry("1", failing), "ConnectionError", "step "+failing)
			old := j.deploy(marking)
			old.MustSucceed(retryEvent("1", ""), singleton.Completed)
			if _, state := j.look(); len(state.Skipped) > 0 { // it has taken one partition's position for the whole list's
				old.MustSucceed(j.startRetry("2", ""), singleton.Completed)
			}
			j.wantEveryItemOnce()
		})
	}
}

// skipEveryItem returns a job whose two partitions have completed a tick.
func skipEveryItem(t *testing.T, l layer) *pythonJob {
	t.Helper()
	j := newPythonJob(t, "totals")
	j.env = map[string]string{
		describe.Spec: `{"name": "report", "finishWithin": "1h", "partitions": 2}`, describe.Continuations: "true", describe.Final: "true",
	}
	continuation := func(marker string) string {
		return `{"do": "skip", "tick": "2026-12-01T02:01:00Z", "solotick_continue": ` + marker + `}`
	}
	f := j.deploy(l)
	f.MustSucceed(wrappertest.Tick(1, "", ""), singleton.Continued)
	f.MustSucceed(continuation(`{"partition": 0}`), singleton.Continued)
	f.MustSucceed(continuation(`{"partition": 1}`), singleton.Continued)
	f.MustSucceed(continuation(`{}`), singleton.Completed)
	return j
}

func retryEvent(id, failing string) string {
	return fmt.Sprintf(`{"do": %q, "tick": "2026-12-01T02:01:00Z", "solotick_rerun": %q}`, failing, itemloop.RetryPrefix+id)
}

// startRetry selects the skipped items as `solotick run --skipped` does, and returns the command's event.
func (j *pythonJob) startRetry(id, failing string) string {
	j.Helper()
	controls, state := j.look()
	if err := controls.SelectSkipped(j.Context(), state, itemloop.RetryPrefix+id, state.Skipped); err != nil {
		j.Fatal(err)
	}
	return retryEvent(id, failing)
}

func (j *pythonJob) look() (*control.Controls, control.State) {
	j.Helper()
	locks, err := lockkit.New(j.db.Client(), wrappertest.Table)
	if err != nil {
		j.Fatal(err)
	}
	controls := control.New(locks)
	state, err := controls.Look(j.Context(), "report")
	if err != nil {
		j.Fatal(err)
	}
	return controls, state
}

func (j *pythonJob) readEffects() []string {
	j.Helper()
	text, err := os.ReadFile(j.effects)
	if err != nil {
		j.Fatal(err)
	}
	return strings.Fields(string(text))
}

func (j *pythonJob) wantEveryItemOnce() {
	j.Helper()
	j.Log(j.readEffects())
	items := slices.DeleteFunc(j.readEffects(), func(effect string) bool { return strings.HasPrefix(effect, "total=") })
	slices.Sort(items)
	if _, state := j.look(); strings.Join(items, "") != "1234" || len(state.Skipped) > 0 {
		j.Errorf("the handled items are %q and the skipped items are %v, want 1 to 4 and none", items, state.Skipped)
	}
}
