package acceptance

// This file checks a drill's pager. A simulated stack sends no alert events, so its messages and its stored alert
// records take their place.

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/monitor/alert"
	"github.com/solotick/solotick/internal/monitor/ownitems"
	"github.com/solotick/solotick/internal/repo/simulation"
)

var pageSubject = regexp.MustCompile(`failing|overdue|disabled`)

func (d *drill) checkPager() {
	for _, s := range slices.Compact([]*simulation.Installation{d.origin, d.Installation}) {
		pages, want := d.pages(s), d.plan.wantPage
		switch {
		case want != "":
			if len(pages) != 1 || !strings.Contains(pages[0], want) {
				d.problem("pages: %q, want one with %q", pages, want)
			}
		case len(pages) > 0 && !d.plan.mayPage:
			d.problem("pages: %q", pages)
		}

		if len(d.openIncidents(s)) > 0 {
			d.Pass(time.Hour) // a second recovery is reported after a quiet hour
		}
		for _, summary := range d.openIncidents(s) {
			d.problem("open incident: %s", summary)
		}
	}
}

// pages describes the alerts that have paged an operator. For a stack, it has only the messages that no test has taken.
func (d *drill) pages(s *simulation.Installation) (summaries []string) {
	for _, e := range s.Alerts() {
		if e.Action == alert.Trigger {
			summaries = append(summaries, e.Summary)
		}
	}

	for _, m := range s.Messages() {
		if d.inStack && pageSubject.MatchString(m.Subject) {
			summaries = append(summaries, m.Text)
		}
	}
	return summaries
}

// openIncidents describes the problems that an observer has reported, but whose end it has not.
func (d *drill) openIncidents(s *simulation.Installation) (summaries []string) {
	if !d.inStack {
		for _, e := range s.OpenIncidents() {
			summaries = append(summaries, e.Summary)
		}
		return summaries
	}

	table := ownitems.Table{Client: s.DB.Client(), Name: installation.Name, PartitionKey: "pk", SortKey: "sk"}
	records, err := alert.Store{Table: table, Scope: installation.Observer}.Load(d.Context())
	d.Must(err)
	for _, r := range records {
		if r.State != alert.Healthy {
			summaries = append(summaries, fmt.Sprintf("%s is %s: %s", r.Name(), r.State, r.Reason))
		}
	}
	return summaries
}

func TestDrillFindsPageAndOpenIncident(t *testing.T) {
	forGuardedKinds(t, "go "+stackKinds, func(d *drill) {
		d.plan.mayPage = false
		d.failNextTick(0, simulation.ErrDown)
		d.Pass(time.Hour)

		d.checkPager()
		if len(d.problems) != 2 {
			d.Errorf("the drill found %q, want pages and one open incident", d.problems)
		}
		d.problems = nil
	})
}
