package cli

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/lockkit/singleton"
)

// mailing is the export job with a handler that loops over items.
type mailing struct {
	*export
	maxSkips int
	mu       sync.Mutex
	results  map[string]error    // by item
	keys     map[string][]string // the idempotency keys of the successful calls, by item
}

const hostileKey = "c\x1b[2J'$(x)"

func newMailing(t *testing.T, within time.Duration, partitions int, results map[string]error) *mailing {
	t.Helper()
	m := &mailing{export: newExport(t, within, partitions), results: results, keys: map[string][]string{}}
	m.SetHandler("export", m.send)
	return m
}

func (m *mailing) send(ctx context.Context, run *singleton.Run) error {
	return singleton.Items(ctx, run, singleton.Loop[string]{
		List: func(_ context.Context, after string) ([]string, bool, error) {
			return slices.DeleteFunc([]string{"a", "b", hostileKey, "d"}, func(key string) bool { return key <= after }), false, nil
		},
		Key:      func(key string) string { return key },
		MaxSkips: m.maxSkips,
		Handle: func(_ context.Context, key, idempotencyKey string) error {
			m.mu.Lock()
			defer m.mu.Unlock()
			if m.results[key] == nil {
				m.keys[key] = append(m.keys[key], idempotencyKey)
			}
			return m.results[key]
		},
		Shared: true,
	})
}

func (m *mailing) wantSent(keys ...string) {
	m.Helper()
	if len(m.keys) != len(keys) || slices.ContainsFunc(keys, func(key string) bool { return len(m.keys[key]) != 1 }) {
		m.Errorf("sent %q, want each of %q once", m.keys, keys)
	}
}

// partitionFlag returns the flag that selects the partition of the command that `why` has printed.
func (m *mailing) partitionFlag() string {
	_, rest, _ := strings.Cut(m.out, "--skip-item")
	flag, _, _ := strings.Cut(rest, " --reason")
	return flag
}

func TestCommandsListSkippedItems(t *testing.T) { inVirtualTime(t, testCommandsListSkippedItems) }

func testCommandsListSkippedItems(t *testing.T) {
	for _, partitions := range []int{0, 2} {
		m := newMailing(t, time.Hour, partitions, map[string]error{hostileKey: singleton.Skip(errors.New("no\x07mailbox"))})
		for _, args := range []string{"run export --tick " + m.at(0), "status export", "why export --at " + m.at(0), "history export"} {
			m.want(exitOK, args, `"c\x1b[2J'$(x)"`, `mailbox`)
		}
		m.want(exitOK, "status", "skipped 1 item")
		m.want(exitOK, "why export --json --at "+m.at(0), `"key": "c\u001b`, "--skipped")
		m.wantSent("a", "b", "d")

		clear(m.results)
		m.want(exitOK, "run export --force --yes --tick "+m.at(0))
		for _, args := range []string{"status export", "why export --at " + m.at(0)} {
			m.want(exitOK, args)
			m.omits("mailbox")
		}
	}
}

// runPrinted runs the command that the previous command printed with the given flag.
func (m *mailing) runPrinted(flag string) {
	m.Helper()
	for line := range strings.Lines(m.out) {
		if args, is := strings.CutPrefix(line, "  solotick "); is && strings.Contains(args, flag) {
			m.want(exitOK, strings.NewReplacer("'", "", "--reason ...", "--reason checked").Replace(args)+" --yes")
			return
		}
	}
	m.Fatalf("no command with %s in:\n%s", flag, m.out)
}

func TestWhyPrintsCommandThatRetriesConsecutiveSkips(t *testing.T) {
	for name, c := range map[string]struct {
		partitions int
		rerun      bool
	}{"tick": {}, "partitions": {partitions: 2}, "rerun": {rerun: true}} {
		runInVirtualTime(t, name, func(t *testing.T) {
			m := newMailing(t, time.Hour, c.partitions, map[string]error{})
			m.maxSkips = 1
			run, code := "run export --yes --tick "+m.at(0), exitFailed
			if c.rerun {
				m.want(exitOK, run)
				clear(m.keys)
				run, code = run+" --force", exitOK
			}
			for _, key := range []string{"b", hostileKey, "d"} {
				m.results[key] = singleton.Skip(errors.New("no mailbox"))
			}
			m.want(exitFailed, run)
			clear(m.results)
			m.want(code, "why export --at "+m.at(0), `--set-cursor '{"after_item":`)
			m.omits(`"{"`)
			m.runPrinted("--set-cursor")
			if c.rerun {
				m.want(exitOK, run)
			}
			if c.partitions > 0 {
				m.wantSent("a", hostileKey, "d") // the other partition skipped only b, and did not fail
			} else {
				m.wantSent("a", "b", hostileKey, "d")
			}
		})
	}
}

func TestWhyPrintsRerunForSkippedItemsOfAnotherTick(t *testing.T) {
	inVirtualTime(t, testWhyPrintsRerunForSkippedItemsOfAnotherTick)
}

func testWhyPrintsRerunForSkippedItemsOfAnotherTick(t *testing.T) {
	m := newMailing(t, time.Hour, 0, map[string]error{"b": singleton.Skip(errors.New("no mailbox"))})
	m.want(exitOK, "run export --tick "+m.at(0))
	clear(m.results)
	m.want(exitOK, "run export --tick "+m.at(1))
	m.want(exitOK, "why export", "--tick "+m.at(0)+" --skipped")
	m.omits("Nothing to do")
	m.runPrinted("--skipped")
	m.want(exitOK, "why export", "Nothing to do")
}

func TestHistoryCountsSkippedItemsOnce(t *testing.T) {
	inVirtualTime(t, testHistoryCountsSkippedItemsOnce)
}

func testHistoryCountsSkippedItemsOnce(t *testing.T) {
	skip := singleton.Skip(errors.New("no mailbox"))
	m := newMailing(t, 0, 0, map[string]error{"a": skip, "b": errors.New("server error"), "d": skip})
	m.want(exitFailed, "run export --tick "+m.at(0))
	delete(m.results, "b")
	m.want(exitOK, "run export --tick "+m.at(0))
	m.want(exitOK, "history export", "skipped 2 items")
	m.omits("items_skipped 1;")
	m.want(exitOK, "history export --json", `"items_skipped": 1`)
}

func TestProgressSkipsFailingItem(t *testing.T) { inVirtualTime(t, testProgressSkipsFailingItem) }

func testProgressSkipsFailingItem(t *testing.T) {
	for _, partitions := range []int{0, 2} {
		m := newMailing(t, time.Hour, partitions, map[string]error{"b": errors.New("bad template")})
		m.want(exitCannotRun, "progress export --skip-item --reason x --yes", "no item")
		m.want(exitFailed, "run export --tick "+m.at(0))
		m.want(exitOK, "status export", "failed at item")
		m.want(exitFailed, "why export", `item "b"`, "solotick progress export --skip-item")
		m.omits("--set-cursor")
		flag := m.partitionFlag()
		if partitions > 0 {
			m.want(exitCannotRun, "progress export --skip-item --reason x --yes", "missing --partition")
		}
		m.want(exitOK, "progress export --skip-item --reason ticket-7 --yes"+flag, `item "b"`)
		m.wantSent("a", hostileKey, "d")
		m.want(exitOK, "history export", "ticket-7", `"b" (skipped by an operator)`)
	}
}

func TestProgressSkipsItemOfCrashedRun(t *testing.T) {
	inVirtualTime(t, testProgressSkipsItemOfCrashedRun)
}

func testProgressSkipsItemOfCrashedRun(t *testing.T) {
	m := newMailing(t, time.Hour, 0, map[string]error{"b": errors.New("out of memory")})
	m.want(exitFailed, "run export --tick "+m.at(0))
	m.simulateHolder("export", "host", time.Hour, 0)
	const skip = "progress export --skip-item --reason x --yes"
	m.want(exitCannotRun, skip, "retry in 30m", "solotick stop export")
	m.BackdateHeartbeat("export", 2*time.Hour)
	m.want(exitFailed, "why export", `item "b"`, "--skip-item")
	m.want(exitOK, skip, "releases the lock")
	m.wantSent("a", hostileKey, "d")
	m.want(exitOK, "history export", "operator: release", "operator: set_cursor", `--skip-item "b": x`)
}

func TestProgressSkipItemRejectsOtherCursors(t *testing.T) {
	inVirtualTime(t, testProgressSkipItemRejectsOtherCursors)
}

func testProgressSkipItemRejectsOtherCursors(t *testing.T) {
	stuckBilling(t).want(exitCannotRun, "progress report --skip-item --reason x --yes", `"row-a"`, "--set-cursor")
}

func TestWaitIsNotAFailure(t *testing.T) { inVirtualTime(t, testWaitIsNotAFailure) }

func testWaitIsNotAFailure(t *testing.T) {
	for _, partitions := range []int{0, 2} {
		m := newMailing(t, 3*time.Hour, partitions, map[string]error{"b": errors.New("server error")})
		m.want(exitFailed, "run export --tick "+m.at(0))
		// The lock records each attempt's error.
		retry := func() { _, _ = m.Deliver(t.Context(), "export", m.tick); m.running.Wait() }
		if partitions == 0 {
			retry()
			retry()
			m.want(exitOK, "status", "failing")
		}
		if m.results["b"] = singleton.RetryAfter(time.Hour); partitions == 0 {
			retry()
		} else {
			m.want(exitOK, "resume export")
		}
		for _, args := range []string{"status", "status export", "why export"} {
			m.want(exitOK, args, "asked to wait until")
			m.omits("fail", "without progress", "--skip-item")
		}
		if end := m.status().WaitUntil; time.Until(end).Round(time.Hour) != time.Hour {
			t.Errorf("waits until %s", end)
		}
		clear(m.results)
		m.want(exitOK, "resume export")
		m.wantSent("a", "b", hostileKey, "d")
	}
}

func TestResendChangesKeysAndKeepsThemWhenResumed(t *testing.T) {
	inVirtualTime(t, testResendChangesKeysAndKeepsThemWhenResumed)
}

func testResendChangesKeysAndKeepsThemWhenResumed(t *testing.T) {
	m := newMailing(t, 0, 0, map[string]error{})
	run := "run export --yes --tick " + m.at(0)
	m.want(exitCannotRun, run+" --resend", "--force")
	m.want(exitOK, run)
	m.want(exitOK, run+" --force")
	m.want(exitOK, "history export")
	m.omits("--resend")
	if keys := m.keys["a"]; len(keys) != 2 || keys[0] != keys[1] {
		t.Fatalf("a rerun changed the key: %q", keys)
	}

	m.results["b"] = errors.New("server error")
	m.want(exitFailed, run+" --force --resend", "--resume resend-")
	m.want(exitOK, "status export", "--force --resend")
	clear(m.results)
	m.want(exitOK, run+" --force --resend", "resumes")
	if a, b := m.keys["a"], m.keys["b"]; len(a) != 3 || a[2] == a[0] || len(b) != 3 || b[2] == b[0] {
		t.Fatalf("keys after --resend: %q", m.keys)
	}
	m.omits("too old")
	m.want(exitOK, "history export", "--resend")

	// A command without --resend must not continue a rerun that resends.
	m.results["b"] = errors.New("server error")
	m.want(exitFailed, run+" --force --resend")
	clear(m.results)
	m.want(exitOK, run+" --force", "discards")
	if b := m.keys["b"]; b[len(b)-1] != b[0] {
		t.Errorf("keys without --resend: %q", b)
	}
	m.want(exitCannotRun, run+" --force --resend --resume abc-12345678.0", "--resend")
}

func TestRerunFailsIfWaitExceedsItsTime(t *testing.T) {
	inVirtualTime(t, testRerunFailsIfWaitExceedsItsTime)
}

func testRerunFailsIfWaitExceedsItsTime(t *testing.T) {
	m := newMailing(t, 3*time.Hour, 0, map[string]error{})
	m.want(exitOK, "run export --tick "+m.at(0))
	m.results["b"] = singleton.RetryAfter(time.Hour)
	m.want(exitFailed, "run export --force --yes --tick "+m.at(0), "asked to wait 1h", "--resume")
}

func TestWhyPrintsCommandForLog(t *testing.T) {
	w := newWorld(t)
	ran := events.RunEnded{Header: events.Header{Job: "report", Tick: minute(), At: time.Now()}, Began: minute().Add(time.Minute), Outcome: "failed", LogStream: "2026/12/25/[$LATEST]0a"}
	if err := w.Publish(t.Context(), ran); err != nil {
		t.Fatal(err)
	}
	since := ran.Began.Add(-10 * time.Second).Format(time.RFC3339)
	w.want(exitFailed, "why report --at "+ran.Tick.Format(time.RFC3339), "aws logs tail /logs/report --log-stream-names '2026/12/25/[$LATEST]0a' --since "+since+" --region ")
}

func TestProgressSelectsRerunWhileTickIsUnfinished(t *testing.T) {
	inVirtualTime(t, testProgressSelectsRerunWhileTickIsUnfinished)
}

func testProgressSelectsRerunWhileTickIsUnfinished(t *testing.T) {
	for _, partitions := range []int{0, 2} {
		m := newMailing(t, 3*time.Hour, partitions, map[string]error{})
		m.want(exitOK, "run export --tick "+m.at(0))
		m.results["b"] = errors.New("bad template")
		rerun := "run export --force --yes --tick " + m.at(0)
		m.want(exitFailed, rerun)
		m.want(exitOK, "why export --at "+m.at(0), "--skip-item --tick "+m.at(0))
		m.want(exitFailed, "run export --tick "+m.at(1))
		m.observerDown.Store(true)
		before := m.status().Cursor

		const skip = "progress export --skip-item --reason x --yes --tick "
		m.want(exitCannotRun, skip+m.at(-1))
		m.want(exitOK, skip+m.at(0), `item "b"`)
		if s := m.status(); s.Cursor != before || !strings.Contains(s.Rerun.Cursor, "skip_next") {
			t.Errorf("cursor %s, rerun %+v", s.Cursor, s.Rerun)
		}
		m.want(exitOK, "progress export --set-cursor x --reason x --yes --tick "+m.at(0), "skip_next")
		if s := m.status(); s.Cursor != before || s.Rerun.Cursor != `{"after_item":"x"}` {
			t.Errorf("cursor %s, rerun %+v", s.Cursor, s.Rerun)
		}
	}
}
