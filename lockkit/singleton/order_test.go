package singleton_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/internal/plan"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// inOrder runs the job with the Wait policy and WithTickOrder. The tick argument is in seconds
// after the first tick.
func (w *world) inOrder(p *process, tick int, work singleton.Work) (singleton.Result, error) {
	waits := spec
	waits.Policy = job.Wait
	return w.invoke(p, waits, w.scheduled(time.Duration(tick)*time.Second), work, singleton.WithTickOrder())
}

// Ticks arrive during a long run and while its backlog drains. Some are delivered twice. With an
// odd seed, one in ten responses is lost.
func TestTickOrderRunsEveryTickOnce(t *testing.T) {
	slow.SkipIfShort(t)
	for seed := range uint64(20) {
		inWorld(t, func(w *world) {
			random := rand.New(rand.NewPCG(seed, 0))
			losses := rand.New(rand.NewPCG(seed, 1))
			w.db.Inject(dynamotest.Fault{Kind: dynamotest.FaultDropAnswer, Count: -1, Match: func(dynamotest.FaultRequest) bool {
				return seed%2 == 1 && losses.IntN(10) == 0
			}})
			ran := make(chan int, 20)
			var runs sync.WaitGroup
			for tick := range 8 {
				takes := time.Duration(random.IntN(5000)) * time.Millisecond
				if tick == 0 {
					takes = 45 * time.Second
				}
				for range 1 + random.IntN(2) {
					p := w.process("")
					runs.Go(func() {
						if _, err := w.inOrder(p, tick, func(ctx context.Context, run *singleton.Run) error { ran <- tick; return sleepsFor(takes)(ctx, run) }); err != nil {
							t.Errorf("seed %d: %v", seed, err)
						}
					})
				}
				time.Sleep(time.Duration(1+random.IntN(20_000)) * time.Millisecond)
			}
			runs.Wait()
			close(ran)
			var order []int
			for tick := range ran {
				order = append(order, tick)
			}
			if fmt.Sprint(order) != "[0 1 2 3 4 5 6 7]" {
				t.Errorf("seed %d: ran %v", seed, order)
			}
		})
	}
}

func TestTickOrderSurvivesDeadHolderAndWaiter(t *testing.T) {
	inWorld(t, func(w *world) {
		w.crash("holder", spec, w.scheduled(0))
		dead := w.process("waiter")
		var runs sync.WaitGroup
		defer runs.Wait()
		runs.Go(func() { _, _ = w.inOrder(dead, 1, mustNotRun(t)) })
		time.Sleep(time.Second)
		dead.kill()
		time.Sleep(time.Minute)
		res, err := w.inOrder(w.process("a"), 2, sleepsFor(0))
		w.want(res, err, singleton.Completed)

		w.db.ResetRequests()
		res, err = w.inOrder(w.process("a"), 3, sleepsFor(0))
		w.want(res, err, singleton.Completed)
		w.requests("WW")
	})
}

func TestTickOrderWaitsOnlyForValidEntries(t *testing.T) {
	inWorld(t, func(w *world) {
		list := func(entries ...types.AttributeValue) types.AttributeValue {
			return &types.AttributeValueMemberL{Value: entries}
		}
		older := func(waits time.Duration) types.AttributeValue {
			return &types.AttributeValueMemberM{Value: lockkit.Item{"tick": n(w.due.UnixMilli()), "until": n(time.Now().Add(waits).UnixMilli())}}
		}
		for _, c := range []struct {
			waiting types.AttributeValue
			want    singleton.Outcome
		}{
			{s("text"), singleton.Completed},
			{list(n(1), older(-time.Second), older(time.Hour)), singleton.Completed},
			{list(older(10 * time.Minute)), singleton.Skipped},
		} {
			w.put(lockkit.Item{"_type": s("LOCK"), "fence": n(7), "tick": nil, "waiting": c.waiting})
			res, err := w.inOrder(w.process("a"), 1, sleepsFor(0))
			w.want(res, err, c.want)
		}
	})
}

// beforeUpdate calls a function before each UpdateItem request.
type beforeUpdate struct {
	*process
	hook func()
}

func (c beforeUpdate) UpdateItem(ctx context.Context, in *dynamodb.UpdateItemInput, o ...func(*dynamodb.Options)) (*dynamodb.UpdateItemOutput, error) {
	c.hook()
	return c.process.UpdateItem(ctx, in, o...)
}

func TestTickOrderNoticesWaiterThatJoinsDuringAcquire(t *testing.T) {
	inWorld(t, func(w *world) {
		_, _ = w.inOrder(w.process("a"), 0, sleepsFor(0))
		until, list := time.Now().Add(time.Minute), &types.AttributeValueMemberL{}
		join := func(tick time.Duration) {
			list.Value = append(list.Value, plan.Waiter{Tick: w.due.Add(tick).UnixMilli(), Until: until.UnixMilli()}.Value())
			w.put(lockkit.Item{lockitem.AttrWaiting: list})
		}
		join(3 * time.Second)
		updates, p := 0, w.process("b")
		p.locks, _ = lockkit.New(beforeUpdate{p, func() {
			if updates++; updates == 2 { // the first write has returned the list
				join(time.Second)
			}
		}}, table)
		res, err := w.inOrder(p, 2, sleepsFor(0))
		if w.want(res, err, singleton.Completed); time.Now().Before(until) {
			t.Error("the run overtook an older tick")
		}
	})
}
