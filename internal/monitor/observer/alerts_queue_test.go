package observer_test

import (
	"bytes"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

// incidentOutages are transient faults of the requests for incidents. Each outlasts the SDK's retries.
var incidentOutages = map[string]dynamotest.Fault{
	"reads fail":                {Operation: "Query", Kind: dynamotest.FaultFailBefore},
	"writes fail":               {Operation: "PutItem", Kind: dynamotest.FaultFailBefore},
	"writes are throttled":      {Operation: "PutItem", Kind: dynamotest.FaultThrottle},
	"reads and writes fail":     {Kind: dynamotest.FaultFailBefore},
	"reads and writes time out": {Kind: dynamotest.FaultBlackHole},
}

// checkDuring makes a check in which the requests for incidents have a fault for 25 seconds.
func checkDuring(s *simulation.Installation, fault dynamotest.Fault) {
	began := sync.OnceValue(time.Now)
	fault.Count = -1
	fault.Match = func(r dynamotest.FaultRequest) bool {
		return bytes.Contains(r.Body, []byte(`#incidents"`)) && time.Since(began()) < 25*time.Second
	}
	remove := s.DB.Inject(fault)
	defer remove()

	_ = s.Check() // the results must not depend on Lambda's retry
}

func TestIncidentOutageLosesNoAlertEvent(t *testing.T) {
	t.Parallel()
	for name, fault := range incidentOutages {
		t.Run(name, func(t *testing.T) {
			simulation.Run(t, stalledInstallation.options, func(s *simulation.Installation) {
				stalledInstallation.prepare(s, &stall{})
				s.Must(s.DeliverHeld())

				s.Pass(overdue.Every)
				checkDuring(s, fault)
				s.Pass(overdue.Every)
				s.Must(s.Check())

				got := stallResults(s, nil)
				for _, want := range []string{
					"event trigger broken overdue", "event trigger blocked failing",
					"event notice gappy missed_ticks", "event notice removed disappeared",
				} {
					if !slices.Contains(got, want) {
						s.Errorf("missing: %s", want)
					}
				}
			})
		})
	}
}

// The job changes back before the check that follows the outage.
func TestIncidentOutageLosesNoMessage(t *testing.T) {
	t.Parallel()
	for name, fault := range incidentOutages {
		for faultyStep, alert := range []string{"page", "recovery"} {
			t.Run(name+" at the "+alert, func(t *testing.T) {
				options := simulation.Options{Manual: true, Start: simulation.Night.Add(time.Hour)}
				simulation.Run(t, options, func(s *simulation.Installation) {
					s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Nightly})
					s.Must(s.Check())

					for step, change := range []func(string){s.Disable, s.Enable, s.Disable} {
						s.Pass(overdue.Every)
						change("report")
						if step == faultyStep {
							checkDuring(s, fault)
						} else {
							s.Must(s.Check())
						}
					}

					s.Pass(overdue.Every)
					s.Must(s.Check())
					s.WantMessages("report is disabled", "report recovered", "report is disabled")
				})
			})
		}
	}
}

func TestDeniedIncidentWriteRepeatsNoMessage(t *testing.T) {
	t.Parallel()
	denied := dynamotest.Fault{Operation: "PutItem", Kind: dynamotest.FaultError, Code: "AccessDeniedException"}
	simulation.Run(t, stalledInstallation.options, func(s *simulation.Installation) {
		stalledInstallation.prepare(s, &stall{})
		s.Must(s.DeliverHeld())

		s.Pass(overdue.Every)
		checkDuring(s, denied)
		s.WantMessages("broken is overdue", "gappy missed ticks", "removed disappeared", "blocked is failing")

		s.Pass(overdue.Every)
		checkDuring(s, denied)
		s.WantMessages()
	})
}
