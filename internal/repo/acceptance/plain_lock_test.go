package acceptance

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/ops/status"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton"
)

const onTable = "--table solotick "

var jobWording = regexp.MustCompile(`\b(ticks?|intervals?|exec|(a|A|the|The|next|previous|last) run|1 job|Fix the cause)\b`)

// wantPlain is like Want for a command on the lock table. It also fails if the command describes a job.
func wantPlain(s *simulation.Installation, code int, line string, texts ...string) {
	s.Helper()
	out := s.Want(code, onTable+line, texts...)
	if word := jobWording.FindString(out.String()); word != "" {
		s.Errorf("%s says %q of a plain lock:\n%s", line, word, out)
	}
}

// holdLock gives a lock a holder that sends no further heartbeats.
func holdLock(s *simulation.Installation, name string) {
	lease, err := s.Locks.Acquire(s.Context(), name, 10*time.Second)
	s.Must(err)

	key, err := s.Locks.Key(name)
	s.Must(err)
	held, err := s.DB.Client().GetItem(s.Context(), &dynamodb.GetItemInput{TableName: new("solotick"), Key: key})
	s.Must(err)

	s.Must(lease.Release(s.Context()))
	s.Must(s.DB.Put("solotick", held.Item))
}

func freeLock(s *simulation.Installation, name string) {
	lease, err := s.Locks.Acquire(s.Context(), name, 10*time.Second)
	s.Must(err)
	s.Must(lease.Release(s.Context()))
}

func TestPlainLockGetsNoJobAdvice(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		holdLock(s, "sweeper")
		wantPlain(s, exitOK, "status sweeper --check", "plain lock")
		wantPlain(s, exitOK, "why sweeper", "held by")
		wantPlain(s, exitCannotRun, "stop sweeper", "terminate its process")
		wantPlain(s, exitCannotRun, "progress sweeper --skip --reason test", "terminate its process")

		s.Pass(10 * time.Minute)
		wantPlain(s, exitOK, "pause sweeper --reason test", "ignores a pause")
		wantPlain(s, exitFailed, "status sweeper --check --json", `"dead"`, "1 lock: 1 failing")
		wantPlain(s, exitFailed, "why sweeper", "release sweeper", "resume sweeper")
		wantPlain(s, exitCannotRun, "stop sweeper --yes", "release sweeper --reason crashed")
		wantPlain(s, exitOK, "release sweeper --reason crashed", "is free")
		wantPlain(s, exitOK, "pause sweeper --reason test --replace", "ignores a pause")

		freeLock(s, "sweeper")
		wantPlain(s, exitOK, "resume sweeper")
		wantPlain(s, exitOK, "status sweeper --check")
		wantPlain(s, exitFailed, "why sweeper", "is free", "crash")
		wantPlain(s, exitFailed, "why sweeper --at 00:00", "earlier holders")
		wantPlain(s, exitCannotRun, "run sweeper", "plain lock")
		wantPlain(s, exitCannotRun, "progress sweeper --skip --reason test", "plain lock")
		wantPlain(s, exitCannotRun, "progress sweeper --close --reason test", "plain lock")
	})
}

func TestPauseOfUnusedNameWarnsThatOnlyJobsObey(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		s.Want(exitOK, onTable+"pause customer/43 --reason x", "only jobs and exec obey")
		s.Want(exitOK, onTable+"pause customer/43 --reason y --replace", "only jobs and exec obey")
	})
}

func TestJobIsNotPlainLockAfterReleaseOfFirstRun(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		crash := func(context.Context, *singleton.Run) error { return simulation.ErrKilled }
		f := s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Hourly, Work: crash})
		s.PassTicks(f, 1)

		lock := s.Job("report").Spec.Name
		s.Want(exitOK, onTable+"release --force --reason crashed "+lock, "unfinished interval")

		if out := s.Want(exitOK, onTable+"status "+lock, "released"); strings.Contains(out.String(), "plain lock") {
			s.Error(out)
		}
	})
}

func TestJobIsNotPlainLock(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		wantJob := func(line string) {
			if out := s.Shell(line); strings.Contains(out.String(), "plain lock") {
				s.Errorf("%s:\n%s", line, out)
			}
		}
		f := s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Hourly, Fails: true})
		lock := s.Job("report").Spec.Name

		wantJob(onTable + "pause --reason new " + lock)
		s.PassTicks(f, 1)
		wantJob(onTable + "why " + lock)
		wantJob(onTable + "resume " + lock)
		wantJob(onTable + "status " + lock)

		freeLock(s, lock)
		wantJob("why report")

		s.PassTicks(f, 1)
		holdLock(s, lock)
		wantJob(onTable + "why " + lock)
		s.Want(exitOK, onTable+"release --force --reason gone "+lock, "unfinished interval. "+health.CoverageCaveat)
	})
}

func TestStatusListsLocksOfTable(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		s.Want(exitOK, onTable+"status --check", "0 locks")

		f := s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Hourly, Spec: `{"finishWithin":"1h","partitions":2}`, Items: 2})
		s.PassTicks(f, 1)
		freeLock(s, "customer/1")
		holdLock(s, "sweeper")

		var listed struct{ Jobs []status.Status }
		s.JSON(&listed, "--table", "solotick", "status")
		var names []string
		for _, j := range listed.Jobs {
			names = append(names, j.Job)
		}
		if got, want := strings.Join(names, " "), "sweeper "+s.Job("report").Spec.Name+" customer/1"; got != want {
			s.Errorf("got %s, want %s", got, want)
		}

		s.Want(exitOK, onTable+"status --check", "plain lock", "3 locks: 3 healthy")
		s.Want(exitCannotRun, onTable+"pause --all --reason test", "names")
	})
}

func TestStatusOfNamedLockNeedsNoScan(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		holdLock(s, "sweeper")
		s.DB.Inject(dynamotest.Fault{Operation: "Scan", Kind: dynamotest.FaultError, Code: "AccessDeniedException", Count: -1})

		s.Want(exitCannotRun, onTable+"status --check", "dynamodb:Scan", "names")
		s.Want(exitOK, onTable+"status sweeper --check")
	})
}

func TestPartialScanFailsCheck(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		body := attribute.String(strings.Repeat("x", 350_000))
		for i := range 40 {
			s.Must(s.DB.Put("solotick", lockkit.Item{"pk": attribute.String(fmt.Sprint("ORDER#", i)), "sk": attribute.String("-"), "body": body}))
		}

		s.Want(exitOK, onTable+"status", "partial", "10 MB")
		s.Want(exitFailed, onTable+"status --check --json", `"partial": true`)
	})
}

func TestTerminalShowsNamedPlainLocksAsLocks(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		freeLock(s, "customer/ada")
		freeLock(s, "customer/bob")

		s.Want(exitOK, onTable+"status customer/ada customer/bob", "JOB", "LAST DONE") // scripts read these columns

		s.Width = 120
		wantPlain(s, exitOK, "status customer/ada customer/bob", "KIND", "plain lock", "2 locks: 2 healthy")
	})
}

// Acquire accepts such a name, which can come from a request, but the commands cannot read its lock.
func TestControlCharacterInNameDoesNotHideOtherLocks(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		freeLock(s, "customer/ada\n")
		holdLock(s, "sweeper")

		s.Want(exitOK, onTable+"status", "sweeper", "partial", `"customer/ada\n"`)
		s.Want(exitFailed, onTable+"status --check --json", `"partial": true`)
	})
}

func TestLongListOfLocksKeepsHeldLocks(t *testing.T) {
	slow.SkipIfShort(t)
	simulate(t, func(s *simulation.Installation) {
		for i := range 1000 {
			s.Must(locktest.SimulateRelease(s.Context(), s.DB.Client(), "solotick", fmt.Sprint("customer/", i)))
		}
		holdLock(s, "sweeper")

		s.Want(exitFailed, onTable+"status --check", "partial", "sweeper", "1000 locks: 1000 healthy")
	})
}

func TestPipedStatusDoesNotCallLostJobGo(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		s.Deploy(&simulation.Function{Name: "export", Schedule: simulation.Hourly})
		f := s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Hourly})
		s.PassTicks(f, 1)
		s.DeleteTrigger("report")
		s.Pass(2 * time.Hour)

		if out := s.Want(exitOK, "status", "deleted"); strings.Contains(out.Stdout, " Go ") {
			s.Error(out)
		}
	})
}
