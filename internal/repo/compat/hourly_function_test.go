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

// An hourlyFunction is the handler hourly_pages, adopted under the name "function". A test can change its layer and its CLI.
type hourlyFunction struct {
	*pythonJob
	sim      *simulation.Installation
	endpoint string
	cli      string // the executable
}

func newHourlyFunction(t *testing.T, cli string) *hourlyFunction {
	t.Helper()
	const lock = "report" // the default name has the Region, in which the two emulators differ
	s := simulation.New(t, simulation.Options{Manual: true})
	s.Deploy(&simulation.Function{Name: "function", Schedule: simulation.Hourly, Variables: []string{"SOLOTICK_LOCK_NAME=" + lock}})

	j := newPythonJob(t, "hourly_pages")
	j.db = s.DB
	j.env = map[string]string{"SOLOTICK_LOCK_TABLE": installation.Name, "SOLOTICK_LOCK_NAME": lock}

	server := httptest.NewServer(s.Account)
	t.Cleanup(server.Close)
	return &hourlyFunction{pythonJob: j, sim: s, endpoint: server.URL, cli: cli}
}

func (f *hourlyFunction) use(l layer) {
	f.Helper()
	f.sim.Account.Cloud.Lambda = f.deploy(l).Service
}

// command runs the CLI, and returns its standard output.
func (f *hourlyFunction) command(wantCode int, line string) string {
	f.Helper()
	env := []string{"AWS_ENDPOINT_URL=" + f.endpoint, "AWS_REGION=us-east-1"}
	out, code := solotick(f.T, f.cli, env, strings.Fields(line)...)
	if code != wantCode {
		f.Fatalf("%s: exit code %d, want %d: %s", line, code, wantCode, out)
	}
	return out
}

// run runs the function, whose handler fails at the given step.
func (f *hourlyFunction) run(wantCode int, failingStep, flags string) {
	f.Helper()
	f.sim.Must(os.WriteFile(f.effects+".failing", []byte(failingStep), 0o600))
	f.command(wantCode, "run function "+flags)
}
