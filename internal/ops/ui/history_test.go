package ui_test

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/repo/simulation"
)

func (p *site) wantHistory(entries int, note string) {
	p.Helper()
	panel := p.panel("report")
	if got := len(panel.History) - 1; got != entries {
		p.Errorf("got %d entries, want %d", got, entries)
	}
	if !strings.Contains(panel.HistoryNote, note) {
		p.Errorf("got the note %q, want %q", panel.HistoryNote, note)
	}
}

func TestPanelSaysWhyHistoryLacksEntries(t *testing.T) {
	simulation.Run(t, manual, func(s *simulation.Installation) {
		s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Hourly})
		for hour := range 21 {
			s.Fire("report", simulation.Night.Add(time.Duration(hour)*time.Hour))
		}
		s.Settle()
		p := newSite(s)
		p.watch(5 * time.Second)
		p.wantHistory(20, "--limit 0")

		s.Pass(91 * simulation.Day)
		p.wantHistory(0, "90 days")

		local := s.Account.Cloud.Manifest()
		local.Retention = 3 * time.Hour
		s.Account.Cloud.Manifest = func() manifest.Manifest { return local }
		p.wantHistory(0, "after 3h")
	})
}
