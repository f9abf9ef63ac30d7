//go:build postgres

package outbox_test

import (
	"context"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// itemsStore replaces the outbox with a loop that fails at its first error, and so pages as early as a job can.
type itemsStore struct {
	store
	hasRows *bool
}

func (s itemsStore) put(string, time.Time) { *s.hasRows = true }

func (s itemsStore) sendDue(ctx context.Context, run *solotick.Run, _ *singletontest.Process, _ settings, send sendFunc) error {
	return solotick.Items(ctx, run, solotick.Loop[string]{
		List: func(context.Context, string) ([]string, bool, error) {
			return map[bool][]string{true: {"1"}}[*s.hasRows], false, nil
		},
		Key:    func(id string) string { return id },
		Handle: send,
	})
}

func newItems(*testing.T, *dynamodb.Client) store { return itemsStore{hasRows: new(false)} }

func timeToPage(t *testing.T, open newStore, latency time.Duration) (took time.Duration) {
	t.Helper()
	story{schedule: simulation.FiveMinutes, play: func(s *stage) {
		began := time.Now()
		s.latency = latency
		s.answer(1, all, errDown)
		s.traffic(3, 20)
		s.wantAlerts("trigger")
		if alerts := s.Alerts(); len(alerts) > 0 {
			took = alerts[0].At.Sub(began)
		}
	}}.run(t, open)
	return took
}

func TestPostgresAndDynamoPageSoonInSlowOutage(t *testing.T) {
	for _, latency := range []time.Duration{3 * time.Second, 10 * time.Second, 19 * time.Second, 30 * time.Second, time.Minute} {
		t.Run(latency.String(), func(t *testing.T) {
			earliest := timeToPage(t, newItems, latency)
			onBothStores(t, func(t *testing.T, open newStore) {
				if took := timeToPage(t, open, latency); took > earliest+2*time.Minute {
					t.Errorf("paged after %s, want at most two minutes more than %s", took, earliest)
				}
			})
		})
	}
}

// timeOut makes the selected calls fail after 30 seconds.
func (s *stage) timeOut(fails func(id int) bool) {
	s.serve(func(id int) error {
		if !fails(id) {
			return nil
		}

		s.mu.Unlock()
		defer s.mu.Lock()
		time.Sleep(30 * time.Second)
		return errDown
	})
}

func TestPostgresAndDynamoTellTimeoutsFromSlowOutage(t *testing.T) {
	stories := map[string]story{
		"one row times out": {play: func(s *stage) {
			s.timeOut(func(id int) bool { return id == 1 })
			s.traffic(1, 10)
			s.wantSent(9)
			s.wantInOrder()
			s.traffic(3, 2)
			s.Pass(2 * time.Minute)
			s.wantSent(15)
		}},
		"three adjacent rows time out": {play: func(s *stage) {
			s.timeOut(func(id int) bool { return id <= 3 })
			s.traffic(1, 10)
			s.Pass(time.Minute)
			s.wantSent(7)
			s.traffic(4, 2)
			s.Pass(4 * time.Minute)
			s.wantSent(15)
			s.wantAlerts("trigger")
		}},
		"two calls in a row time out": {play: func(s *stage) {
			s.timeOut(func(int) bool { return s.calls%20 >= 18 })
			s.traffic(4, 20)
			s.wantAlerts("")
			s.wantSent(80)
		}},
		"an outage of two minutes": {play: func(s *stage) {
			end := s.NextDue(s.job, time.Now()).Add(2 * time.Minute)
			s.timeOut(func(int) bool { return time.Now().Before(end) })
			s.traffic(2, 20)
			s.wantAlerts("")
			s.wantSent(40)
			s.wantInOrder()
		}},
		"slow rejections": {play: func(s *stage) {
			s.latency = 30 * time.Second
			s.answer(2, 7, errInvalid)
			s.traffic(1, 8)
			s.Pass(4 * time.Minute)
			s.wantSent(2)
			s.wantAlerts("notice")
		}},
	}

	for name, c := range stories {
		c.schedule = simulation.FiveMinutes
		t.Run(name, func(t *testing.T) { onBothStores(t, c.run) })
	}
}
