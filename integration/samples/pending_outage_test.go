//go:build postgres

package samples

import (
	"context"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/internal/repo/simulation"
)

// The service calls every address invalid for two hours. Every seventh address is really invalid.
func TestPostgresPendingSurvivesServiceThatRejectsEveryAddress(t *testing.T) {
	for name, tc := range map[string]struct {
		spec    string
		perHour int
	}{
		"short":      {`{}`, 20},
		"long":       {`{"finishWithin":"1h"}`, 20},
		"partitions": {`{"finishWithin":"1h","partitions":2}`, 20},
		"few rows":   {`{"finishWithin":"1h"}`, 3}, // only two ticks together exceed MaxSkips
	} {
		t.Run(name, func(t *testing.T) {
			simulation.Run(t, simulation.Options{CLI: simulatedCLI}, func(s *simulation.Installation) {
				o := newOutbox(s.T)
				valid := o.addFiveHours(tc.perHour)

				var mu sync.Mutex // guards o.sent
				repaired := simulation.Night.Add(2*time.Hour + 10*time.Minute)
				send := func(ctx context.Context, id, idempotencyKey string) error {
					if time.Now().Before(repaired) {
						return errInvalidAddress
					}

					mu.Lock()
					defer mu.Unlock()
					return o.send(ctx, id, idempotencyKey)
				}
				work := func(ctx context.Context, run *solotick.Run) error { return sendPending(ctx, run, o.db, send) }
				s.Deploy(&simulation.Function{Name: "mail", Runtime: simulation.GoStart, Schedule: simulation.Hourly, Spec: tc.spec, Work: work})

				s.Until(repaired)
				if len(s.OpenIncidents()) == 0 {
					s.Error("no page")
				}

				s.Pass(3 * time.Hour)
				advice := alertText(s)
				if strings.Contains(advice, "Earlier ticks skipped other items") {
					advice = s.Shell("why mail").Stdout
				}
				runPrinted(s, advice, "--skipped")

				s.Pass(2 * time.Hour)
				if open := s.OpenIncidents(); len(open) > 0 {
					s.Errorf("the invalid addresses block later ticks: %v", open)
				}

				mu.Lock()
				defer mu.Unlock()
				slices.Sort(o.sent)
				o.wantSent(valid...)
				o.wantStatus(106, "invalid")
			})
		})
	}
}

// addFiveHours adds messages from simulation.Night on, and returns those with a valid address.
func (o *outbox) addFiveHours(perHour int) (valid []int) {
	for i := range 5 * perHour {
		id := 100 + i
		o.add(id, simulation.Night.Add(time.Duration(i/perHour)*time.Hour))
		if id%7 == 1 {
			o.errors[id] = errInvalidAddress
		} else {
			valid = append(valid, id)
		}
	}
	return valid
}
