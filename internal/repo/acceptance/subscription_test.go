package acceptance

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/access"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/internal/repo/simulation"
)

// mailbox is a healthy job whose alerts go to an address. Only the test starts the observer's checks.
type mailbox struct{ *simulation.Installation }

func withMailbox(t *testing.T, test func(mailbox)) {
	t.Helper()
	t.Parallel()
	for runtime, options := range map[simulation.Runtime]simulation.Options{
		simulation.GoStart: {CLI: simulatedCLI},
		simulation.GoStack: {CLI: stackCLI, Stack: true},
	} {
		options.Manual = true
		options.AlertEmail = access.AlertEmail
		simulation.Run(t, options, func(s *simulation.Installation) {
			s.Deploy(&simulation.Function{Name: "report", Runtime: runtime, Schedule: "cron(0 12 1 6 ? *)"})
			test(mailbox{s})
			s.WantMessages()
		})
	}
}

// setState removes the address if the state is empty, as SNS does after some days.
func (m mailbox) setState(address, state string) {
	m.Account.Edit(func() {
		m.Account.Subscriptions[address] = state
		if state == "" {
			delete(m.Account.Subscriptions, address)
		}
	})
}

// wantRequests checks the jobs every six hours, and compares the number of new requests to subscribe.
func (m mailbox) wantRequests(hours, want int) {
	m.Helper()
	before := m.Account.Calls["Subscribe"]
	for range hours / 6 {
		m.RestartObserver()
		m.Must(m.Check())
		time.Sleep(6 * time.Hour)
	}

	if got := m.Account.Calls["Subscribe"] - before; got != want {
		m.Errorf("got %d requests to subscribe in %d hours, want %d", got, hours, want)
	}
}

// This test also supplies the requests about subscriptions to `make test-iam`.
func TestEndedSubscriptionIsRequestedOnceADay(t *testing.T) {
	withMailbox(t, func(m mailbox) {
		m.wantRequests(24, 0) // the deployment's own email is pending

		m.setState(access.AlertEmail, accounttest.Confirmed)
		m.wantRequests(24, 0)

		m.setState(access.AlertEmail, accounttest.Deleted)
		m.wantRequests(48, 2)
		if state := m.Account.Subscriptions[access.AlertEmail]; state != accounttest.Pending {
			m.Errorf("the configured address is %q, want a pending subscription", state)
		}

		m.setState(access.AlertEmail, "")
		m.setState("chat", accounttest.Confirmed)
		m.wantRequests(24, 0)
	})
}

func TestFailedSubscriptionFailsNoCheck(t *testing.T) {
	withMailbox(t, func(m mailbox) {
		m.Account.Deny = "ListSubscriptionsByTopic"
		m.wantRequests(48, 0)

		m.Account.Deny = "Subscribe"
		m.wantRequests(48, 2)
		wantPresent(m.Installation, m.ObserverLog(), "email subscription not checked or restored")
	})
}

func TestCommandsWarnIfAlertsReachNobody(t *testing.T) {
	withMailbox(t, func(m mailbox) {
		m.Must(m.Check())
		for _, command := range []string{"status --check", "why report", "status --json"} {
			m.setState(access.AlertEmail, accounttest.Confirmed)
			healthy := m.Shell(command)
			wantAbsent(m.Installation, healthy.String(), "nobody")

			for state, remedy := range map[string]string{accounttest.Pending: "is pending", accounttest.Deleted: "aws sns subscribe", "": "aws sns subscribe"} {
				m.setState(access.AlertEmail, state)
				if out := m.Want(healthy.Code, command, "alerts reach nobody", remedy); out.Stdout != healthy.Stdout {
					m.Errorf("%s: the warning changes the report:\n%s", command, out)
				}
			}

			m.Account.Deny = "ListSubscriptionsByTopic"
			if out := m.Shell(command); out != healthy {
				m.Errorf("%s: without the permission, got:\n%s\nwant:\n%s", command, out, healthy)
			}
			m.Account.Deny = ""
		}
	})
}

func TestCommandsDoNotWarnIfPagerGetsAlerts(t *testing.T) {
	withMailbox(t, func(m mailbox) {
		m.Must(m.Check())
		m.setState(access.AlertEmail, "")

		const alerts, runs = `{"source":["solotick.alerts"],"detail":{"action":["trigger","resolve"]}}`, `{"source":["solotick"]}`
		for _, rule := range []struct {
			pattern, state string
			warns          bool
		}{{alerts, "ENABLED", false}, {alerts, "DISABLED", true}, {runs, "ENABLED", true}} {
			m.Account.BusRules = map[string]accounttest.Object{"pager": {"EventPattern": rule.pattern, "State": rule.state}}
			if out := m.Shell("status"); strings.Contains(out.String(), "alerts reach nobody") != rule.warns {
				m.Errorf("%+v: got:\n%s", rule, out)
			}
		}
	})
}
