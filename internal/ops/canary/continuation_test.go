package canary

import (
	"bytes"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/repo/slow"
)

// slowEvents delays some "continued" events of the long sample until the run has dropped them. The
// events are numbered from 1, and a tick has 19.
func slowEvents(numbers ...int32) faults {
	var seen atomic.Int32
	return faults{request: func(_ http.ResponseWriter, r *http.Request, body []byte) ([]byte, bool) {
		continued := operation(r) == "PutEvents" && bytes.Contains(body, []byte("-long-")) && bytes.Contains(body, []byte("continued"))
		if !continued || !slices.Contains(numbers, seen.Add(1)) {
			return body, false
		}
		time.Sleep(600 * time.Millisecond)
		return body, true
	}}
}

// runContinuationChecks runs the canary, and returns it with the result of the check continuation.
func runContinuationChecks(w *world) (p *process, got string) {
	w.Helper()
	p = w.newCanary()
	w.check(p.run())
	w.wantNothingLeft()
	return p, p.report.Findings[slices.Index(Checks(), "continuation")].Got
}

func TestCanaryToleratesSlowEvents(t *testing.T) {
	slow.SkipIfShort(t)
	for _, c := range []struct {
		events           []int32
		failed, notTried string
	}{
		{events: []int32{1, 2, 19}},
		{events: []int32{15}}, // looks like Lambda's limit, until the second tick
		{events: []int32{15, 19 + 8}, notTried: "loop-detection"},
		{events: []int32{15, 16, 17}, failed: "continuation", notTried: "loop-detection"},
	} {
		t.Run(fmt.Sprint(c.events), func(t *testing.T) {
			inWorld(t, slowEvents(c.events...), func(w *world) {
				p, _ := runContinuationChecks(w)
				p.want(c.failed, c.notTried)
			})
		})
	}
}

// A check starts a new chain, so the tick finishes although Lambda drops continuations.
func TestRepairDoesNotHideDroppedContinuation(t *testing.T) {
	slow.SkipIfShort(t)
	inWorld(t, faults{}, func(w *world) {
		invoke, sent := w.account.OnInvoke, 0
		w.account.OnInvoke = func(target string, payload []byte) {
			sent++
			if sent%20 != 16 { // each tick takes 19 continuations, and one that replaces the dropped one
				invoke(target, payload)
			}
		}
		p, _ := runContinuationChecks(w)
		p.want("loop-detection", "")
	})
}

func TestStalledTickLogsObserversAlert(t *testing.T) {
	inWorld(t, changing("Long", "Tags", nil), func(w *world) {
		p, got := runContinuationChecks(w)
		_, explanation, _ := strings.Cut(p.log.String(), "continuation: ")
		explanation, _, _ = strings.Cut(explanation, "\n")
		if !strings.Contains(got, "page 1 of") || !strings.Contains(explanation, installation.ContinueTag) {
			t.Errorf("got %q, and the log does not name the missing tag:\n%s", got, p.log.String())
		}
	})
}
