package playground

import (
	"cmp"
	"context"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/dev/endpoint"
	"github.com/solotick/solotick/internal/dev/playground/board"
)

// awaitView waits until the board satisfies a condition.
func awaitView(ctx context.Context, t *testing.T, p *Playground, holds func(board.View) bool) board.View {
	t.Helper()
	for {
		view := p.Board.Since(0)
		if holds(view) {
			return view
		}
		if err := p.Board.Wait(ctx, view.Revision); err != nil {
			t.Fatalf("%v: %+v\n%+v", err, view.Jobs, view.Lines)
		}
	}
}

// holdWrite delays the next write to a job's table.
func holdWrite(t *testing.T, p *Playground) *endpoint.Hold {
	t.Helper()
	write := p.Endpoint.Hold(func(c endpoint.Call) bool { return len(c.Writes) > 0 && c.Caller != endpoint.Runner })
	t.Cleanup(write.Release)
	return write
}

// runToFirstWrite delivers a tick, and returns its run once the history has its start. Its first write stays in
// flight until the process exits.
func runToFirstWrite(ctx context.Context, t *testing.T, p *Playground, job string) board.Run {
	t.Helper()
	write := holdWrite(t, p)
	if _, err := p.Deliver(job, time.Now(), 1); err != nil {
		t.Fatal(err)
	}
	if !occursWithin(ctx, write.Arrived, time.Minute) {
		t.Fatal("the run sent no write")
	}

	publishes := cmp.Or(p.job(job).Env["SOLOTICK_EVENT_BUS"], bus) == bus
	run := awaitView(ctx, t, p, func(v board.View) bool { return len(v.Runs) > 0 && (v.Counts.Events > 0 || !publishes) }).Runs[0]
	p.held.add(fault{run.Environment, frozen}, write)
	return run
}

func kill(ctx context.Context, t *testing.T, p *Playground, run board.Run) {
	t.Helper()
	if err := p.Lambda.Kill(run.Environment); err != nil {
		t.Fatal(err)
	}
	if _, err := p.Board.Await(ctx, func(r board.Run) bool { return r.ID == run.ID && r.Ended != 0 }); err != nil {
		t.Fatal(err)
	}
}

// removeRunRecord leaves the job's lock as a handler does that has acquired it with package lockkit.
func removeRunRecord(ctx context.Context, t *testing.T, p *Playground) {
	t.Helper()
	key, err := p.lockTable.Key(spec.Name)
	if err != nil {
		t.Fatal(err)
	}

	_, err = p.lockTable.Client().UpdateItem(ctx, &dynamodb.UpdateItemInput{
		TableName: new(p.lockTable.Table()), Key: key,
		UpdateExpression: new("REMOVE #run"), ExpressionAttributeNames: map[string]string{"#run": lockitem.AttrRun},
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestRestartKeepsCrash(t *testing.T) {
	for name, test := range map[string]struct {
		killed, plainLock bool
		bus, health, tick string
	}{
		"killed":                      {true, false, bus, "failing", "died"},
		"killed without a run record": {true, true, bus, "healthy", "died"}, // only the history has the crash
		"killed without an event":     {true, false, "another", "failing", "died"},
		"interrupted by the shutdown": {false, false, bus, "healthy", board.Interrupted},
	} {
		t.Run(name, func(t *testing.T) {
			o := stockOptions(t)
			o.State = t.TempDir()
			o.Functions[0].Env["SOLOTICK_EVENT_BUS"] = test.bus
			first, ctx, err := Open(t.Context(), o)
			if err != nil {
				t.Fatal(err)
			}
			closeFirst := sync.OnceValue(func() error { return first.Close(context.Background()) })
			defer closeFirst()

			run := runToFirstWrite(ctx, t, first, spec.Name)
			if err := first.Lambda.Freeze(run.Environment); err != nil { // the shutdown releases the delayed write
				t.Fatal(err)
			}
			if test.killed {
				kill(ctx, t, first, run)
			}
			if test.plainLock {
				removeRunRecord(ctx, t, first)
			}
			if err := closeFirst(); err != nil {
				t.Fatal(err)
			}

			second, ctx := mustOpen(t, o)
			second.showLock(ctx, spec.Name)
			j := second.Board.Since(0).Jobs[0]
			if j.Health.Text != test.health {
				t.Errorf("health = %+v, want %s", j.Health, test.health)
			}
			if j.Holder != nil {
				t.Errorf("the lock is still held by %+v", j.Holder)
			}
			if len(j.Ticks) != 1 || j.Ticks[0].Time != run.Tick || j.Ticks[0].Badge.Text != test.tick {
				t.Errorf("ticks = %+v, want one tick with the label %s", j.Ticks, test.tick)
			}
		})
	}
}

func TestRestartDuringTakeoverKeepsCrash(t *testing.T) {
	o := withShortLease(stockOptions(t))
	o.State = t.TempDir()
	o.RetryDelays = []time.Duration{time.Hour}
	first, ctx, err := Open(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	closeFirst := sync.OnceValue(func() error { return first.Close(context.Background()) })
	defer closeFirst()

	crashed := runToFirstWrite(ctx, t, first, spec.Name)
	kill(ctx, t, first, crashed)
	write := first.Endpoint.Hold(func(c endpoint.Call) bool {
		return len(c.Writes) > 0 && c.Caller != crashed.Caller && c.Caller != endpoint.Runner
	})
	defer write.Release()
	if err := first.Lambda.SkipRetryDelay(crashed.Request); err != nil {
		t.Fatal(err)
	}
	if !occursWithin(ctx, write.Arrived, time.Minute) {
		t.Fatal("the retry sent no write")
	}

	retry := awaitView(ctx, t, first, func(v board.View) bool { return len(v.Runs) == 2 }).Runs[1]
	if err := first.freezeWith(retry.Environment, write, true); err != nil {
		t.Fatal(err)
	}
	if err := closeFirst(); err != nil {
		t.Fatal(err)
	}

	second, ctx := mustOpen(t, o)
	second.showLock(ctx, spec.Name)
	if h := second.Board.Since(0).Jobs[0].Health; h.Text != "failing" {
		t.Errorf("health = %+v, want failing", h)
	}
}
