//go:build unix

package runapi

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/firstrun"
	"github.com/solotick/solotick/lockkit/singleton"
)

const (
	noStart = `{"Event": "NoStart"}` + "\n"
	writeA  = `{"TransactItems":[` + addA + `]}`
)

// runDeployed is like run, for a job that needs a start.
func (w *fixture) runDeployed(tick time.Time, handler func(ctx context.Context)) (singleton.Result, error) {
	w.Helper()
	return singleton.Do(firstrun.With(w.Context(), spec.Name, ""), w.locks, spec, events.Tick{Time: tick}, func(ctx context.Context, run *singleton.Run) error {
		end := w.server.Serve(ctx, run)
		handler(ctx)
		return end()
	})
}

func (w *fixture) wantDeployed(want singleton.Outcome, tick time.Time, handler func()) {
	w.Helper()
	if res, err := w.runDeployed(tick, func(context.Context) { handler() }); err != nil || res.Outcome != want {
		w.Errorf("got %s (%v), want %s", res.Outcome, err, want)
	}
}

func (w *fixture) writePipe(text string) {
	w.Helper()
	if _, err := syscall.Write(w.server.pipe.address.FD, []byte(text)); err != nil {
		w.Error(err)
	}
}

// stopWatching leaves the pipe to flush, as if the watching goroutine lost every race.
func (w *fixture) stopWatching() {
	if err := w.server.pipe.reader.SetReadDeadline(time.Now()); err != nil {
		w.Fatal(err)
	}
	w.server.pipe.watching.Wait()
}

func TestGetRunAsksForStartUnlessOptional(t *testing.T) {
	w := newFixture(t)
	w.wantDeployed(singleton.NoStart, noon, func() {
		w.want(http.StatusBadRequest, http.MethodGet, "/run", "", `"NoStart"`)
		w.want(http.StatusBadRequest, http.MethodPost, "/commit", writeA, `"NoStart"`)
	})

	w.wantDeployed(singleton.Completed, noon.Add(time.Hour), func() {
		w.want(http.StatusBadRequest, http.MethodGet, "/run?since=maybe", "", `invalid since \"maybe\"`)
		w.want(http.StatusOK, http.MethodGet, "/run?since=optional", "", `"since":null`)
		w.want(http.StatusOK, http.MethodGet, "/run?since=optional", "", `"start":"unknown"`)
	})

	w.wantDeployed(singleton.Completed, noon.Add(2*time.Hour), func() {
		w.want(http.StatusOK, http.MethodGet, "/run", "", `"since":"2026-12-01T13:00:00Z"`)
	})
}

func TestGetRunWithoutTickDoesNotAsk(t *testing.T) {
	w := newFixture(t)
	w.wantDeployed(singleton.Completed, time.Time{}, func() {
		w.want(http.StatusOK, http.MethodGet, "/run", "", `"since":null`)
	})
}

func TestNoticePrecedesWhateverFollowsIt(t *testing.T) {
	for route, body := range map[string]string{
		"":            "", // the handler returns
		"/commit":     writeA,
		"/checkpoint": `{"Cursor": "half", "TransactItems":[` + addA + `]}`,
		"/loop":       `{"Start": "pages"}`,
	} {
		t.Run(cmp.Or(strings.TrimPrefix(route, "/"), "return"), func(t *testing.T) {
			w := newFixture(t)
			w.stopWatching()

			w.wantDeployed(singleton.NoStart, noon, func() {
				w.writePipe(noStart)
				if route != "" {
					w.want(http.StatusBadRequest, http.MethodPost, route, body, `"NoStart"`)
				}
			})

			if n := w.n("a"); n != "" {
				t.Errorf("applied %s writes, want none", n)
			}
		})
	}
}

func TestNoticeCancelsRunWithoutRequest(t *testing.T) {
	w := newFixture(t)
	res, err := w.runDeployed(noon, func(ctx context.Context) {
		w.writePipe(strings.Repeat(`{"Event": "AssumedStart"}`+"\n", 10_000) + noStart) // exceeds the pipe's buffer
		<-ctx.Done()
	})
	if err != nil || res.Outcome != singleton.NoStart {
		t.Errorf("got %s (%v), want %s", res.Outcome, err, singleton.NoStart)
	}
}

func TestNoticeBetweenRunsEndsNoRun(t *testing.T) {
	w := newFixture(t)
	w.stopWatching()

	w.writePipe(noStart)

	w.wantDeployed(singleton.Completed, noon, func() {})
}

func TestUnexpectedNoticeFailsRun(t *testing.T) {
	for notice, want := range map[string]string{
		noStart:                                 "an earlier run", // this run has a start
		`{"Event": "Other"}` + "\n":             "upgrade the solotick layer",
		`{"Event": "NoStart", "New": 1}` + "\n": "upgrade the solotick layer",
	} {
		w := newFixture(t)
		res, err := w.run(noon, func(*singleton.Run) error {
			w.writePipe(notice)
			w.want(http.StatusBadRequest, http.MethodPost, "/commit", writeA, want)
			return nil
		})

		if res.Outcome != singleton.Failed || errors.Is(err, singleton.ErrNoStart) {
			t.Fatalf("%s: got %s (%v), want a failure", notice, res.Outcome, err)
		}
		if !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got the error %v, want one with %q", notice, err, want)
		}
	}
}
