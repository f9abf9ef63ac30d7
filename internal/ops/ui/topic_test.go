package ui_test

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/internal/repo/simulation"
)

func TestNoteSaysThatAlertsReachNobody(t *testing.T) {
	options := manual
	options.AlertEmail = "you@example.com"
	simulation.Run(t, options, func(s *simulation.Installation) {
		s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Hourly})
		p := newSite(s)

		for _, step := range []struct {
			state, deny string
			after       time.Duration
			warns       bool
			requests    int // so far
		}{
			{state: accounttest.Pending, warns: true, requests: 1},
			{state: accounttest.Confirmed, after: time.Minute, requests: 2},
			{state: accounttest.Deleted, after: time.Minute, requests: 2},
			{state: accounttest.Deleted, after: overdue.Every, warns: true, requests: 3},
			{state: accounttest.Deleted, deny: "ListSubscriptionsByTopic", after: time.Minute, requests: 4},
		} {
			s.Account.Subscriptions[options.AlertEmail] = step.state
			s.Account.Deny = step.deny
			time.Sleep(step.after)

			view := p.watch(10 * time.Second)
			if warns := strings.Contains(strings.Join(view.Notes, " "), "alerts reach nobody"); warns != step.warns || view.Error != "" {
				t.Errorf("%+v: got the notes %q and the error %q", step, view.Notes, view.Error)
			}
			if got := s.Account.Calls["ListSubscriptionsByTopic"]; got != step.requests {
				t.Errorf("%+v: got %d requests", step, got)
			}
		}
	})
}
