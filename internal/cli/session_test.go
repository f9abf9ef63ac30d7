package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/schedule"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// dueAtNight returns a job that is due at 02:00 in Berlin, or at 13:00 if the test runs near
// 02:00.
func dueAtNight(name string) job.Spec {
	hour := 2
	if h := time.Now().UTC().Hour(); h < 3 || h > 22 {
		hour = 13
	}
	return job.Spec{
		Name: name, Schedule: fmt.Sprintf("cron(0 %d * * ? *)", hour), TimeZone: "Europe/Berlin",
		Lease: 6 * time.Second, Timeout: 5 * time.Minute, Retries: 2, ExpectedInterval: 25 * time.Hour,
	}
}

// session runs the real binary from a shell.
type session struct {
	*testing.T
	*testAccount
	program string
	tick    time.Time // the last time at which the jobs were due
	log     strings.Builder
}

func (s *session) command(line string) *exec.Cmd {
	cmd := exec.CommandContext(s.Context(), "sh", "-c", "exec "+line)
	cmd.Env = []string{
		"PATH=" + filepath.Dir(s.program) + ":" + os.Getenv("PATH"), "USER=jane",
		"AWS_ENDPOINT_URL=" + s.URL, "AWS_CONFIG_FILE=/dev/null", "AWS_SHARED_CREDENTIALS_FILE=/dev/null",
		"SOLOTICK_STACK=" + testStack, asCommand + "=yes",
	}
	return cmd
}

// want runs a command line and checks its exit code and output.
func (s *session) want(code int, line string, words ...string) {
	s.Helper()
	out, err := s.command(line).CombinedOutput()
	fmt.Fprintf(&s.log, "$ %s\n%s\n", line, out)
	got := 0
	if failed, ok := errors.AsType[*exec.ExitError](err); ok {
		got = failed.ExitCode()
	} else if err != nil {
		s.Fatal(err)
	}
	if got != code {
		s.Errorf("%s: exit code %d, want %d", line, got, code)
	}
	for _, word := range words {
		if !strings.Contains(string(out), word) {
			s.Errorf("%s: %q not found in:\n%s", line, word, out)
		}
	}
}

// deliver sends a tick to a job and checks the outcome.
func (s *session) deliver(name string, tick time.Time, want singleton.Outcome) {
	s.Helper()
	got, err := s.Deliver(s.Context(), name, tick)
	if outcome, ok := errors.AsType[*singleton.OutcomeError](err); ok {
		got.Outcome = outcome.Outcome
	}
	if got.Outcome != want {
		s.Fatalf("%s ended as %s, want %s: %v", name, got.Outcome, want, err)
	}
}

// This test runs the real binary against six reproduced incidents. Use -v to see the
// transcript.
func TestWhyInSixSituations(t *testing.T) {
	slow.SkipIfShort(t)
	names := []string{"invoices", "ledger", "backup", "archive", "newsletter", "thumbnails"}
	var specs []job.Spec
	for _, name := range names {
		specs = append(specs, dueAtNight(name))
	}
	s := &session{T: t, testAccount: newAccount(t, specs...), program: filepath.Join(t.TempDir(), "solotick")}
	self, err := os.Executable()
	if err == nil {
		err = os.Symlink(self, s.program)
	}
	if err != nil {
		t.Fatal(err)
	}
	due, err := schedule.Parse(specs[0].Schedule, specs[0].TimeZone)
	if err != nil {
		t.Fatal(err)
	}
	s.tick = due.Last(time.Now())

	s.want(0, `solotick pause invoices --reason "moving the orders table"`, "is paused")
	s.deliver("invoices", s.tick, singleton.Paused)
	s.want(1, "solotick why invoices", "jane@", "moving the orders table", "solotick resume invoices")

	end := s.Begin(t.Context(), "ledger", s.tick.AddDate(0, 0, -1))
	s.deliver("ledger", s.tick, singleton.Skipped)
	s.want(1, "solotick why ledger", "skipped", "running since")
	end()

	s.SetHandler("backup", func(context.Context, *singleton.Run) error { return errors.New("/srv/backup: no space left on device") })
	for range 3 {
		s.deliver("backup", s.tick, singleton.Failed)
	}
	s.ExhaustRetries("backup", s.tick, "/srv/backup: no space left on device")
	for range 2 { // Reading must not consume the dead letters.
		s.want(1, "solotick why backup", "failed all 3 attempts", "no space left", "solotick run backup --tick")
	}

	dying := s.command("solotick exec archive --lease 1m --tick " + s.tick.Format(time.RFC3339) + " -- sleep 600")
	if err := dying.Start(); err != nil {
		t.Fatal(err)
	}
	starting, cancel := context.WithTimeout(t.Context(), commandLimit)
	defer cancel()
	for state, err := s.Locks.State(starting, "archive"); !state.Held; state, err = s.Locks.State(starting, "archive") {
		if err != nil {
			t.Fatalf("exec did not acquire the lock: %v", err)
		}
		time.Sleep(50 * time.Millisecond)
	}
	if err := dying.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = dying.Wait() // killed
	s.BackdateHeartbeat("archive", 40*time.Second)
	s.want(1, "solotick why archive", "seems to have died", "last heartbeat ", "(1m)", "solotick run archive --tick")

	s.want(1, "solotick why newsletter", "no recorded run", "not delivered", "aws scheduler get-schedule --name s-newsletter")

	s.deliver("thumbnails", s.tick, singleton.Completed)
	before := s.tick.AddDate(0, 0, -1)
	s.deliver("thumbnails", before, singleton.Superseded)
	s.want(0, "solotick why thumbnails --at "+before.Format(time.RFC3339), "the newer tick of", "Nothing to do: the run for tick")
	t.Log("\n" + s.log.String())
}
