//go:build compat

package compat

import (
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/deployed/installation"
	"github.com/solotick/solotick/internal/repo/simulation"
)

// falseCompletionRelease is the last release whose CLI could report a tick although the function ran a newer tick.
const falseCompletionRelease = "5d3137b3"

// The correction needs only the new CLI. This test needs python3 and the Git history.
func TestRunDoesDisplacedTickUnderReleasedLayer(t *testing.T) {
	const lock = "report" // the default name has the Region, in which the two emulators differ
	program := build(t)
	s := simulation.New(t, simulation.Options{Manual: true})
	s.Deploy(&simulation.Function{Name: "function", Schedule: simulation.Hourly, Variables: []string{"SOLOTICK_LOCK_NAME=" + lock}})

	j := newPythonJob(t, "hourly_pages")
	j.db = s.DB
	j.env = map[string]string{"SOLOTICK_LOCK_TABLE": installation.Name, "SOLOTICK_LOCK_NAME": lock}
	s.Account.Cloud.Lambda = j.deploy(buildLayer(t, falseCompletionRelease, checkOut(t, falseCompletionRelease))).Service
	server := httptest.NewServer(s.Account)
	defer server.Close()

	run := func(wantCode int, failingStep, flags string) {
		t.Helper()
		s.Must(os.WriteFile(j.effects+".failing", []byte(failingStep), 0o600))
		env := []string{"AWS_ENDPOINT_URL=" + server.URL, "AWS_REGION=us-east-1"}
		if out, code := solotick(t, program, env, strings.Fields("run function "+flags)...); code != wantCode {
			t.Fatalf("run %s: exit code %d, want %d: %s", flags, code, wantCode, out)
		}
	}
	run(0, "", "--tick 2026-12-01T03:00:00Z")
	run(1, "04/1", "--tick 2026-12-01T04:00:00Z")
	run(1, "05/2", "--tick 2026-12-01T05:00:00Z")

	run(0, "", "--from 2026-12-01T04:00:00Z --to 2026-12-01T05:00:00Z --force --yes")
	j.wantEffects("03/1 03/2 05/1 05/2 04/1 04/2")
}
