//go:build integration

package integration

import (
	"cmp"
	"context"
	"encoding/json"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/events"
	local "github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/repo/runtest"
	"github.com/solotick/solotick/internal/repo/seed"
	"github.com/solotick/solotick/internal/runner/reconcile"
	"github.com/solotick/solotick/lockkit/singleton"
)

// recordInterval is the soak test's handler. It waits briefly and records the run's interval.
func recordInterval(ctx context.Context, run *singleton.Run) error {
	time.Sleep(time.Duration(run.Token()%8) * lease / 16)
	return run.Commit(ctx, types.TransactWriteItem{Put: &types.Put{
		TableName: aws.String(os.Getenv(tableEnv)), ConditionExpression: aws.String("attribute_not_exists(pk)"),
		Item: map[string]types.AttributeValue{"pk": intervals, "sk": sortableTime(run.Tick), "since": sortableTime(runtest.Since(run))},
	}})
}

var intervals = &types.AttributeValueMemberS{Value: "INTERVALS"}

// sortableTime formats a time so that string order matches time order.
func sortableTime(at time.Time) *types.AttributeValueMemberS {
	return &types.AttributeValueMemberS{Value: at.Format("2006-01-02T15:04:05.000Z")}
}

// soakedJob is the Lambda function into which TestSoakJob injects random faults. It counts the
// deliveries and each kind of fault.
type soakedJob struct {
	*service
	proxy                                                    *proxy
	until                                                    time.Time
	deliveries, continuations, kills, freezes, networkFaults int
}

// The test delivers duplicate ticks, kills and freezes processes, and drops requests. The
// committed intervals must have no gaps or overlaps.
func TestSoakJob(t *testing.T) {
	t.Parallel()
	for _, within := range []time.Duration{0, time.Hour} {
		t.Run("FinishWithin "+within.String(), func(t *testing.T) {
			t.Parallel()
			soakJob(t, within)
		})
	}
}

func soakJob(t *testing.T, finishWithin time.Duration) {
	t.Helper()
	first := seed.First(t)
	s := &soakedJob{until: time.Now().Add(*soakFor)}
	s.service = newService(t, "commits", nil, func(f *local.Function) {
		s.proxy = newProxy(t, f.Env[endpointEnv])
		s.proxy.gap = lease / 5
		f.Env[endpointEnv], f.Env[soakEnv], f.EnvFor = s.proxy.url, finishWithin.String(), nil
		if finishWithin == 0 {
			f.Retries, f.RetryDelays = 2, []time.Duration{lease / 5}
		}
	})
	var all sync.WaitGroup
	all.Go(func() { s.deliverTicks(rand.New(rand.NewPCG(first, 1))) })
	all.Go(func() { s.faults(rand.New(rand.NewPCG(first, 2))) })
	if finishWithin > 0 {
		all.Go(func() { s.continueTicks(finishWithin) })
	}
	all.Wait()
	s.waitIdle()
	s.due(time.Now())
	s.mustComplete(s.deliver())
	s.verdict()
}

// continueTicks invokes the job for its unfinished ticks, as the observer does.
func (s *soakedJob) continueTicks(finishWithin time.Duration) {
	const period = lease / 2
	spec := testJob
	spec.Lease, spec.FinishWithin = lease, finishWithin
	invoke := reconcile.InvokerFunc(func(_ context.Context, name string, tick events.Tick) error {
		input, err := events.Encode(tick, time.Now())
		if err == nil {
			_, err = s.InvokeAsync(name, input, 1)
			s.continuations++
		}
		return err
	})
	r := reconcile.New(newLocks(s.t, plainClient(s.url, nil), s.table), invoke, period)
	for ; time.Now().Before(s.until); time.Sleep(period) {
		if err := r.Check(s.t.Context(), reconcile.JobOf(spec), time.Time{}); err != nil {
			s.t.Logf("observer: %v", err) // a check can lose a race, and the next one repeats it
		}
	}
}

func (s *soakedJob) deliverTicks(draw *rand.Rand) {
	for ; time.Now().Before(s.until); time.Sleep(time.Duration(draw.Int64N(int64(lease)))) {
		s.due(time.Now())
		copies := 1 + draw.IntN(3)
		if _, err := s.InvokeAsync(testJob.Name, s.tick, copies); err != nil {
			s.t.Error(err)
		}
		s.deliveries += copies
	}
}

func (s *soakedJob) faults(draw *rand.Rand) {
	for ; time.Now().Before(s.until); time.Sleep(time.Duration(draw.Int64N(int64(lease / 2)))) {
		d := time.Duration(draw.Int64N(int64(2 * lease)))
		what := draw.IntN(4)
		if what == 0 {
			s.proxy.faultMost(1 + fault(draw.IntN(int(failed))))
			time.Sleep(d)
			s.proxy.setFault(nil)
			s.networkFaults++
			continue
		}
		busy := slices.DeleteFunc(s.Environments(testJob.Name), func(e local.Environment) bool { return e.RequestID == "" })
		if len(busy) == 0 {
			continue
		}
		// Ignore errors, because the process may already have exited.
		switch id := busy[draw.IntN(len(busy))].ID; {
		case what == 1 && s.Freeze(id) == nil:
			s.freezes++
			time.Sleep(d)
			_ = s.Thaw(id)
		case what != 1 && s.Kill(id) == nil:
			s.kills++
		}
	}
}

// verdict compares the runs' reported outcomes with the table's contents.
func (s *soakedJob) verdict() {
	s.t.Helper()
	pages := dynamodb.NewQueryPaginator(plainClient(s.url, nil), &dynamodb.QueryInput{
		TableName: &s.table, KeyConditionExpression: aws.String("pk = :pk"), ConsistentRead: aws.Bool(true),
		ExpressionAttributeValues: map[string]types.AttributeValue{":pk": intervals},
	})
	done := map[string]bool{}
	last, gaps, lost := "", 0, 0
	for pages.HasMorePages() {
		page, err := pages.NextPage(s.t.Context())
		if err != nil {
			s.t.Fatal(err)
		}
		for _, item := range page.Items {
			since, _ := item["since"].(*types.AttributeValueMemberS)
			tick, _ := item["sk"].(*types.AttributeValueMemberS)
			if last != "" && since.Value != last {
				gaps++
				s.t.Errorf("the interval of tick %s starts at %s, but the previous interval ends at %s", tick.Value, since.Value, last)
			}
			last = tick.Value
			done[last] = true
		}
	}
	completed := 0
	for _, e := range s.eventsOf(local.EventLog) {
		var line struct {
			Outcome  singleton.Outcome
			Tick     time.Time
			RunsTick time.Time `json:"runs_tick"`
		}
		if json.Unmarshal([]byte(e.Line), &line) == nil && line.Outcome == singleton.Completed {
			completed++
			if tick := sortableTime(cmp.Or(line.RunsTick, line.Tick)).Value; !done[tick] {
				lost++
				s.t.Errorf("tick %s completed, but its write is missing", tick)
			}
		}
	}
	if completed == 0 || completed > len(done) {
		s.t.Errorf("%d runs completed, but %d committed", completed, len(done))
	}
	s.t.Logf("\nsurvived: %d kills, %d freezes, %d network faults\ndeliveries: %d; continuations: %d; commits: %d, of which %d were reported; lost: %d, with a gap or an overlap: %d",
		s.kills, s.freezes, s.networkFaults, s.deliveries, s.continuations, len(done), completed, lost, gaps)
}
