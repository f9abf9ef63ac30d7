package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/repo/runtest"
	"github.com/solotick/solotick/internal/runner/reconcile"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func TestRerunRetriesSkippedItemOfTickThatCaughtUp(t *testing.T) {
	inVirtualTime(t, testRerunRetriesSkippedItemOfTickThatCaughtUp)
}

func testRerunRetriesSkippedItemOfTickThatCaughtUp(t *testing.T) {
	for _, partitions := range []int{0, 2} {
		l := newLedger(t, 3, func(s *job.Spec) { s.Partitions = partitions })
		rejected, sent := singleton.Skip(errors.New("no mailbox")), 0
		l.SetHandler("ledger", func(ctx context.Context, run *singleton.Run) error {
			return singleton.Items(ctx, run, singleton.Loop[string]{
				List: func(_ context.Context, after string) (keys []string, _ bool, _ error) {
					if after == "" && runtest.Since(run).Before(january(4)) {
						keys = []string{"order of January 4"}
					}
					return keys, false, nil
				},
				Key: func(key string) string { return key },
				Handle: func(context.Context, string, string) error {
					if rejected == nil {
						sent++
					}
					return rejected
				},
				Shared: true,
			})
		})
		l.want(exitOK, "run ledger --tick 2026-01-06")
		l.running.Wait()
		const rerun = "run ledger --tick 2026-01-06 --force --yes"
		l.want(exitOK, rerun, "no mailbox")
		rejected = nil
		if l.want(exitOK, rerun, "from 2026-01-03 04:00 CET"); sent != 1 {
			t.Errorf("%d partitions: the item was sent %d times:\n%s", partitions, sent, l.out)
		}
		l.SetHandler("ledger", l.work)
		l.want(exitOK, rerun)
		l.wantIntervals("5-6")
	}
}

func TestBackfillRepeatsWorkOfManualTickInRange(t *testing.T) {
	inVirtualTime(t, testBackfillRepeatsWorkOfManualTickInRange)
}

func testBackfillRepeatsWorkOfManualTickInRange(t *testing.T) {
	l := newLedger(t, 0)
	l.want(exitOK, "run ledger --tick 2026-01-03T12:00:00Z")
	l.running.Wait()
	var covered []string
	full := errors.New("disk full")
	l.SetHandler("ledger", func(_ context.Context, run *singleton.Run) error {
		if len(covered) == 2 && full != nil {
			return full
		}
		covered = append(covered, runtest.Since(run).Format("2T15-")+run.Tick.Format("2T15"))
		return nil
	})
	l.want(exitFailed, backfillLedger+" --yes", "disk full")
	l.running.Wait()
	full = nil
	l.want(exitOK, l.printedCommand())
	if want := []string{"2T03-3T03", "3T03-3T12", "3T12-4T03", "4T03-5T03"}; !slices.Equal(covered, want) {
		t.Errorf("intervals = %v, want %v", covered, want)
	}
}

func TestBackfillRerunsOnlyThePartThatCatchUpCutsOff(t *testing.T) {
	inVirtualTime(t, testBackfillRerunsOnlyThePartThatCatchUpCutsOff)
}

func testBackfillRerunsOnlyThePartThatCatchUpCutsOff(t *testing.T) {
	l := newLedger(t, 3, func(s *job.Spec) { s.CatchUp = 60 * time.Hour })
	l.at(3, 1, func() error { return l.schedule(7) })
	l.want(exitOK, backfillLedger+" --yes")
	l.wantIntervals("2-3", "3-4", "4-4", "4-7") // the gap ends at 15:00 on January 4
}

// ruleLayer records the ticks that an adopted function receives.
type ruleLayer struct {
	*nightlyReport
	ticks []events.Tick
}

func (r *ruleLayer) Invoke(ctx context.Context, function string, input []byte) (lambda.Result, error) {
	r.ticks = append(r.ticks, r.config.Classify(input).Tick)
	return r.nightlyReport.Invoke(ctx, function, input)
}

func TestBackfillOfRuleHasContiguousIntervals(t *testing.T) {
	inVirtualTime(t, testBackfillOfRuleHasContiguousIntervals)
}

func testBackfillOfRuleHasContiguousIntervals(t *testing.T) {
	r := &ruleLayer{nightlyReport: newNightlyReport(t)}
	r.cloud.Lambda = r
	for day := 1; day <= 3; day++ { // a rule fires at any second of its minute
		r.want(exitOK, fmt.Sprintf("run report --tick 2025-03-0%dT02:00:3%[1]dZ", day))
	}
	r.want(exitOK, "run report --from 2025-03-02 --to 2025-03-03 --force --yes")
	for i, rerun := range r.ticks[3:] {
		if since, tick := r.ticks[i].Time, r.ticks[i+1].Time; !rerun.Since.Equal(since) || !rerun.Time.Equal(tick) {
			t.Errorf("rerun from %s to %s, want %s to %s", rerun.Since, rerun.Time, since, tick)
		}
	}
}

// onOutput calls a function with each write.
type onOutput func(text string)

func (f onOutput) Write(p []byte) (int, error) { f(string(p)); return len(p), nil }

func TestBackfillOfNewJobWaitsForTickFromUpstream(t *testing.T) {
	inVirtualTime(t, testBackfillOfNewJobWaitsForTickFromUpstream)
}

func testBackfillOfNewJobWaitsForTickFromUpstream(t *testing.T) {
	l := newLedger(t, 0, func(s *job.Spec) { s.After = "report" })
	l.muted.Store(true)
	l.want(exitOK, "run report --tick "+january(5).Format(time.RFC3339)) // CatchUp leaves a gap, which ledger inherits
	l.want(exitOK, "progress ledger --reason new --yes --start-from "+january(2).Format(time.RFC3339))
	var stderr strings.Builder
	code := Run(t.Context(), strings.Fields(backfillLedger+" --yes"), Console{Getenv: l.getenv, AWS: l.inMemory, Err: &stderr, Out: onOutput(func(text string) {
		if strings.HasPrefix(text, "Waiting for the observer") {
			l.muted.Store(false)
			if err := l.observer.Check(t.Context(), reconcile.JobOf(l.spec), time.Time{}); err != nil {
				t.Error(err)
			}
			l.running.Wait()
		}
	})})
	if code != exitOK {
		t.Errorf("exit code %d: %s", code, &stderr)
	}
	l.wantIntervals("2-5")
}

// afterFailure continues a tick to its end, as the observer does, before the command sees its failed first run.
type afterFailure struct{ *ledger }

func (a afterFailure) Invoke(ctx context.Context, function string, input []byte) (lambda.Result, error) {
	out, err := a.ledger.Invoke(ctx, function, input)
	tick, decodeErr := events.Decode(input, time.Now())
	input, encodeErr := events.Encode(events.Tick{Time: tick.Time, Source: events.KindContinuation}, tick.Time)
	for range ledgerPages - 1 {
		_, _ = a.ledger.Invoke(ctx, function, input) // the test checks the pages
	}
	return out, errors.Join(err, decodeErr, encodeErr)
}

func TestBackfillContinuesIfObserverFinishesFailedTick(t *testing.T) {
	inVirtualTime(t, testBackfillContinuesIfObserverFinishesFailedTick)
}

func testBackfillContinuesIfObserverFinishesFailedTick(t *testing.T) {
	l := newLedger(t, 2)
	l.cloud.Lambda = afterFailure{l}
	l.muted.Store(true)
	l.SetHandler("ledger", func(ctx context.Context, run *singleton.Run) error {
		if err := l.work(ctx, run); err != nil {
			return errors.New("connection reset")
		}
		return nil
	})
	l.want(exitOK, backfillLedger+" --yes")
	l.wantIntervals("2-3", "3-4", "4-5")
}
