//go:build unix

package runapi

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/lockkit/singleton"
)

// runID asks for the run in progress, as current() does.
func (w *fixture) runID() string {
	w.Helper()
	_, response := w.send(http.MethodGet, "/run?since=optional", "")

	var info struct{ ID string }
	if err := json.Unmarshal([]byte(response), &info); err != nil || info.ID == "" {
		w.Errorf("got no ID in %s (%v)", response, err)
	}
	return info.ID
}

// endedRunID completes the tick before noon, and returns the ID of its run.
func (w *fixture) endedRunID() (id string) {
	w.Helper()
	if _, err := w.run(noon.Add(-time.Hour), func(*singleton.Run) error {
		id = w.runID()
		return nil
	}); err != nil {
		w.Fatal(err)
	}
	return id
}

func (w *fixture) wantForRun(id string, status int, path, body string) {
	w.Helper()
	r, err := http.NewRequestWithContext(w.Context(), http.MethodPost, w.server.url+path, strings.NewReader(body))
	if err != nil {
		w.Error(err)
		return
	}

	r.Header.Set(runHeader, id)
	if got, response := w.do(r); got != status {
		w.Errorf("%s: got %d %s, want %d", path, got, response, status)
	}
}

func TestEndedRunFailsOnlyHandlerThatUsesNoOtherRun(t *testing.T) {
	for route, body := range map[string]string{
		"/commit":     writeA,
		"/checkpoint": `{"Cursor": "half", "TransactItems":[` + addA + `]}`,
		"/loop":       `{"Start": "pages"}`,
	} {
		w := newFixture(t)
		ended := w.endedRunID()

		_, err := w.run(noon, func(*singleton.Run) error {
			w.wantForRun(ended, http.StatusBadRequest, route, body)
			return nil
		})
		if !errors.Is(err, errOnlyEndedRun) {
			t.Errorf("%s of a cached run: got %v, want %v", route, err, errOnlyEndedRun)
		}

		res, err := w.run(noon, func(*singleton.Run) error {
			w.wantForRun(ended, http.StatusBadRequest, route, body) // a leftover task can come first
			w.runID()
			return nil
		})
		if err != nil || res.Outcome != singleton.Completed {
			t.Errorf("%s of a leftover task: got %s (%v), want a completion", route, res.Outcome, err)
		}
		if n := w.n("a"); n != "" {
			t.Errorf("%s: applied %s writes, want none", route, n)
		}
	}
}

func TestEndedRunMayCount(t *testing.T) {
	w := newFixture(t)
	ended := w.endedRunID()

	w.mustComplete(func(*singleton.Run) { w.wantForRun(ended, http.StatusOK, "/count", `{"orders": 1}`) })
}

func TestCallInFlightFailsRun(t *testing.T) {
	for notices, want := range map[string]error{
		"CallBegan own": errUnawaited,
		"CallBegan own,CallBegan own,CallEnded own":     errUnawaited,
		"CallBegan own,CallEnded earlier":               errUnawaited,
		"CallBegan own,CallEnded own":                   nil,
		"CallEnded earlier":                             nil,
		"CallBegan earlier,CallBegan own,CallEnded own": nil,
	} {
		w := newFixture(t)
		w.stopWatching()

		_, err := w.run(noon, func(*singleton.Run) error {
			for notice := range strings.SplitSeq(strings.ReplaceAll(notices, "own", w.runID()), ",") {
				event, id, _ := strings.Cut(notice, " ")
				w.writePipe(fmt.Sprintf(`{"Event": %q, "Run": %q}`+"\n", event, id))
			}
			return nil
		})
		if !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", notices, err, want)
		}
	}
}

func TestUnawaitedCallOfEndedRunFailsRun(t *testing.T) {
	w := newFixture(t)
	_, err := w.run(noon, func(*singleton.Run) error {
		w.writePipe(`{"Event": "CallBegan", "Run": "earlier"}` + "\n")
		return nil
	})
	if !errors.Is(err, errOnlyEndedRun) {
		t.Errorf("got %v, want %v", err, errOnlyEndedRun)
	}
}
