package singletontest_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/repo/runtest"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

func TestBetweenTicksAddsRowsForTheNextTick(t *testing.T) {
	ids := []string{"a", "b", "c"}
	setup := singletontest.Setup(func(w *singletontest.World) {
		billsTable(w)
		for _, id := range ids[1:] {
			w.Put(bills, lockkit.Item{"id": text(id), "due": text(time.Now().UTC().Format(time.RFC3339))})
		}
	})
	between := singletontest.BetweenTicks(func(w *singletontest.World, due time.Time) {
		w.Put(bills, lockkit.Item{"id": text("a"), "due": text(due.Format(time.RFC3339))}) // sorts before every cursor
	})
	scan := func(useSince bool) singletontest.Program {
		return func(p *singletontest.Process) singleton.Work {
			return func(ctx context.Context, run *singleton.Run) error {
				for _, id := range ids[slices.Index(ids, run.Cursor)+1:] {
					key := lockkit.Item{"id": text(id)}
					due, ok := p.World().DB.Item(bills, key)["due"].(*types.AttributeValueMemberS)
					if !ok || due.Value > run.Tick.Format(time.RFC3339) || useSince && due.Value <= runtest.Since(run).Format(time.RFC3339) {
						continue
					}
					update := sendUpdate(run)
					update.Key = key
					if err := run.Checkpoint(ctx, id, types.TransactWriteItem{Update: update}); err != nil {
						return err
					}
				}
				return nil
			}
		}
	}
	check := func(w *singletontest.World) (err error) {
		for _, id := range ids {
			if sent, ok := w.DB.Item(bills, lockkit.Item{"id": text(id)})["sent"].(*types.AttributeValueMemberN); !ok || sent.Value != "1" {
				err = errors.Join(err, fmt.Errorf("bill %s was sent %v times", id, sent))
			}
		}
		return err
	}
	singletontest.CrashEverywhere(t, spec, scan(true), check, setup, between)
	if _, err := singletontest.Enumerate(t, spec, scan(false), check, setup, between); err == nil {
		t.Error("a job that ignores Since passed")
	}
}
