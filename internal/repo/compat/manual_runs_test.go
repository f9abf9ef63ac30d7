//go:build compat

package compat

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/deployed/installation"
	"github.com/solotick/solotick/internal/deployed/trigger"
	"github.com/solotick/solotick/internal/repo/simulation"
)

// manualEventRelease is the last release before cdc0d416, which gave the recent ticks of every rule second 59.
const manualEventRelease = "36a2b87e"

// A handler can derive a window or a key from any field of its event. This test needs the Git history.
func TestManualRunsSendReleasedEvents(t *testing.T) {
	source := checkOut(t, manualEventRelease)
	compileIn(t, source, "build", "-o", "released", "./cmd/solotick")
	released := filepath.Join(source, "released")
	current := build(t)

	due := time.Now().UTC().Truncate(time.Hour).Add(-3 * time.Hour)
	missed := due.Format(time.RFC3339)
	completed := due.Add(-simulation.Day).Format(time.RFC3339)
	for name, line := range map[string]string{
		"tick":     "run export --tick " + missed,
		"rerun":    "run export --force --tick " + completed,
		"backfill": "run export --force --from " + completed + " --to " + missed,
		"due":      "run --due",
	} {
		for kind, f := range map[string]simulation.Function{"rule": {}, "schedule": {Scheduler: true}} {
			t.Run(name+"/"+kind, func(t *testing.T) {
				want := handlerEvents(t, released, f, due, line)
				if got := handlerEvents(t, current, f, due, line); got != want {
					t.Errorf("the handler got:\n%swant:\n%s", got, want)
				}
			})
		}
	}
}

// afterMissedTick returns an installation in real time, whose daily function last ran a day before the due time.
func afterMissedTick(t *testing.T, f simulation.Function, due time.Time) *simulation.Installation {
	t.Helper()
	f.Name = "export"
	f.Schedule = fmt.Sprintf("cron(0 %d * * ? *)", due.Hour())
	s := simulation.New(t, simulation.Options{Manual: true})

	var table *dynamodb.ScanOutput
	simulation.Run(t, simulation.Options{Start: due.Add(-25 * time.Hour)}, func(past *simulation.Installation) {
		past.RuleSecond = 0
		past.Deploy(&f)
		past.Pass(2 * time.Hour)

		var err error
		table, err = past.DB.Client().Scan(past.Context(), &dynamodb.ScanInput{TableName: new(installation.Name)})
		past.Must(err)
		s.Account.Functions = past.Account.Functions
		s.Account.Rules = past.Account.Rules
		s.Account.Schedules = past.Account.Schedules
	})

	for _, item := range table.Items {
		_, err := s.DB.Client().PutItem(t.Context(), &dynamodb.PutItemInput{TableName: new(installation.Name), Item: item})
		s.Must(err)
	}
	return s
}

// handlerEvents runs a command for a daily function that has missed the due time. It returns the events
// that the handler receives, one on each line.
func handlerEvents(t *testing.T, program string, f simulation.Function, due time.Time, line string) string {
	t.Helper()
	s := afterMissedTick(t, f, due)

	var received strings.Builder
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/invocations") {
			payload, _ := io.ReadAll(r.Body)
			r.Body = io.NopCloser(bytes.NewReader(payload))
			_, event := trigger.Config{}.Receive(payload)
			fmt.Fprintf(&received, "%s\n", event)
		}
		s.Account.ServeHTTP(w, r)
	}))
	out, code := solotick(t, program, []string{"AWS_ENDPOINT_URL=" + server.URL, "AWS_REGION=us-east-1"}, strings.Fields(line+" --yes")...)
	server.Close()
	s.Settle()

	if code != 0 {
		t.Fatalf("%s %s: exit code %d: %s", program, line, code, out)
	}
	if received.Len() == 0 {
		t.Fatalf("%s %s sent no event: %s", program, line, out)
	}
	return received.String()
}
