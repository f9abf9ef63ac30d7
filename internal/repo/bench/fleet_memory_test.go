//go:build bench && linux

package bench

import (
	"fmt"
	"maps"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/deployed/installation"
	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/repo/simulation"
	controls "github.com/solotick/solotick/lockkit/singleton/control"
)

// The ledger of each paused function is full.
func TestPausedFleetMemory(t *testing.T) {
	const (
		days    = 35
		goalMiB = 220
	)
	jobs := scaled(30, 1)
	bootstrap := build(t, "cmd/observer")
	paused := pausedFleet(t, jobs, days)

	// The simulation has ended, so it must receive no more events or messages.
	paused.Account.Cloud.Rule = func([]byte) {}
	paused.Account.OnPublish = nil
	paused.Account.Messages = nil
	endpoint := httptest.NewServer(paused.Account)
	t.Cleanup(endpoint.Close)

	env := map[string]string{
		"AWS_ENDPOINT_URL": endpoint.URL, "DYNAMODB_ENDPOINT": endpoint.URL, "AWS_EC2_METADATA_DISABLED": "true",
		"SOLOTICK_LOCK_TABLE": installation.Name, "SOLOTICK_LOCK_SORT_KEY": "sk", "GOMAXPROCS": "2",
	}
	maps.Copy(env, paused.Env)
	delete(env, "AWS_LAMBDA_FUNCTION_NAME") // Lambda sets it

	s, _ := newService(t)
	if err := s.Create(lambda.Function{Name: installation.Observer, Bootstrap: bootstrap, Env: env, MemoryMB: 256, Timeout: observerTimeout}); err != nil {
		t.Fatal(err)
	}

	var peak float64
	for range 3 {
		res := s.invoke(installation.Observer, `{"overdue":[]}`)
		peak = max(peak, s.memoryMiB(installation.Observer, res.Environment, peakKiB))
	}
	if messages := paused.Account.Messages; len(messages) != 1 {
		t.Fatalf("got the alerts %v, want one reminder of the pauses", messages)
	}

	what := fmt.Sprintf("observer's peak memory, with %d one-minute functions paused for %d days", jobs, days)
	report(t, row{goalFleet, what, fmt.Sprintf("< %d MiB", goalMiB), fmt.Sprintf("%.0f MiB", peak), check(peak < goalMiB)})
}

// pausedFleet simulates plain functions that have been paused for some days before the real time. The last check
// was over a week ago, so a reminder is due.
func pausedFleet(t *testing.T, jobs, days int) (paused *simulation.Installation) {
	t.Helper()
	tick := time.Now().UTC().Truncate(time.Minute).AddDate(0, 0, -days)

	simulation.Run(t, simulation.Options{Start: tick.Add(-time.Minute), Manual: true}, func(s *simulation.Installation) {
		paused = s
		var names []string
		for i := range jobs {
			f := s.Deploy(&simulation.Function{Name: fmt.Sprint("poll-", i), Schedule: "rate(1 minute)"})
			names = append(names, f.Name)
		}
		s.Must(s.Check())

		s.Until(tick)
		for _, name := range names {
			s.Fire(name, tick)
		}
		s.Settle()

		for _, name := range names {
			_, err := controls.New(s.Locks).Pause(s.Context(), s.Job(name).Spec.Name, controls.Pause{By: simulation.Operator, Why: "season"})
			s.Must(err)
		}
		s.Must(s.Check())

		s.Until(tick.AddDate(0, 0, days-8))
		s.Must(s.Check())
	})
	return paused
}
