package samples

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// These tests check what docs/long-jobs.md says about failed runs.

func TestUnfinishedTickMergesUnlessItHasProgress(t *testing.T) {
	for name, tc := range map[string]struct {
		checkpoint bool
		partitions int
		want       []time.Time
	}{
		"no checkpoint": {want: []time.Time{everyHour(1)}},
		"checkpoint":    {checkpoint: true, want: []time.Time{tick, everyHour(1)}},
		"partitions":    {partitions: 2, want: []time.Time{tick, everyHour(1)}},
	} {
		t.Run(name, func(t *testing.T) {
			spec := unbounded
			spec.Partitions = tc.partitions
			fail := func(ctx context.Context, run *solotick.Run) (err error) {
				if tc.checkpoint {
					err = run.Checkpoint(ctx, "page 2")
				}
				return errors.Join(err, errors.New("unavailable"))
			}
			var got []time.Time
			record := func(_ context.Context, run *solotick.Run) error {
				if run.Partition == 0 {
					got = append(got, run.Tick)
				}
				return nil
			}

			singletontest.Test(t, func(w *singletontest.World) {
				w.Deliver(spec, programOf(fail), singletontest.At(tick))
				w.Finish(spec, programOf(record), singletontest.At(everyHour(1)))
			})
			if !slices.EqualFunc(got, tc.want, time.Time.Equal) {
				t.Errorf("ran the ticks %v, want %v", got, tc.want)
			}
		})
	}
}

// The page creates a missing quota, but another client creates it between the page's read and its write.
func TestPageRecoversFromFailedConditionByReadingAgain(t *testing.T) {
	singletontest.Test(t, func(w *singletontest.World) {
		page := func(context.Context, string) ([]types.TransactWriteItem, string, error) {
			if w.DB.Item("shop", quotaKey) != nil {
				return nil, "", nil
			}
			spendCredits(w)
			put := &types.Put{TableName: new("shop"), Item: quotaKey, ConditionExpression: new("attribute_not_exists(pk)")}
			return []types.TransactWriteItem{{Put: put}}, "", nil
		}
		handler := func(ctx context.Context, run *solotick.Run) error { return solotick.Pages(ctx, run, page) }

		runs := w.Finish(unbounded, programOf(handler), singletontest.At(tick))
		wantOutcome(w.T, runs[0], singleton.Failed)
		wantOutcome(w.T, runs[len(runs)-1], singleton.Completed)
		must(w.T, checkCredits(w, 7))
	}, withShop)
}
