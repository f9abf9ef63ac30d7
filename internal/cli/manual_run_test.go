package cli

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/ops/operator"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/lockkit/singleton"
)

// After an operator reruns an old tick, the history lists the operator's request first. The entry
// for the run also shows the operator's name.
func TestHistoryShowsWhoReranOldTick(t *testing.T) { inVirtualTime(t, testHistoryShowsWhoReranOldTick) }

func testHistoryShowsWhoReranOldTick(t *testing.T) {
	w := newWorld(t)
	old := minute().Add(-100 * time.Minute)
	if _, err := w.Deliver(t.Context(), "report", old); err != nil {
		t.Fatal(err)
	}
	for i := range 30 { // more than the default --limit
		if _, err := w.Deliver(t.Context(), "report", minute().Add(time.Duration(i-40)*time.Minute)); err != nil {
			t.Fatal(err)
		}
	}
	w.wantWhy(exitOK, "report --at "+old.Format(time.RFC3339), "completed")
	if strings.Contains(w.out, "manually") {
		t.Errorf("a scheduled run is reported as manual: %s", w.out)
	}
	w.SetHandler("report", func(context.Context, *singleton.Run) error { return errors.New("disk full") })
	if code := w.solotick("run", "report", "--yes", "--force", "--tick", old.Format(time.RFC3339), "--by", "ana", "--reason", "the refunds were missing"); code != exitFailed {
		t.Errorf("%d: %s%s", code, w.out, w.err)
	}
	w.want(exitOK, "history report --limit 1", "operator: run", "by ana: the refunds were missing, tick "+show.Moment(old, operator.Zone(catalog.FromManifest(manifest.Job{Spec: report})))+", forced; failed: disk full\n")
	for _, from := range []string{"--limit 0", "--from " + old.Format(time.RFC3339) + " --to " + old.Format(time.RFC3339)} {
		w.want(exitOK, "history report "+from, "run by ana, ")
		w.want(exitOK, "history report --json "+from, `"by": "ana"`)
	}
	w.want(exitOK, "why report --at "+old.Format(time.RFC3339), "Note: ana ", "manually", ": the refunds were missing.")
}

// control returns the latest operator action in the history of the report job.
func (w *world) control() (last events.ControlChanged) {
	w.Helper()
	w.want(exitOK, "history report --json --limit 0")
	var history struct {
		Entries []struct {
			Type   string
			Detail json.RawMessage
		}
	}
	if err := json.Unmarshal([]byte(w.out), &history); err != nil {
		w.Fatal(err)
	}
	for _, e := range history.Entries {
		if e.Type != events.TypeControlChanged {
			continue
		}
		if err := json.Unmarshal(e.Detail, &last); err != nil {
			w.Fatal(err)
		}
		return last
	}
	w.Fatalf("no operator action in:\n%s", w.out)
	return last
}

func TestEveryManualRunIsRecorded(t *testing.T) { inVirtualTime(t, testEveryManualRunIsRecorded) }

func testEveryManualRunIsRecorded(t *testing.T) {
	w := newWorld(t)
	tick := minute().Add(-time.Minute)
	for _, test := range []struct {
		args               string
		code               int
		tick               time.Time
		forced             bool
		outcome, wantError string
	}{
		{"run report", exitOK, time.Time{}, false, "completed", ""},
		{"run report --tick " + tick.Format(time.RFC3339), exitOK, tick, false, "completed", ""},
		{"run report --tick " + tick.Format(time.RFC3339), exitFailed, tick, false, "duplicate", ""},
		{"run report --yes --force --tick " + tick.Format(time.RFC3339), exitOK, tick, true, "completed", ""},
		{"--stack " + testStack + " invoke report {}", exitOK, time.Time{}, false, "completed", ""},
		{"--stack " + testStack + ` invoke report {"tock":1}`, exitFailed, time.Time{}, false, "error", `unknown fields "tock"`},
	} {
		w.want(test.code, test.args+" --by ana")
		got := w.control()
		if got.Control != events.ControlRun || got.By != "ana" || !got.Tick.Equal(test.tick) || got.Forced != test.forced || got.Outcome != test.outcome ||
			!strings.Contains(got.Error, test.wantError) || time.Since(got.At) > time.Minute || got.RequestID == "" {
			t.Errorf("%s: %+v", test.args, got)
		}
	}
	w.want(exitOK, "run report --yes --force --from "+tick.Add(-2*time.Minute).Format(time.RFC3339)+" --to "+tick.Format(time.RFC3339))
	w.want(exitOK, "history report --limit 0")
	if n := strings.Count(w.out, "operator: run"); n != 6+3 {
		t.Errorf("%d records, want one for each tick and each call:\n%s", n, w.out)
	}

	for _, words := range []string{"by ana, without a tick; completed\n", "; duplicate\n", ", forced; completed\n", "; error: "} {
		if !strings.Contains(w.out, words) {
			t.Errorf("%q not found in:\n%s", words, w.out)
		}
	}

	w.Deny("Invoke", "AccessDeniedException")
	w.want(exitCannotRun, "run report", "lambda:InvokeFunction")
	if got := w.control(); got.Outcome != "error" || !strings.Contains(got.Error, "lambda:InvokeFunction") {
		t.Errorf("denied invocation: %+v", got)
	}
}

// The operator's name must be recorded even if the CLI exits before the run ends.
func TestManualRunIsRecordedAtStart(t *testing.T) { inVirtualTime(t, testManualRunIsRecordedAtStart) }

func testManualRunIsRecordedAtStart(t *testing.T) {
	w := newWorld(t)
	old := minute().Add(-time.Hour)
	ctx, cancel := context.WithCancel(t.Context())
	seen, ended := make(chan struct{}), make(chan struct{})
	w.SetHandler("report", func(context.Context, *singleton.Run) error {
		defer close(ended)
		cancel()
		<-seen
		return nil
	})
	code := Run(ctx, []string{"run", "report", "--by", "ana", "--tick", old.Format(time.RFC3339)}, Console{Getenv: w.getenv, AWS: w.inMemory, Out: &strings.Builder{}, Err: &strings.Builder{}})
	if code != exitInterrupt {
		close(seen)
		t.Fatalf("exit code %d", code) // the handler may never have started
	}
	w.want(exitOK, "history report", "operator: run", "by ana, tick ", "; no end recorded", "started", " by ana, token ")
	w.want(exitOK, "why report --at "+old.Format(time.RFC3339), "still running", "Note: ana ", "manually")
	close(seen)
	<-ended
}

func TestHistoryFindsOutcomeOfDetachedRun(t *testing.T) {
	inVirtualTime(t, testHistoryFindsOutcomeOfDetachedRun)
}

func testHistoryFindsOutcomeOfDetachedRun(t *testing.T) {
	w := newWorld(t)
	for _, tick := range []time.Time{{}, minute().Add(-time.Hour)} {
		request := events.ControlChanged{Header: events.Header{Job: "report", Tick: tick, At: time.Now()}, Control: events.ControlRun, ControlID: tick.String(), By: "ana"}
		if err := w.Publish(t.Context(), request); err != nil {
			t.Fatal(err)
		}
		input, err := events.Encode(events.Tick{Time: tick}, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		if got := w.control(); got.Outcome != "" {
			t.Errorf("before the run: %+v", got)
		}
		if _, err := w.Invoke(t.Context(), "f-report", input); err != nil {
			t.Fatal(err)
		}
		if got := w.control(); got.Outcome != "completed" || got.RequestID == "" || got.Token == 0 {
			t.Errorf("after the run: %+v", got)
		}
	}
}

func TestRunWarnsOnceIfPublishIsDenied(t *testing.T) {
	inVirtualTime(t, testRunWarnsOnceIfPublishIsDenied)
}

func testRunWarnsOnceIfPublishIsDenied(t *testing.T) {
	w := newWorld(t)
	w.want(exitOK, "progress report --reason new --yes --start-from "+minute().Add(-4*time.Minute).Format(time.RFC3339))
	w.Deny("PutEvents", "AccessDeniedException")
	w.want(exitOK, "run report --from "+minute().Add(-3*time.Minute).Format(time.RFC3339), "was completed", "warning:", "history", "events:PutEvents")
	if strings.Count(w.err, "warning") != 1 {
		t.Errorf("repeated warning: %s", w.err)
	}
	w.want(exitOK, "run report --json", `"warning":"`, "events:PutEvents")
}

// `solotick exec` puts the operator's name in the lock holder's label, which the history shows.
func TestHistoryShowsWhoRanExec(t *testing.T) {
	w := newWorld(t)
	w.want(exitOK, "exec report --by ana -- true")
	w.want(exitOK, "history report", "run by ana")
}
