package samples

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/internal/repo/sequence"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

var (
	refillSpec = job.Spec{Name: "refill", Schedule: "rate(1 hour)"}
	guideSpec  = job.Spec{Name: "refill", Schedule: "cron(0 4 * * ? *)", TimeZone: "Europe/Berlin", FinishWithin: time.Hour}
	withShop   = singletontest.Setup(func(w *singletontest.World) { w.CreateTable("shop", "pk", "") })
)

// refill returns the README's handler.
func refill(*singletontest.Process) singleton.Work {
	table := "shop"
	return func(ctx context.Context, run *solotick.Run) error {
		return run.Commit(ctx, types.TransactWriteItem{Update: &types.Update{
			TableName:                 &table,
			Key:                       solotick.Key{"pk": &types.AttributeValueMemberS{Value: "quota"}},
			UpdateExpression:          new("SET credits = :n"),
			ExpressionAttributeValues: map[string]types.AttributeValue{":n": &types.AttributeValueMemberN{Value: "100"}},
		}})
	}
}

var quotaKey = solotick.Key{"pk": &types.AttributeValueMemberS{Value: "quota"}}

type quota struct{ table string }

func (q quota) refill(ctx context.Context, run *solotick.Run) error {
	return run.Commit(ctx, types.TransactWriteItem{Update: &types.Update{
		TableName:                 &q.table,
		Key:                       quotaKey,
		UpdateExpression:          new("SET credits = :n"),
		ExpressionAttributeValues: map[string]types.AttributeValue{":n": &types.AttributeValueMemberN{Value: "100"}},
	}})
}

// guideRefill returns the Go guide's handler.
func guideRefill(*singletontest.Process) singleton.Work { return quota{table: "shop"}.refill }

// spendCredits leaves 7 credits, so that the next reset is visible.
func spendCredits(w *singletontest.World) {
	w.Put("shop", lockkit.Item{"pk": quotaKey["pk"], "credits": &types.AttributeValueMemberN{Value: "7"}})
}

func checkCredits(w *singletontest.World, want int) error {
	if got := w.DB.Item("shop", quotaKey)["credits"].(*types.AttributeValueMemberN).Value; got != fmt.Sprint(want) {
		return fmt.Errorf("%s credits, want %d", got, want)
	}
	return nil
}

// Sample: README.md.
// Sample: examples/go-job/refill/main.go.
func TestRefillResetsQuotaThroughSequence(t *testing.T) {
	wantResets(t, refillSpec, refill, everyHour)
}

// Sample: docs/getting-started.md#write-the-handler.
func TestGuideRefillResetsQuotaThroughSequence(t *testing.T) {
	wantResets(t, guideSpec, guideRefill, sequence.Every(24*time.Hour, tick.Add(3*time.Hour)))
}

func wantResets(t *testing.T, spec job.Spec, program singletontest.Program, schedule sequence.Schedule) {
	t.Helper()
	singletontest.Test(t, func(w *singletontest.World) {
		must(w.T, sequence.Run(sequence.Sample{
			Schedule: schedule,
			Deliver:  sequence.InWorld(w, spec, program),
			Check: func(sequence.State) error {
				defer spendCredits(w)
				return checkCredits(w, 100)
			},
		}))
	}, withShop)
}

func TestRefillRetryKeepsSpentCredits(t *testing.T) {
	singletontest.Test(t, func(w *singletontest.World) {
		deliver := sequence.InWorld(w, refillSpec, refill)
		_ = deliver(singletontest.At(tick), func() error { return context.DeadlineExceeded }) // fails after its write
		must(w.T, checkCredits(w, 100))

		spendCredits(w)
		wantOutcome(w.T, w.Deliver(refillSpec, refill, singletontest.At(tick)), singleton.Duplicate)
		must(w.T, checkCredits(w, 7))
	}, withShop)
}

// With ADD, the README's job would promise 100 more credits for every hour.
func TestSequenceRejectsRefillThatAdds(t *testing.T) {
	add := programOf(func(ctx context.Context, run *solotick.Run) error {
		return run.Commit(ctx, types.TransactWriteItem{Update: &types.Update{
			TableName: new("shop"), Key: quotaKey, UpdateExpression: new("ADD credits :n"),
			ExpressionAttributeValues: map[string]types.AttributeValue{":n": &types.AttributeValueMemberN{Value: "100"}},
		}})
	})

	singletontest.Test(t, func(w *singletontest.World) {
		var last sequence.Step
		err := sequence.Run(sequence.Sample{
			Schedule: everyHour,
			Deliver:  sequence.InWorld(w, refillSpec, add),
			Check: func(s sequence.State) error {
				last = s.Step
				hours := 1 + int(s.Completed.Sub(tick).Hours())
				return checkCredits(w, 100*hours)
			},
		})
		if err == nil || last != sequence.MissedTicks {
			w.T.Errorf("got %v, want a failure after %s", err, sequence.MissedTicks)
		}
		must(w.T, checkCredits(w, 200))
	}, withShop)
}
