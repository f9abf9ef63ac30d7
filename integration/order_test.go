//go:build integration

package integration

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// Waiting ticks are ordered with DynamoDB list expressions, which no other lock request uses. This
// test checks those expressions against the emulator.
func TestWaitingTicksRunOldestFirst(t *testing.T) {
	t.Parallel()
	url := endpoint(t)
	table, client := newTable(t, url), plainClient(url, nil)
	spec := job.Spec{Name: "ordered", Lease: 3 * time.Second, Policy: job.Wait}
	locks := newLocks(t, client, table)
	held, _, _ := acquire(t, locks, spec.Name, spec.Lease)
	key, err := locks.Key(spec.Name)
	if err != nil {
		t.Fatal(err)
	}
	var runs sync.WaitGroup
	defer runs.Wait()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()

	first := time.Now().Add(-time.Minute)
	ran := make(chan int, 3)
	for i := range cap(ran) {
		process := newLocks(t, client, table)
		tick := singletontest.At(first.Add(time.Duration(i) * time.Second))
		runs.Go(func() {
			record := func(context.Context, *singleton.Run) error { ran <- i; return nil }
			if _, err := singleton.Do(ctx, process, spec, tick, record, singleton.WithTickOrder()); err != nil {
				t.Error(err)
			}
		})
	}
	for waiting := 0; waiting < cap(ran); time.Sleep(20 * time.Millisecond) {
		out, err := client.GetItem(ctx, &dynamodb.GetItemInput{TableName: &table, Key: key})
		if err != nil {
			t.Fatalf("%d of %d ticks are waiting: %v", waiting, cap(ran), err)
		}
		if list, ok := out.Item[lockitem.AttrWaiting].(*types.AttributeValueMemberL); ok {
			waiting = len(list.Value)
		}
	}
	release(t, held)
	runs.Wait()
	close(ran)

	var got []int
	for i := range ran {
		got = append(got, i)
	}
	if want := []int{0, 1, 2}; !slices.Equal(got, want) {
		t.Errorf("got ticks %v, want %v", got, want)
	}
}
