package observer_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/itemloop"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// mailServer is a mock mail API, and the job that sends it one message for each address.
type mailServer struct {
	addresses int
	rejected  []string
	// received is called after the server has accepted a message, and before the job knows.
	received func(ctx context.Context, address string)

	mu           sync.Mutex
	unauthorized bool
	messages     map[string][]string // idempotency keys by address
}

func address(i int) string { return fmt.Sprintf("user%04d@example.com", i) }

func (m *mailServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch to := r.Header.Get("To"); {
	case m.unauthorized:
		w.WriteHeader(http.StatusUnauthorized)
	case slices.Contains(m.rejected, to):
		w.WriteHeader(http.StatusUnprocessableEntity)
	default:
		if m.messages == nil {
			m.messages = map[string][]string{}
		}
		m.messages[to] = append(m.messages[to], r.Header.Get("Idempotency-Key"))
	}
}

// delivered returns how many addresses got mail, how many messages arrived, and how many would
// have arrived if the server honored idempotency keys.
func (m *mailServer) delivered() (addresses, messages, distinct int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	keys := map[string]bool{}
	for _, list := range m.messages {
		messages += len(list)
		for _, key := range list {
			keys[key] = true
		}
	}
	return len(m.messages), messages, len(keys)
}

func (m *mailServer) work(ctx context.Context, run *singleton.Run) error {
	client := &http.Client{Transport: singletontest.Server(m)}
	return singleton.Items(ctx, run, singleton.Loop[string]{
		List: func(_ context.Context, after string) (page []string, more bool, _ error) {
			for i := 0; i < m.addresses && len(page) <= 100; i++ {
				if address(i) > after {
					page = append(page, address(i))
				}
			}
			return page[:min(len(page), 100)], len(page) > 100, nil
		},
		Key: func(to string) string { return to },
		Handle: func(ctx context.Context, to, key string) error {
			req, _ := http.NewRequestWithContext(ctx, http.MethodPost, "http://mail.test/send", nil)
			req.Header = http.Header{"To": {to}, "Idempotency-Key": {key}}
			resp, err := client.Do(req)
			if err != nil {
				return err
			}
			resp.Body.Close()
			switch resp.StatusCode {
			case http.StatusUnprocessableEntity:
				return singleton.Skip(errors.New("no such mailbox\n<!channel>"))
			case http.StatusUnauthorized:
				return errors.New("invalid API key")
			}
			if m.received != nil {
				m.received(ctx, to)
			}
			return sleep(ctx, time.Second)
		},
		Shared: true,
	})
}

func TestMailJobSkipsRejectedAddressesAndAlertsOnce(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	for _, partitions := range []int{0, 4} {
		t.Run(fmt.Sprint(partitions, " partitions"), func(t *testing.T) {
			t.Parallel()
			const kills = 5
			var killed sync.Map
			m := &mailServer{addresses: 1000, rejected: []string{address(0), address(417), address(999)}}
			m.received = func(ctx context.Context, to string) {
				if slices.Contains([]string{"user0100", "user0299", "user0416", "user0418", "user0998"}, to[:8]) {
					if _, again := killed.LoadOrStore(to, true); !again {
						simulation.ProcessOf(ctx).Kill()
					}
				}
			}
			inStack(t, function{spec: nightly(3*time.Hour, partitions), work: m.work}, func(s *stack) {
				if !s.completes(0, 3*time.Hour) {
					s.Fatal("the tick is not completed")
				}
				time.Sleep(35 * time.Minute)
				if addresses, messages, distinct := m.delivered(); addresses != 997 || messages != 997+kills || distinct != 997 {
					s.Errorf("%d addresses got %d messages with %d keys", addresses, messages, distinct)
				}
				alerts := s.allAlerts()
				if len(alerts) != 1 || alerts[0].subject != "solotick: report skipped items" || alerts[0].completed.IsZero() || !strings.Contains(alerts[0].text, "3 items") {
					s.Fatalf("got %v, want one alert after the tick is completed", alerts)
				}
				for _, to := range m.rejected {
					if !strings.Contains(alerts[0].text, `"`+to+`": no such mailbox\n<!channel>`) {
						s.Errorf("%s is missing from: %s", to, alerts[0].text)
					}
				}
			})
		})
	}
}

func TestKeyThatStaysInvalidAlertsDaily(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	m := &mailServer{addresses: 2, rejected: []string{address(0)}}
	inStack(t, function{spec: job.Spec{Schedule: "cron(0 0/2 * * ? *)"}, work: m.work}, func(s *stack) {
		want := func(at time.Duration, n int, words ...string) {
			until(at)
			alerts := slices.DeleteFunc(s.allAlerts(), func(a sentAlert) bool { return !a.onlySkips() })
			if len(alerts) != n {
				s.Fatalf("got %v after %s, want %d alerts", alerts, at, n)
			}
			for _, word := range words {
				if !strings.Contains(alerts[n-1].text, word) {
					s.Errorf("%q is missing from: %s", word, alerts[n-1].text)
				}
			}
		}
		want(23*time.Hour, 1, address(0), stackCommand+" run report --tick "+night.Format(time.RFC3339)+" --skipped")
		want(25*time.Hour, 2, address(0), "12 items were skipped")
		m.mu.Lock()
		m.rejected = append(m.rejected, address(1))
		m.mu.Unlock()
		want(27*time.Hour, 3, address(1))
		want(29*time.Hour, 3)
	})
}

func TestMailJobSkipsNothingIfCredentialsAreRejected(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	m := &mailServer{addresses: 20, unauthorized: true, rejected: []string{address(7)}}
	inStack(t, function{spec: nightly(3*time.Hour, 0), work: m.work}, func(s *stack) {
		until(time.Hour)
		if alerts := s.alertsSince(0); len(alerts) != 1 || !strings.Contains(alerts[0].text, "invalid API key") || s.look().SkippedTotal > 0 {
			s.Fatalf("alerts %v, skipped %v", alerts, s.look().Skipped)
		}
		m.mu.Lock()
		m.unauthorized = false
		m.mu.Unlock()
		until(3 * time.Hour)
		if _, messages, _ := m.delivered(); messages != 19 {
			s.Errorf("%d messages", messages)
		}
		if alerts := s.alertsSince(time.Hour); len(alerts) != 1 || !alerts[0].recovery() || !strings.Contains(alerts[0].text, address(7)) {
			s.Errorf("got %v, want a recovery that lists the skipped item", alerts)
		}
	})
}

func TestFailingAlertNamesItemThatCrashes(t *testing.T) {
	t.Parallel()
	m := &mailServer{addresses: 9, received: func(ctx context.Context, to string) {
		if to == address(5) {
			simulation.ProcessOf(ctx).Kill()
		}
	}}
	inStack(t, function{spec: nightly(3*time.Hour, 2), work: m.work}, func(s *stack) {
		until(30 * time.Minute)
		for _, p := range s.look().Partitions {
			if at, _ := itemloop.Parse(p.State.Cursor); at.Next == address(5) {
				command := fmt.Sprint(stackCommand+" progress report --skip-item --partition ", p.Index)
				if alerts := s.alertsSince(0); len(alerts) != 1 || !strings.Contains(alerts[0].text, at.Next) || !strings.Contains(alerts[0].text, command) {
					s.Errorf("got %#v, want one alert with %s", alerts, command)
				}
				return
			}
		}
		s.Error("no cursor names the item")
	})
}

func TestDisabledScheduleDoesNotHideProblemsOfStartedTick(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	inStack(t, function{spec: nightly(time.Hour, 0), work: paged(40, time.Minute, outage(20*time.Minute, 90*time.Minute))}, func(s *stack) {
		s.suffer(scheduleDisabled, time.Minute, day)
		until(2 * time.Hour)
		s.Must(s.operated(events.ControlResume, s.controls.Renew(s.Context(), jobName)))
		until(4 * time.Hour)
		if all := s.alertsSince(0); !s.completed(0) || len(all) != 3 || !all[0].disabled() || !all[1].names(databaseDown) || !all[2].overdue() {
			s.Errorf("got %v, want disabled, failing and overdue", all)
		}
	})
}
