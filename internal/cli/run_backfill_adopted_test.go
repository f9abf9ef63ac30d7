package cli

import (
	"context"
	"errors"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton"
)

// layer records the events that an adopted function's handler receives.
type layer struct {
	*nightlyReport
	events []string
	before func() // runs before each invocation
}

func newLayer(t *testing.T) *layer {
	t.Helper()
	l := &layer{nightlyReport: newNightlyReport(t)}
	l.cloud.Lambda = l
	return l
}

func (l *layer) Invoke(ctx context.Context, function string, input []byte) (lambda.Result, error) {
	_, usual := l.config.Receive(input)
	l.events = append(l.events, string(usual))
	if l.before != nil {
		l.before()
	}
	return l.nightlyReport.Invoke(ctx, function, input)
}

func TestForcedRunOfAdoptedFunctionDeliversUsualEvent(t *testing.T) {
	inVirtualTime(t, testForcedRunOfAdoptedFunctionDeliversUsualEvent)
}

func testForcedRunOfAdoptedFunctionDeliversUsualEvent(t *testing.T) {
	l := newLayer(t)
	l.want(exitOK, "run report --tick 2025-03-02")
	l.want(exitOK, "run report --tick 2025-03-02 --force --yes")
	l.wantCalls(2)
	id := regexp.MustCompile(`"id": ?"[^"?]*"`)
	if first, forced := id.ReplaceAllString(l.events[0], ""), id.ReplaceAllString(l.events[1], ""); forced != first || strings.Contains(forced, "force") {
		t.Errorf("forced event %s, want %s", l.events[1], l.events[0])
	}
}

func TestBackfillStartsNoRerunWhileTickWaits(t *testing.T) {
	inVirtualTime(t, testBackfillStartsNoRerunWhileTickWaits)
}

func testBackfillStartsNoRerunWhileTickWaits(t *testing.T) {
	l := newLayer(t)
	l.want(exitOK, "run report --tick 2025-03-20")
	const lock = accounttest.FunctionARN + "report#rule/nightly"
	spec, err := l.config.Spec(lock, 6*time.Second)
	if err != nil {
		t.Fatal(err)
	}
	run := func(tick events.Tick, work singleton.Work) error {
		_, err := singleton.Do(t.Context(), l.Locks, spec, tick, work, singleton.WithTickOrder())
		return err
	}
	look := func() control.State {
		s, err := control.New(l.Locks).Look(t.Context(), lock)
		if err != nil {
			t.Error(err)
		}
		return s
	}
	// The holder leaves as soon as the tick waits. The lock is then free until the tick's next poll.
	due, scheduled := time.Date(2025, 3, 21, 2, 0, 0, 0, time.UTC), make(chan error, 1)
	err = run(events.Tick{}, func(ctx context.Context, _ *singleton.Run) error {
		go func() {
			scheduled <- run(events.Tick{Time: due, Source: events.KindRule}, func(context.Context, *singleton.Run) error { return nil })
		}()
		for len(look().Waiters) == 0 && wait.For(ctx, 5*time.Millisecond) {
		}
		return ctx.Err()
	})
	l.before = func() {
		if s := look(); !s.Tick.Equal(due) {
			t.Errorf("a rerun started before the scheduled tick; waiting: %v", s.Waiters)
		}
	}
	l.want(exitOK, "run report --from 2025-03-01 --to 2025-03-02 --force --yes")
	if err := errors.Join(err, <-scheduled); err != nil {
		t.Error(err)
	}
	l.wantCalls(3)
}

func TestBackfillOfAdoptedFunctionAsksFirst(t *testing.T) {
	inVirtualTime(t, testBackfillOfAdoptedFunctionAsksFirst)
}

func testBackfillOfAdoptedFunctionAsksFirst(t *testing.T) {
	w := newNightlyReport(t)
	const days, caveat = "run report --from 2025-03-01 --to 2025-03-02", "only if the handler reads the time from its event"
	w.stdin = "n\n"
	w.want(exitFailed, days, caveat, "canceled")
	w.stdin = ""
	w.want(exitCannotRun, days+" --force", caveat, "--yes")
	w.want(exitCannotRun, days, caveat, "--yes")
	w.wantCalls(0)
	w.want(exitOK, days+" --yes", caveat)
	w.wantCalls(2)
	w.stdin = "y\n"
	w.want(exitOK, days+" --force", caveat, "repeats")
	w.wantCalls(2)
}
