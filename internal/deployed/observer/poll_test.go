package observer

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/solotick/solotick/events/history"
	"github.com/solotick/solotick/internal/overdue"
	"github.com/solotick/solotick/internal/repo/accounttest"
)

// unreachable is the latency of a service as seen from a VPC without a route to it.
const unreachable = time.Hour

func TestPartsOfPollFailSeparately(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		inject            func(*monitored)
		invoked, messages int
	}{
		"alert states": {func(m *monitored) {
			messages, _ := m.o.Alerts.(Messages)
			messages.Table.Name = "missing"
			m.o.Alerts = messages
		}, 1, 0},
		"topic":    {func(m *monitored) { m.account.Deny = "Publish" }, 1, 0},
		"manifest": {func(m *monitored) { m.cloud.Latency = unreachable }, 0, 1},
		"history": {func(m *monitored) {
			var err error
			if m.o.History, err = history.New(m.client, history.Config{Table: "missing", PartitionKey: "pk", SortKey: "sk"}); err != nil {
				m.Fatal(err)
			}
		}, 1, 1},
	} {
		inLongStack(t, func(s *longStack) {
			m := s.monitor(accounttest.New(), overdue.NewJob(longJob, 0, false), overdue.NewJob(weekly, 0, false))
			s.yield(time.Now())
			m.run(weekly, time.Now(), errors.New("disk full"))
			time.Sleep(overdue.Every)
			test.inject(m)
			ctx, cancel := context.WithTimeout(s.Context(), 5*time.Minute)
			defer cancel()
			if err := s.o.Handle(ctx, []byte(m.input)); err == nil || len(s.invoked) != test.invoked || len(m.account.Messages) != test.messages {
				s.Errorf("without the %s: %d invocations, %d messages, error %v", name, len(s.invoked), len(m.account.Messages), err)
			}
		})
	}
}

func TestUnreachableManifestDoesNotLoseHistory(t *testing.T) {
	t.Parallel()
	inLongStack(t, func(s *longStack) {
		s.cloud.Latency = unreachable
		ctx, cancel := context.WithTimeout(s.Context(), 5*time.Minute)
		defer cancel()
		err := s.o.OnEvent(ctx, s.yield(time.Now()))
		if entries, _ := s.o.History.List(s.Context(), longJob.Name, history.Query{}); err == nil || ctx.Err() != nil || len(entries) != 1 {
			s.Errorf("%d entries, error %v", len(entries), err)
		}
	})
}
