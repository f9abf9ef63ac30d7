package reconcile_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/itemloop"
	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/singleton"
)

var errAddress = errors.New("invalid address")

// mailer sends one message to each of its recipients, which it lists ten at a time.
type mailer struct {
	recipients int
	each       time.Duration

	mu     sync.Mutex
	result func(key string) error // nil accepts every message
	sent   map[string][]string    // idempotency keys by recipient
}

func recipient(i int) string { return fmt.Sprintf("r%03d", i) }

func (m *mailer) respond(result func(key string) error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.result = result
}

func (m *mailer) keys(recipient string) []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.sent[recipient])
}

func (m *mailer) work(ctx context.Context, run *singleton.Run) error {
	return singleton.Items(ctx, run, singleton.Loop[string]{
		List: func(_ context.Context, after string) (page []string, more bool, _ error) {
			for i := range m.recipients {
				if recipient(i) > after {
					page = append(page, recipient(i))
				}
			}
			return page[:min(len(page), 10)], len(page) > 10, nil
		},
		Key: func(key string) string { return key },
		Handle: func(ctx context.Context, key, idempotencyKey string) error {
			wait.For(ctx, m.each)
			m.mu.Lock()
			defer m.mu.Unlock()
			if m.result != nil {
				if err := m.result(key); err != nil {
					return err
				}
			}
			if m.sent == nil {
				m.sent = map[string][]string{}
			}
			m.sent[key] = append(m.sent[key], idempotencyKey)
			return nil
		},
		Shared: true,
	})
}

func (m *mailer) wantOnce(t *testing.T, except ...string) {
	t.Helper()
	for i := range m.recipients {
		if n := len(m.keys(recipient(i))); n > 1 || n == 0 != slices.Contains(except, recipient(i)) {
			t.Errorf("%s got %d messages", recipient(i), n)
		}
	}
}

func rejects(keys ...string) func(string) error {
	return func(key string) error {
		if slices.Contains(keys, key) {
			return singleton.Skip(errAddress)
		}
		return nil
	}
}

func skippedKeys(items []events.SkippedItem) (keys []string) {
	for _, item := range items {
		keys = append(keys, item.Key)
	}
	slices.Sort(keys)
	return keys
}

func TestItemsRecordsSkippedItemsAndCompletes(t *testing.T) {
	slow.SkipIfShort(t)
	bad := []string{"r000", "r017", "r039"}
	for _, partitions := range []int{0, 3} {
		m := &mailer{recipients: 40, each: time.Minute, result: rejects(bad...)}
		inStack(t, function{spec: daily(6*time.Hour, partitions), work: m.work}, func(t *testing.T, s *stack) {
			t.Helper()
			s.want(scheduled(0), singleton.Continued)
			s.wantCompleted(night, time.Hour)
			time.Sleep(time.Second)
			m.wantOnce(t, bad...)
			state, last := s.look(), s.events(singleton.Completed)[0]
			if !slices.Equal(skippedKeys(state.Skipped), bad) || state.SkippedTotal != 3 || !slices.Equal(last.Skipped, state.Skipped) || state.Skipped[0].Reason != errAddress.Error() {
				t.Errorf("%d partitions: stored %+v, published %+v", partitions, state.Skipped, last.Skipped)
			}
			if s.seen().failures > 0 {
				t.Errorf("%d failures", s.seen().failures)
			}

			// The list expires, but the count stays.
			m.respond(nil)
			for _, later := range []time.Duration{day, 2 * day} {
				s.want(scheduled(later), singleton.Continued)
				s.wantCompleted(night.Add(later), time.Hour)
			}
			if state := s.look(); len(state.Skipped) > 0 || state.SkippedTotal != 3 {
				t.Errorf("%d partitions: two days later: %d, %+v", partitions, state.SkippedTotal, state.Skipped)
			}
		})
	}
}

func TestItemsFailsAfterConsecutiveSkipsAndRerunsThem(t *testing.T) {
	m := &mailer{recipients: 20, each: time.Minute, result: func(key string) error {
		if key >= "r002" {
			return singleton.Skip(errDown)
		}
		return nil
	}}
	inStack(t, function{spec: daily(6*time.Hour, 0), work: m.work}, func(t *testing.T, s *stack) {
		t.Helper()
		s.want(scheduled(0), singleton.Continued)
		time.Sleep(57 * time.Minute)
		state, before := s.look(), itemloop.Cursor{After: "r001"}.String()
		if failed := s.events(singleton.Failed); state.SkippedTotal != 5 || len(failed) < 2 || !strings.Contains(failed[0].Error, before) {
			t.Fatalf("skipped %+v, failures %+v", state.Skipped, failed)
		}
		m.respond(nil)
		s.ok(s.ctl.SetCursor(t.Context(), state, night, before))
		s.wantCompleted(night, time.Hour)
		m.wantOnce(t)
		if state := s.look(); state.SkippedTotal != 0 || len(state.Skipped) > 0 {
			t.Errorf("still skipped: %+v", state.Skipped)
		}
	})
}

func TestItemsNamesFailingItemAndLetsOperatorSkipIt(t *testing.T) {
	m := &mailer{recipients: 12, result: func(key string) error { return map[string]error{"r010": errDown}[key] }}
	inStack(t, function{spec: daily(6*time.Hour, 0), work: m.work}, func(t *testing.T, s *stack) {
		t.Helper()
		s.want(scheduled(0), singleton.Failed)
		time.Sleep(22 * time.Minute)
		state := s.look()
		at, err := itemloop.Parse(state.Cursor)
		if at.Next != "r010" || err != nil || state.SkippedTotal > 0 {
			t.Fatalf("cursor %q, %v, skipped %+v", state.Cursor, err, state.Skipped)
		}
		at.SkipNext = true
		s.ok(s.ctl.SetCursor(t.Context(), state, night, at.String()))
		s.wantCompleted(night, time.Hour)
		m.wantOnce(t, "r010")
		if got := skippedKeys(s.look().Skipped); !slices.Equal(got, []string{"r010"}) {
			t.Errorf("skipped %v", got)
		}
	})
}

func TestItemsLongWaitIsNeitherShortenedNorAFailure(t *testing.T) {
	for _, partitions := range []int{0, 2} {
		var asked []time.Time
		m := &mailer{recipients: 4, result: func(key string) error {
			if key != "r002" {
				return nil
			}
			asked = append(asked, time.Now())
			return singleton.RetryAfter(time.Hour)
		}}
		inStack(t, function{spec: daily(20*time.Hour, partitions), work: m.work}, func(t *testing.T, s *stack) {
			t.Helper()
			s.want(scheduled(0), singleton.Continued)
			s.want(scheduled(30*time.Minute), singleton.Queued)
			s.wantInvocations(0, 30*time.Minute)
			time.Sleep(4*time.Hour + time.Minute)
			m.respond(nil)
			state := s.look()
			attempts := state.Chain.Attempts
			for _, p := range state.Partitions {
				attempts += p.Attempts
			}
			if len(asked) != 5 || attempts > 0 || s.seen().failures > 0 {
				t.Errorf("%d partitions: asked at %v, %d attempts, %d failures", partitions, asked, attempts, s.seen().failures)
			}
			for i := 1; i < len(asked); i++ {
				if asked[i].Sub(asked[i-1]) < time.Hour {
					t.Errorf("%d partitions: asked at %v", partitions, asked)
				}
			}
			s.ok(s.ctl.Renew(t.Context(), name))
			s.wantCompleted(night, 10*time.Minute)
		})
	}
}

func TestItemsWaitsWithoutFinishWithin(t *testing.T) {
	for delay, want := range map[time.Duration]singleton.Outcome{30 * time.Second: singleton.Completed, 31 * time.Second: singleton.Failed} {
		results := []error{singleton.RetryAfter(delay), nil}
		m := &mailer{recipients: 1, result: func(string) (err error) { err, results = results[0], results[1:]; return err }}
		inStack(t, function{spec: daily(0, 0), work: m.work}, func(t *testing.T, s *stack) {
			t.Helper()
			s.want(scheduled(0), want)
			if waited := time.Since(night); want == singleton.Completed != (waited == delay) {
				t.Errorf("waited %s of %s", waited, delay)
			}
		})
	}
}

func TestItemsIdempotencyKeysChangeOnlyWithTickOrResend(t *testing.T) {
	m := &mailer{recipients: 2}
	inStack(t, function{spec: daily(0, 0), work: m.work}, func(t *testing.T, s *stack) {
		t.Helper()
		for _, tick := range []events.Tick{
			scheduled(0),
			{Time: night, Force: true, Rerun: "a"},
			{Time: night, Force: true, Rerun: itemloop.ResendPrefix + "b"},
			scheduled(day),
			{},
			{},
		} {
			s.want(tick, singleton.Completed)
		}
		keys := m.keys("r000")
		distinct := slices.Compact(slices.Sorted(slices.Values(append(m.keys("r001"), keys...))))
		if keys[0] != "985143e3-80f3-423e-9fc2-f972f65f415f" || keys[1] != keys[0] || len(distinct) != 10 {
			t.Errorf("keys %v, %d distinct", keys, len(distinct))
		}
	})
}

func TestItemsRejectsInvalidListBeforeHandlingIt(t *testing.T) {
	for cause, keys := range map[string][]string{
		"repeated key": {"a", "b", "a"}, "empty key": {"a", ""}, "invalid UTF-8": {"a", "\xff"}, "long key": {"a", strings.Repeat("x", 144)}, "no progress": {},
	} {
		work := func(ctx context.Context, run *singleton.Run) error {
			return singleton.Items(ctx, run, singleton.Loop[string]{
				List:   func(context.Context, string) ([]string, bool, error) { return keys, true, nil },
				Key:    func(key string) string { return key },
				Handle: func(_ context.Context, key, _ string) error { t.Errorf("%s: handled %q", cause, key); return nil },
			})
		}
		inStack(t, function{spec: daily(0, 0), work: work}, func(_ *testing.T, s *stack) { s.want(scheduled(0), singleton.Failed) })
	}
}

func TestItemsRerunKeepsItsWaitAndItsCursor(t *testing.T) {
	m := &mailer{recipients: 3}
	inStack(t, function{spec: daily(time.Hour, 0), work: m.work}, func(t *testing.T, s *stack) {
		t.Helper()
		s.want(scheduled(0), singleton.Completed)
		calls, rerun := 0, events.Tick{Time: night, Force: true, Rerun: "a"}
		m.respond(func(string) error { calls++; return singleton.RetryAfter(3 * day) })
		s.want(rerun, singleton.Failed)
		s.want(rerun, singleton.Failed)
		if calls != 1 {
			t.Errorf("%d calls during the wait, want 1", calls)
		}

		s.want(scheduled(day), singleton.Continued)
		before := s.look()
		s.ok(s.ctl.SetCursor(t.Context(), before, night, itemloop.Cursor{After: "r001"}.String()))
		if after := s.look(); after.Cursor != before.Cursor || !after.CursorTick.Equal(night.Add(day)) {
			t.Errorf("the scheduled tick's cursor became %q", after.Cursor)
		}
		m.respond(nil)
		s.want(rerun, singleton.Completed)
		if first, last := m.keys("r000"), m.keys("r002"); len(first) != 1 || len(last) != 2 {
			t.Errorf("messages %v and %v, want only the last recipient again", first, last)
		}
	})
}

func TestRepeatedDeliveryDoesNotShortenRetryDelay(t *testing.T) {
	inStack(t, function{spec: daily(20*time.Hour, 0), work: fails}, func(t *testing.T, s *stack) {
		t.Helper()
		s.want(scheduled(0), singleton.Failed)
		time.Sleep(46 * time.Minute)
		before := s.look().Chain.NextAttempt
		s.want(scheduled(0), singleton.Failed)
		if after := s.look().Chain.NextAttempt; after.Before(before) {
			t.Errorf("the next attempt moved from %s to %s", before, after)
		}
	})
}
