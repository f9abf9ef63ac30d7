package acceptance

// This file has the stack and the checks of first_failure_test.go.

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/repo/runtest"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

const (
	stackFlag = "--stack solotick "
	// tickBeforeDeployment is the part of a command that runs the night before [simulation.Night].
	tickBeforeDeployment = "--tick 2000-01-02"
)

// A shop is a project stack with the job "report".
type shop struct {
	*simulation.Installation
	spec     job.Spec
	report   *simulation.Function
	logGroup string
	handled  []handledInterval // by the successful runs
}

type handledInterval struct{ Since, Tick time.Time }

// inShop runs a parallel subtest on a new stack, 15 minutes before its first tick.
func inShop(t *testing.T, name string, spec job.Spec, test func(*shop)) {
	t.Helper()
	slow.SkipIfRace(t)

	t.Run(name, func(t *testing.T) {
		t.Parallel()
		simulation.Run(t, simulation.Options{CLI: simulatedCLI, Stack: true}, func(sim *simulation.Installation) {
			test(newShop(sim, spec))
		})
	})
}

func newShop(sim *simulation.Installation, spec job.Spec) *shop {
	sim.Cleanup(func() { time.Sleep(job.DefaultTimeout) }) // a handler that hangs must end before the test
	sim.Width = 100

	// An After job follows this job. With only one job, status would also print no list.
	sim.DeployJob(manifest.Job{Spec: job.Spec{Name: "import", Schedule: simulation.Nightly}}).Work = handlerReturning(nil)

	s := &shop{Installation: sim, spec: spec, report: sim.DeployJob(manifest.Job{Spec: spec})}
	s.logGroup = s.Job("report").Logs
	s.deploy(s.succeed)
	return s
}

// deploy replaces the job's code. With a nil handler, main exits.
func (s *shop) deploy(handler singleton.Work) {
	s.Note("deploy new code")
	s.Edit(func() {
		s.report.Work = handler
		s.report.Crashes = handler == nil
	})
}

func (s *shop) succeed(_ context.Context, run *singleton.Run) error {
	s.Edit(func() { s.handled = append(s.handled, handledInterval{Since: runtest.Since(run), Tick: run.Tick}) })
	return nil
}

func (s *shop) output(command string) string {
	s.Helper()
	return s.Shell(stackFlag + command).String()
}

// withoutWrapping joins a text's lines, which the commands wrap at the terminal's width.
func withoutWrapping(text string) string { return strings.Join(strings.Fields(text), " ") }

func (s *shop) wantMatch(source, text, pattern string) {
	s.Helper()
	if !regexp.MustCompile(pattern).MatchString(withoutWrapping(text)) {
		s.Errorf("at %s: %s does not match %q", time.Now().UTC().Format(time.TimeOnly), source, pattern)
	}
}

// wantDiagnosis checks that why gives a failure's cause and its log, and no advice that denies the failure.
func (s *shop) wantDiagnosis(cause string) {
	s.Helper()
	failed := s.latestFailure()
	why := s.output("why report")

	s.wantMatch("why", why, cause)
	s.wantLogOf(failed, why)

	beforeLog, _, _ := strings.Cut(why, "logs tail")
	if strings.Contains(beforeLog, "--skip") || strings.Contains(beforeLog, "purge-queue") {
		s.Error("why offers to discard work or evidence before it offers the log")
	}
	if strings.Contains(strings.ToLower(withoutWrapping(why)), "wait for its next tick") {
		s.Error("why advises waiting after a known failure")
	}
	if strings.Contains(why, tickBeforeDeployment) {
		s.Error("why advises a tick from before the deployment")
	}
}

func (s *shop) latestFailure() *simulation.Process {
	s.Helper()
	for _, p := range slices.Backward(s.Processes()) {
		if p.Job == "report" && !p.FailedAt().IsZero() {
			return p
		}
	}

	s.Fatal("no invocation has failed")
	return nil
}

var tailCommand = regexp.MustCompile(`logs tail (\S+)(?: --log-stream-names '(\S+)')? --since (\S+)`)

// wantLogOf checks that the first log command of why would show a process's failure.
func (s *shop) wantLogOf(failed *simulation.Process, why string) {
	s.Helper()
	match := tailCommand.FindStringSubmatch(why)
	if match == nil {
		s.Error("why has no log command")
		return
	}

	if group := match[1]; group != s.logGroup {
		s.Errorf("why shows the log group %s, want %s", group, s.logGroup)
	}
	if stream := match[2]; stream != "" && stream != failed.LogStream {
		s.Errorf("why shows the stream %s, but the failure at %s is in %s", stream, failed.FailedAt(), failed.LogStream)
	}

	since, err := time.Parse(time.RFC3339, match[3])
	s.Must(err)
	if since.After(failed.FailedAt()) {
		s.Errorf("why shows the log since %s, after the failure at %s", since, failed.FailedAt())
	}
}

// wantFailedRun checks that a manual run prints its cause, and points to why without changing its standard output.
func (s *shop) wantFailedRun(command, cause string) {
	s.Helper()
	out := s.Want(exitFailed, stackFlag+command)

	s.wantMatch("the output of run", out.Stdout, cause)
	s.wantMatch("the standard error of run", out.Stderr, stackFlag+".*why report")
	if strings.Contains(out.Stdout, "next steps") {
		s.Error("run prints its hint on standard output")
	}
}

var repairCommand = regexp.MustCompile(`(?m)^\s+(solotick .*\b(?:run|resume) report.*)$`)

// followAdvice runs the first command of why that starts the job. There is none if the job retries by itself.
func (s *shop) followAdvice() {
	s.Helper()
	if advice := repairCommand.FindStringSubmatch(s.output("why report")); advice != nil {
		s.Shell(advice[1])
	}
}

// wantRepair deploys the fix and follows the advice. That must complete the failed tick, and the next
// tick must follow without a gap or an overlap.
func (s *shop) wantRepair(tick time.Time) {
	s.Helper()
	s.deploy(s.succeed)
	s.followAdvice()
	s.Pass(30 * time.Minute)
	s.wantHandledUpTo(tick)

	next := tick.Add(simulation.Day)
	s.skipTo(next.Add(-time.Minute))
	s.Until(next)
	s.wantHandledUpTo(next)
	s.Want(exitOK, stackFlag+"why report")
}

// skipTo passes a time in which the job is healthy. The observer checks rarely, to save CPU time.
func (s *shop) skipTo(at time.Time) {
	s.Edit(func() { s.CheckEvery = 12 * time.Hour })
	s.Until(at.Add(-10 * time.Minute))
	s.Edit(func() { s.CheckEvery = 0 })
	s.Until(at)
}

func (s *shop) wantHandledUpTo(tick time.Time) {
	s.Helper()
	var end time.Time
	for i, interval := range s.handled {
		if i > 0 && !interval.Since.Equal(end) {
			s.Errorf("the handled intervals have a gap or an overlap: %v", s.handled)
		}
		end = interval.Tick
	}

	if !end.Equal(tick) {
		s.Errorf("the handled intervals end at %s, want %s", end, tick)
	}
}
