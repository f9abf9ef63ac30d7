package acceptance

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton"
)

// losesCommitResponse returns a correct handler whose Commit is applied, but returns an error.
func losesCommitResponse(db *dynamotest.DB) singleton.Work {
	return func(ctx context.Context, run *singleton.Run) error {
		defer db.Inject(dynamotest.Fault{Operation: "TransactWriteItems", Kind: dynamotest.FaultDropAnswer, Count: -1})()
		return errors.Join(run.Commit(ctx), nil) // as in a handler that may have an error of its own
	}
}

// losesLeaseAfterCommit returns a correct handler that cannot renew its lease after its Commit.
func losesLeaseAfterCommit(db *dynamotest.DB) singleton.Work {
	return func(ctx context.Context, run *singleton.Run) error {
		err := run.Commit(ctx)
		defer db.Inject(dynamotest.Fault{Operation: "UpdateItem", Kind: dynamotest.FaultThrottle, Count: -1})()
		<-ctx.Done()
		return err
	}
}

func TestFaultAroundAppliedCommitIsNotIgnoredError(t *testing.T) {
	for name, work := range map[string]func(*dynamotest.DB) singleton.Work{"lost response": losesCommitResponse, "lost lease": losesLeaseAfterCommit} {
		t.Run(name, func(t *testing.T) {
			withPagedJob(t, func(j pagedJob) {
				j.tick(work(j.DB))
				j.Want(exitOK, "why export", "Nothing to do")

				j.PassTicks(j.f, 1)
				j.Want(exitOK, "status --check")
			})
		})
	}
}

func TestLostResponseDoesNotHideErrorAfterCommit(t *testing.T) {
	for name, work := range map[string]func(context.Context, *singleton.Run, *dynamotest.DB) error{
		"joined error": func(ctx context.Context, run *singleton.Run, db *dynamotest.DB) error {
			return errors.Join(losesCommitResponse(db)(ctx, run), simulation.ErrDown)
		},
		"later write": func(ctx context.Context, run *singleton.Run, _ *dynamotest.DB) error {
			return errors.Join(run.Commit(ctx), lockkit.ErrUnknownOutcome)
		},
	} {
		t.Run(name, func(t *testing.T) {
			withPagedJob(t, func(j pagedJob) {
				j.tick(func(ctx context.Context, run *singleton.Run) error { return work(ctx, run, j.DB) })
				j.WantMessages("export completed despite an error")
				j.Want(1, "status --check", "incomplete")
			})
		})
	}
}

func TestLostCommitResponseBeforeFinalHandlerIsNotIgnoredError(t *testing.T) {
	succeeds := func(context.Context, *singleton.Run) error { return nil }
	f := &simulation.Function{Schedule: simulation.Hourly, Runtime: simulation.GoStart, Spec: twoPartitions, Work: succeeds, Final: succeeds}
	afterFirstTick(t, f, func(s *simulation.Installation, f *simulation.Function) {
		f.Work = losesCommitResponse(s.DB)
		if out := s.Want(exitOK, "run export --tick 02:00 --force --yes").String(); strings.Contains(out, "failed after") {
			s.Errorf("the result blames the handler:\n%s", out)
		}

		f.Work = succeeds
		s.PassTicks(f, 1)
		s.Want(exitOK, "status --check")
	})
}
