//go:build bench

package bench

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/contract/describe"
	"github.com/solotick/solotick/internal/dev/endpoint"
	"github.com/solotick/solotick/internal/dev/playground"
	"github.com/solotick/solotick/internal/dev/playground/board"
	"github.com/solotick/solotick/internal/dev/project"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

const (
	pageLatency = 50 * time.Millisecond
	pageItems   = 10
	sweepLease  = 3 * time.Second
	sweepPeriod = 2 * time.Second
)

// TestPartitions measures one tick from delivery to completion. The time includes cold starts,
// the observer, and the opening and closing runs.
func TestPartitions(t *testing.T) {
	bootstrap, pages := build(t, "internal/repo/bench/testdata/sweep"), scaled(960, 32)
	took := map[int]time.Duration{}
	for _, n := range []int{1, 16} {
		took[n], _ = sweep(t, bootstrap, n, pages)
		what := fmt.Sprintf("Partitions: %d, %d pages of %d items", n, pages, pageItems)
		report(t, row{goalPartitions, what, "", fmt.Sprintf("%.2f s, %.0f fenced items/s", took[n].Seconds(), float64(pages*pageItems)/took[n].Seconds()), control})
	}
	speedup := ratio(took[1], took[16])
	report(t, row{goalPartitions, "speedup with 16 partitions", "at least 12", fmt.Sprintf("%.1f", speedup), check(speedup >= 12)})

	kills := []string{"3-0", "11-0"} // the first items of two partitions
	_, runs := sweep(t, bootstrap, 16, scaled(160, 32), kills...)
	var invoked, acquired []time.Duration
	for _, victim := range runs {
		for _, r := range runs {
			if victim.Outcome == board.Killed && r.TookOver == victim.Token && r.Partition != nil && *r.Partition == *victim.Partition {
				invoked = append(invoked, time.Duration(r.Began-victim.Ended)*time.Millisecond)
				acquired = append(acquired, time.Duration(r.Acquired-victim.Ended)*time.Millisecond)
			}
		}
	}
	if len(invoked) != len(kills) {
		t.Fatalf("%d takeovers, want %d", len(invoked), len(kills))
	}
	const bound = sweepPeriod + sweepLease
	report(t, row{goalPartitions, "kill -9 of two: until invoked again", fmt.Sprint("period + lease = ", bound), slices.Max(invoked).String(), check(slices.Max(invoked) <= bound)})
	report(t, row{goalPartitions, "kill -9 of two: until taken over", "", slices.Max(acquired).String(), control})
}

// sweep runs one tick of the sweep job on new tables and checks the resulting data. For each item
// ID in kills, it kills the process that writes that item.
func sweep(t *testing.T, bootstrap string, partitions, pages int, kills ...string) (time.Duration, []board.Run) {
	t.Helper()
	spec := job.Spec{Name: "sweep", Lease: sweepLease, Timeout: 5 * time.Minute, FinishWithin: time.Hour, Partitions: partitions}.WithDefaults()
	o := playground.Options{Listen: "127.0.0.1:0", ObserverPeriod: sweepPeriod}
	o.Functions = []project.Function{{Spec: spec, Bootstrap: bootstrap, Env: map[string]string{
		describe.Spec: describe.WriteSpec(spec), "SWEEP": fmt.Sprintf("%d %d %d", pages, pageItems, pageLatency),
	}}}
	o.Tables = []dynamodb.CreateTableInput{{
		TableName: aws.String("items"), BillingMode: types.BillingModePayPerRequest,
		AttributeDefinitions: []types.AttributeDefinition{{AttributeName: aws.String("id"), AttributeType: types.ScalarAttributeTypeS}},
		KeySchema:            []types.KeySchemaElement{{AttributeName: aws.String("id"), KeyType: types.KeyTypeHash}},
	}}
	var opened atomic.Pointer[playground.Playground]
	o.OnRequest = func(c endpoint.Call) {
		if p := opened.Load(); len(c.Writes) > 0 && c.ErrorCode == "" && slices.Contains(kills, c.Writes[0].Key) {
			if err := p.Lambda.Kill(p.Sender(c)); err != nil {
				t.Error(err)
			}
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), spec.Timeout)
	defer cancel()
	p, ctx, err := playground.Open(ctx, o)
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := p.Close(t.Context()); err != nil {
			t.Error(err)
		}
	}()
	opened.Store(p)
	p.StartObserver()
	began := time.Now()
	if _, err := p.Deliver(spec.Name, began.Truncate(time.Minute), 1); err != nil {
		t.Fatal(err)
	}
	if _, err := p.Board.Await(ctx, board.Run.Done); err != nil {
		t.Fatal(err)
	}
	took := time.Since(began)
	wantWrittenOnce(t, p.Client, pages*pageItems)
	return took, p.Board.Since(0).Runs
}

func wantWrittenOnce(t *testing.T, client *dynamodb.Client, want int) {
	t.Helper()
	got := 0
	for pages := dynamodb.NewScanPaginator(client, &dynamodb.ScanInput{TableName: aws.String("items")}); pages.HasMorePages(); {
		page, err := pages.NextPage(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for _, item := range page.Items {
			if got++; item["n"].(*types.AttributeValueMemberN).Value != "1" {
				t.Fatalf("item %v was written %v times", item["id"], item["n"])
			}
		}
	}
	if got != want {
		t.Fatalf("%d items, want %d", got, want)
	}
}
