package observer_test

// This file has the data table of the simulated stack, and handlers that write to it.

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
)

var errDown = simulation.ErrDown

// increment returns a write that adds one to a counter, which reveals a repeated write.
func increment(key string) types.TransactWriteItem {
	return types.TransactWriteItem{Update: &types.Update{
		TableName: new("data"), Key: lockkit.Item{"pk": attribute.String(key)},
		UpdateExpression: new("ADD n :one"), ExpressionAttributeValues: lockkit.Item{":one": attribute.Number(1)},
	}}
}

func (s *stack) counter(key string) int64 {
	n, _ := attribute.Integer(s.DB.Item("data", lockkit.Item{"pk": attribute.String(key)})["n"])
	return n
}

func pageKey(tick time.Duration, partition, page int) string {
	return fmt.Sprint(tick, "/", partition, "/", page)
}

// pageFault runs before a page. If it returns an error, the page fails.
type pageFault func(ctx context.Context, page int) error

// paged returns a handler that writes the given number of pages in each partition.
func paged(pages int, each time.Duration, faults ...pageFault) singleton.Work {
	return func(ctx context.Context, run *singleton.Run) error {
		return singleton.Pages(ctx, run, func(ctx context.Context, page int) ([]types.TransactWriteItem, int, error) {
			for _, fault := range faults {
				if err := fault(ctx, page); err != nil {
					return nil, 0, err
				}
			}
			return []types.TransactWriteItem{increment(pageKey(run.Tick.Sub(night), run.Partition, page))}, (page + 1) % pages, sleep(ctx, each)
		})
	}
}

// wantPages checks how often the handler from paged has written each page of a tick.
func (s *stack) wantPages(tick time.Duration, pages int, want int64) {
	s.Helper()
	for partition := range max(s.deployed().Partitions, 1) {
		for page := range pages {
			if got := s.counter(pageKey(tick, partition, page)); got != want {
				s.Fatalf("tick %s, partition %d: page %d was written %d times, want %d", tick, partition, page, got, want)
			}
		}
	}
}

// outage fails every page between two times.
func outage(from, to time.Duration) pageFault {
	return func(context.Context, int) error {
		if now := elapsed(); from <= now && now < to {
			return errDown
		}
		return nil
	}
}

// endless is a handler whose cursor changes forever.
func endless(each time.Duration) singleton.Work {
	return func(ctx context.Context, run *singleton.Run) error {
		n, _ := strconv.Atoi(run.Cursor)
		return errors.Join(sleep(ctx, each), run.Checkpoint(ctx, strconv.Itoa(n+1)), run.Yield())
	}
}

func sleep(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
