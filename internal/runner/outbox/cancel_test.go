//go:build postgres

package outbox_test

import (
	"strconv"
	"testing"

	"github.com/solotick/solotick/internal/repo/simulation"
)

// More than ten rows in a row would page, if their cancellations counted as failures.
func TestPostgresAndDynamoReportNoCancellation(t *testing.T) {
	c := story{schedule: simulation.FiveMinutes, settings: settings{daily: true}, play: func(s *stage) {
		s.serve(func(id int) error {
			s.giveUp(strconv.Itoa(id))
			return nil
		})
		s.traffic(1, 12)

		s.wantSent(12)
		s.wantRows("pending", 0)
		s.wantAlerts("")
		s.wantHealthy()
	}}
	onBothStores(t, c.run)
}
