package ui_test

import (
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/ops/connect"
	"github.com/solotick/solotick/internal/ops/operator"
	"github.com/solotick/solotick/internal/ops/ui"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/locktest"
)

// newTableSite serves the lock table, in which the plain lock "sweeper" is held and "customer" is free.
func newTableSite(s *simulation.Installation) *site {
	for _, name := range []string{"customer", "sweeper"} {
		_, err := locktest.SimulateHolder(s.Context(), s.DB.Client(), installation.Name, name, time.Hour, "host")
		s.Must(err)
	}
	s.Must(locktest.SimulateRelease(s.Context(), s.DB.Client(), installation.Name, "customer"))

	p := newSite(s)
	p.handler, p.path = ui.New(ui.Config{Connect: func() (*operator.Client, error) {
		return operator.OpenTable(s.Context(), connect.Access{Resolved: &p.config}, installation.Name, simulation.Operator)
	}}).Handler()
	return p
}

func TestTableListsPlainLocks(t *testing.T) {
	simulation.Run(t, manual, func(s *simulation.Installation) {
		p := newTableSite(s)
		view := p.watch(time.Second)
		if got := names(view); got != "sweeper customer" {
			s.Fatalf("got %q and the error %q", got, view.Error)
		}
		if !view.Jobs[0].Held {
			s.Error("sweeper is not held")
		}
		if !view.Jobs[1].Plain {
			s.Error("customer is not a plain lock")
		}

		p.takeRequests()
		p.watch(time.Minute)
		p.wantRequests("two refreshes", map[string]int{"GetItem": 4})

		s.Must(locktest.SimulateDelete(s.Context(), s.DB.Client(), installation.Name, "customer"))
		if got := names(p.watch(5 * time.Minute)); got != "sweeper" {
			s.Errorf("after a lock expired, got %q", got)
		}
		requests := p.takeRequests()
		if scans := requests["Scan"]; scans != 1 {
			s.Errorf("got %d scans, want one for similar names", scans)
		}
		if queries := requests["Query"]; queries != 0 {
			s.Errorf("got %d queries for the history of a lock that is not listed", queries)
		}
	})
}

func TestErrorsDoNotRepeatScanOfTable(t *testing.T) {
	for _, denied := range []string{"Scan", "GetItem"} {
		simulation.Run(t, manual, func(s *simulation.Installation) {
			p := newTableSite(s)
			p.watch(time.Second)

			s.DB.Inject(dynamotest.Fault{Operation: denied, Kind: dynamotest.FaultError, Code: "AccessDeniedException", Count: -1})
			view := p.watch(15 * time.Minute)
			if scans := p.takeRequests()["Scan"]; scans != 2 {
				s.Errorf("%s is denied: got %d scans, want 2", denied, scans)
			}
			if view.Error == "" && len(view.Notes) == 0 {
				s.Errorf("%s is denied, but the view does not say so", denied)
			}
		})
	}
}
