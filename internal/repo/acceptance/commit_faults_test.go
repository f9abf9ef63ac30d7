package acceptance

import (
	"context"
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton"
)

// losesCommitResponse returns a correct handler whose Commit is applied, but returns an error.
func losesCommitResponse(db *dynamotest.DB) singleton.Work {
	return func(ctx context.Context, run *singleton.Run) error {
		defer db.Inject(dynamotest.Fault{Operation: "TransactWriteItems", Kind: dynamotest.FaultDropAnswer, Count: -1})()
		return run.Commit(ctx)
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
