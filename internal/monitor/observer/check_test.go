package observer_test

import (
	"context"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/monitor/history"
)

func TestPartsOfPollFailSeparately(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		inject            func(*longStack)
		invoked, messages int
	}{
		"alert states": {func(s *longStack) { s.Observer.Alerts.Table.Name = "missing" }, 1, 0},
		"topic":        {func(s *longStack) { s.Account.Deny = "Publish" }, 1, 0},
		"manifest":     {func(s *longStack) { s.Account.Hang = "GetParametersByPath" }, 0, 1},
		"history": {func(s *longStack) {
			var err error
			if s.Observer.History, err = history.New(s.DB.Client(), history.Config{Table: "missing", PartitionKey: "pk", SortKey: "sk"}); err != nil {
				s.Fatal(err)
			}
		}, 1, 1},
	} {
		inLongStack(t, func(s *longStack) {
			s.DeployJob(manifest.Job{Spec: weekly})
			s.yield(time.Now())
			s.fail(weekly)
			time.Sleep(overdue.Every)
			test.inject(s)
			if err := s.Check(); err == nil || len(s.queue) != test.invoked || len(s.Messages()) != test.messages {
				s.Errorf("without the %s: %d invocations, %d messages, error %v", name, len(s.queue), len(s.Messages()), err)
			}
		})
	}
}

func TestUnreachableManifestDoesNotLoseHistory(t *testing.T) {
	t.Parallel()
	inLongStack(t, func(s *longStack) {
		s.Account.Hang = "GetParametersByPath"
		ctx, cancel := context.WithTimeout(s.Context(), 5*time.Minute)
		defer cancel()
		err := s.Observer.OnEvent(ctx, s.yield(time.Now()))
		if entries, _ := s.Observer.History.List(s.Context(), longJob.Name, history.Query{}); err == nil || ctx.Err() != nil || len(entries) != 1 {
			s.Errorf("%d entries, error %v", len(entries), err)
		}
	})
}
