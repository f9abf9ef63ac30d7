package singleton_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/itemloop"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

func TestCodeAfterLoop(t *testing.T) {
	uploads := func(y *story) singleton.Work { return inOrder(y.pages(2, 0), calling(y.upload)) }
	checkpoint := func(ctx context.Context, run *singleton.Run) error { return run.Checkpoint(ctx, "1") }
	// slow returns a handler whose first upload lasts until the run is interrupted.
	slow := func(y *story) singleton.Work {
		return inOrder(y.pages(2, 0), func(ctx context.Context, _ *singleton.Run) error {
			if y.first("slow") {
				<-ctx.Done()
				return ctx.Err()
			}
			y.do("upload")
			return nil
		})
	}
	playStories(t, map[string]loopStory{
		"none": {
			play:     func(y *story) { y.deliver(shortJob, dueOn(2), y.items(0, "a", "b")) },
			outcomes: "completed+committed", effects: "a b", state: "done 2",
		},
		"error keeps the tick unfinished": {
			play:     func(y *story) { y.once(shortJob, dueOn(2), uploads(y)) },
			outcomes: "failed", effects: "p0 p1", state: "done 1, cursor finished",
		},
		"Lambda retries only the upload": {
			play:     func(y *story) { y.deliver(shortJob, dueOn(2), uploads(y)) },
			outcomes: "failed completed+committed", effects: "p0 p1 upload", state: "done 2",
		},
		"observer retries only the upload": {
			play:     func(y *story) { y.deliver(longJob, dueOn(2), inOrder(y.items(0, "a", "b"), calling(y.upload))) },
			outcomes: "failed completed+committed", effects: "a b upload", state: "done 2",
		},
		"next tick finishes the upload first": {
			play:     func(y *story) { y.once(shortJob, dueOn(2), uploads(y)); y.once(shortJob, dueOn(3), uploads(y)) },
			outcomes: "failed completed+committed", effects: "p0 p1 upload p0 p1 upload", state: "done 3",
		},
		"partition": {
			play: func(y *story) {
				spec := splitJob
				spec.Partitions = 1
				y.deliver(spec, dueOn(2), uploads(y))
			},
			outcomes: "continued failed continued completed", effects: "p0 p1 upload", state: "done 2",
		},
		"rerun": {
			play:     func(y *story) { y.deliver(longJob, forcedOn(1, "r1"), uploads(y)) },
			outcomes: "failed completed+committed", effects: "p0 p1 upload", state: "done 1",
		},
		"run without a tick stores no mark": {
			play:     func(y *story) { y.deliver(shortJob, events.Tick{Source: events.KindManual}, uploads(y)) },
			outcomes: "failed completed+committed", effects: "p0 p1 p0 p1 upload", state: "done 1",
		},
		"deadline": {
			play:     func(y *story) { y.deliver(longJob, dueOn(2), slow(y)) },
			outcomes: "continued completed+committed", effects: "p0 p1 upload", state: "done 2",
		},
		"crash": {
			play: func(y *story) {
				time.Sleep(time.Until(january(2)))
				p := y.Process()
				p.Start(shortJob, asProgram(slow(y)), dueOn(2))
				time.Sleep(time.Second)
				p.Kill()
				y.deliver(shortJob, dueOn(2), slow(y))
			},
			outcomes: "completed+committed", effects: "p0 p1 upload", state: "done 2",
		},
		"Commit before the upload": {
			play: func(y *story) {
				y.deliver(shortJob, dueOn(2), inOrder(y.pages(2, 0), commitsNothing, calling(y.upload)))
			},
			outcomes: "completed+committed", effects: "p0 p1", state: "done 2, after commit 2: status 503",
		},
		"ignored Checkpoints keep the mark": {
			play: func(y *story) {
				y.deliver(shortJob, dueOn(2), inOrder(y.pages(3, 0), ignoring(checkpoint), calling(y.upload)))
			},
			outcomes: "failed completed+committed", effects: "p0 p1 p2 upload", state: "done 2",
		},
		"Checkpoint before an inherited mark": {
			play:     func(y *story) { y.deliver(shortJob, dueOn(2), inOrder(ignoring(checkpoint), uploads(y))) },
			outcomes: "failed completed+committed", effects: "p0 p1 upload", state: "done 2",
		},
		"returned Checkpoint error": {
			play:     func(y *story) { y.deliver(shortJob, dueOn(2), inOrder(y.pages(2, 0), checkpoint)) },
			outcomes: "failed", effects: "p0 p1", state: "done 1, cursor finished",
		},
		"failed final handler repeats neither loop nor upload": {
			play: func(y *story) {
				y.deliver(splitJob, dueOn(2), returnsNil)
				y.effects, y.outcomes, y.seen = nil, nil, map[string]bool{}
				y.deliver(splitJob, forcedOn(2, "r1"), inOrder(y.pages(2, 0), calling(func() error { y.do("mail"); return nil })))
			},
			final:    func(y *story) singleton.Work { return calling(y.upload) },
			outcomes: "failed completed", effects: "p0 p1 mail upload", state: "done 2",
		},
	})
}

func TestSecondLoop(t *testing.T) {
	two := func(y *story) singleton.Work { return inOrder(y.items(0, "a"), y.items(0, "b")) }
	playStories(t, map[string]loopStory{
		"fails the run": {
			play:     func(y *story) { y.deliver(shortJob, dueOn(2), two(y)) },
			outcomes: "failed", effects: "a", state: "done 1, cursor refused",
		},
		"fails the run if ignored": {
			play:     func(y *story) { y.deliver(shortJob, dueOn(2), ignoring(two(y))) },
			outcomes: "failed", effects: "a", state: "done 1, cursor refused",
		},
		"prevents a Commit": {
			play:     func(y *story) { y.deliver(shortJob, dueOn(2), inOrder(ignoring(two(y)), ignoring(commitsNothing))) },
			outcomes: "failed", effects: "a", state: "done 1, cursor refused",
		},
		"concurrent": {
			play: func(y *story) {
				y.once(shortJob, dueOn(2), func(ctx context.Context, run *singleton.Run) error {
					var first sync.WaitGroup
					defer first.Wait()
					first.Go(func() { _ = y.items(time.Minute, "a")(ctx, run) })
					time.Sleep(time.Second)
					return ignoring(y.items(0, "b"))(ctx, run)
				})
			},
			outcomes: "failed", effects: "a", state: "done 1, cursor refused",
		},
		"merged loop does not inherit the mark": {
			play: func(y *story) {
				y.once(shortJob, dueOn(2), two(y))
				y.deliver(shortJob, dueOn(2), y.items(0, "a", "b"))
				y.do("clear")
				y.must(y.controls.ClearCursor(y.T.Context(), y.look("job")))
				y.deliver(shortJob, dueOn(2), y.items(0, "a", "b"))
			},
			outcomes: "failed completed+committed", effects: "a clear a b", state: "done 2",
		},
		"operator accepts the first loop": {
			play: func(y *story) {
				y.once(shortJob, dueOn(2), two(y))
				y.must(y.controls.SetCursor(y.T.Context(), y.look("job"), january(2), itemloop.Finished))
				y.deliver(shortJob, dueOn(2), y.items(0, "a"))
			},
			outcomes: "failed completed+committed", effects: "a", state: "done 2",
		},
		"after Commit": {
			play: func(y *story) {
				y.deliver(shortJob, dueOn(2), inOrder(y.items(0, "a"), commitsNothing, ignoring(y.pages(2, 0))))
			},
			outcomes: "completed+committed", effects: "a", state: "done 2, after commit 2: singleton: a run can have only",
		},
		"after a yield": {
			play:     func(y *story) { y.deliver(longJob, dueOn(2), retrying(y.pages(3, yieldingStep))) },
			outcomes: "continued completed+committed", effects: "p0 p1 p2", state: "done 2, swallowed 2: the loop restarted after: a yi",
		},
		"after a yield of the first run": {
			play: func(y *story) {
				y.once(longJob, dueOn(2), retrying(y.pages(3, yieldingStep)))
				y.wantWarning("again after a yield")
			},
			outcomes: "continued", effects: "p0", state: "done 1, cursor 1",
		},
		"after a failed loop": {
			play:     func(y *story) { y.deliver(shortJob, dueOn(2), retrying(y.pages(3, 0, y.failsOnce(1, err503)))) },
			outcomes: "completed+committed", effects: "p0 p0 p1 p2", state: "done 2, swallowed 2: the loop restarted after: stat",
		},
		"after a failed first page": {
			play:     func(y *story) { y.deliver(shortJob, dueOn(2), retrying(y.pages(2, 0, y.failsOnce(0, err503)))) },
			outcomes: "completed+committed", effects: "p0 p1", state: "done 2",
		},
		"after a failed loop, in a run that yields": {
			play: func(y *story) {
				y.deliver(longJob, dueOn(2), retrying(y.pages(3, 25*time.Second, y.failsOnce(2, err503))))
			},
			outcomes: "continued completed+committed", effects: "p0 p1 p0 p1 p2", state: "done 2, swallowed 2: the loop restarted after: stat",
		},
		"after a failed loop, in a run that fails": {
			play: func(y *story) {
				y.deliver(shortJob, dueOn(2), inOrder(retrying(y.pages(2, 0, y.failsOnce(1, err503))), calling(y.upload)))
			},
			outcomes: "failed completed+committed", effects: "p0 p0 p1 upload", state: "done 2, swallowed 2: the loop restarted after: stat",
		},
		"after a rejected last page": {
			play: func(y *story) {
				y.CreateTable("rows", "pk", "")
				y.once(shortJob, dueOn(2), retrying(func(ctx context.Context, run *singleton.Run) error {
					return singleton.Pages(ctx, run, func(_ context.Context, at int) ([]types.TransactWriteItem, int, error) {
						put := &types.Put{TableName: new("rows"), Item: lockkit.Item{"pk": attribute.String(fmt.Sprint(at))}}
						if at == 1 && y.first("last page") {
							put.ConditionExpression = new("attribute_exists(pk)")
						}
						return []types.TransactWriteItem{{Put: put}}, (at + 1) % 2, nil
					})
				}))
			},
			outcomes: "failed", state: "done 1, cursor 1",
		},
	})
}

func TestIgnoredError(t *testing.T) {
	swallows := func(y *story) singleton.Work { return ignoring(y.pages(3, 0, y.failsOnce(1, err503))) }
	playStories(t, map[string]loopStory{
		"fails the run, and keeps the cursor": {
			play:     func(y *story) { y.once(shortJob, dueOn(2), swallows(y)) },
			outcomes: "failed", effects: "p0", state: "done 1, cursor 1",
		},
		"is not reported if the handler returns it": {
			play:     func(y *story) { y.deliver(shortJob, dueOn(2), y.pages(3, 0, y.failsOnce(1, err503))) },
			outcomes: "failed completed+committed", effects: "p0 p1 p2", state: "done 2",
		},
		"of a loop that is still running": {
			play: func(y *story) {
				var loop sync.WaitGroup
				y.once(shortJob, dueOn(2), func(ctx context.Context, run *singleton.Run) error {
					loop.Go(func() { _ = y.items(time.Minute, "a", "b")(ctx, run) })
					time.Sleep(time.Second)
					return nil
				})
				loop.Wait()
				y.once(shortJob, dueOn(2), y.items(0, "a", "b"))
			},
			outcomes: "failed completed+committed", effects: "a a b", state: "done 2, swallowed 2: later code ran despite: the ha",
		},
		"outlives later ticks": {
			play:     func(y *story) { y.deliver(longJob, dueOn(2), swallows(y)); y.deliver(longJob, dueOn(3), returnsNil) },
			outcomes: "failed completed+committed completed", effects: "p0 p1 p2", state: "done 3, swallowed 2: later code ran despite: status",
		},
		"expires": {
			play:     func(y *story) { y.deliver(shortJob, dueOn(2), swallows(y)); y.deliver(shortJob, dueOn(10), returnsNil) },
			outcomes: "failed completed+committed completed", effects: "p0 p1 p2", state: "done 10",
		},
		"rerun removes it": {
			play: func(y *story) {
				y.deliver(shortJob, dueOn(2), swallows(y))
				y.deliver(shortJob, forcedOn(2, "r1"), swallows(y))
			},
			outcomes: "failed completed+committed", effects: "p0 p1 p2 p0 p1 p2", state: "done 2",
		},
		"Commit ends the loop on purpose": {
			play:     func(y *story) { y.deliver(shortJob, dueOn(2), inOrder(swallows(y), commitsNothing)) },
			outcomes: "completed+committed", effects: "p0", state: "done 2",
		},
		"recovered panic": {
			play: func(y *story) {
				y.deliver(shortJob, dueOn(2), func(ctx context.Context, run *singleton.Run) error {
					defer func() { _ = recover() }()
					return y.pages(2, 0, func(int) error { panic("bug") })(ctx, run)
				})
			},
			outcomes: "failed", state: "done 1",
		},
		"partition": {
			play: func(y *story) {
				y.deliver(splitJob, dueOn(2), func(ctx context.Context, run *singleton.Run) error {
					return errors.Join(run.Commit(ctx), map[int]error{1: err503}[run.Partition])
				})
			},
			outcomes: "continued completed", state: "done 2, after commit 2: partition 1: status 503",
		},
		"before a failed final handler": {
			play: func(y *story) {
				y.deliver(shortJob, dueOn(2), returnsNil)
				y.deliver(splitJob, forcedOn(2, "r1"), inOrder(commitsNothing, calling(func() error { return errors.New("no mail") })))
			},
			final:    func(y *story) singleton.Work { return calling(y.upload) },
			outcomes: "completed failed completed", effects: "upload", state: "done 2, after commit 2: no mail",
		},
		"failed release keeps the warning": {
			play: func(y *story) {
				var repair func()
				y.once(shortJob, dueOn(2), inOrder(retrying(y.pages(2, 0, y.failsOnce(1, err503))), calling(func() error {
					repair = y.DB.Inject(dynamotest.Fault{Operation: "UpdateItem", Kind: dynamotest.FaultFailBefore, Count: -1})
					return nil
				})))
				repair()
				y.wantWarning("status 503; the handler succeeded, but the release got no response")
			},
			outcomes: "completed", effects: "p0 p0 p1", state: "done 1, cursor finished",
		},
		"before a handover": {
			play: func(y *story) {
				y.once(shortJob, dueOn(2), y.pages(3, yieldingStep))
				y.deliver(shortJob, dueOn(3), swallows(y))
			},
			outcomes: "out_of_time failed completed+committed", effects: "p0 p1 p2 p0 p1 p2", state: "done 3, swallowed 2: later code ran despite: status",
		},
	})
}

// The mark takes the place of the last page's Commit.
func TestLoopSendsNoMoreRequestsThanCheckpointsAndCommit(t *testing.T) {
	checkpoint := func(ctx context.Context, run *singleton.Run) error { return run.Checkpoint(ctx, "1") }
	for _, spec := range []job.Spec{shortJob, longJob, splitJob} {
		count := func(work singleton.Work) int {
			got := singletontest.Run(t, spec, asProgram(work), dueOn(2))
			if got.Result.Outcome != singleton.Completed {
				t.Fatal(got)
			}
			return len(got.World.Requests())
		}
		y := &story{}
		want := count(inOrder(checkpoint, commitsNothing))
		if pages, items := count(y.pages(2, 0)), count(y.items(0)); pages > want || items > want {
			t.Errorf("%+v: Pages sends %d requests and Items %d, want at most %d", spec, pages, items, want)
		}
	}
}

func TestFinishedLoopStoresItsMark(t *testing.T) {
	y := &story{}
	got := singletontest.Run(t, shortJob, asProgram(inOrder(y.pages(1, 0), calling(func() error { return err503 }))), dueOn(2))
	cursor, _ := got.World.Lock("job")[lockitem.AttrCursor].(*types.AttributeValueMemberM)
	if cursor == nil {
		t.Fatal("no cursor")
	}
	text, _ := attribute.Text(cursor.Value["data"])
	if tick, _ := attribute.Integer(cursor.Value["tick"]); text != "solotick: loop finished; do not clear" || tick != january(2).UnixMilli() {
		t.Errorf("cursor %q of tick %d", text, tick)
	}
}

// A crash can make a guard skip a finished loop. The tick must then have its last step or a gap.
func TestGuardAndLastStepSurviveCrashes(t *testing.T) {
	slow.SkipIfShort(t)
	row := func(key any) lockkit.Item { return lockkit.Item{"pk": attribute.String(fmt.Sprint(key))} }
	for _, guard := range []bool{false, true} {
		singletontest.CrashEverywhere(t, shortJob, func(p *singletontest.Process) singleton.Work {
			return func(ctx context.Context, run *singleton.Run) error {
				if guard && p.World().DB.Item("rows", row(1)) != nil {
					return nil
				}
				if err := singleton.Pages(ctx, run, func(_ context.Context, at int) ([]types.TransactWriteItem, int, error) {
					return []types.TransactWriteItem{{Put: &types.Put{TableName: new("rows"), Item: row(at)}}}, (at + 1) % 2, nil
				}); err != nil {
					return err
				}
				return run.Write(ctx, types.TransactWriteItem{Put: &types.Put{TableName: new("rows"), Item: row("summary")}})
			}
		}, func(w *singletontest.World) error {
			if reported := guard && w.Lock("job")["undone"] != nil; w.DB.Item("rows", row("summary")) == nil && !reported {
				return errors.New("the summary is missing")
			}
			return nil
		}, singletontest.Setup(func(w *singletontest.World) { w.CreateTable("rows", "pk", "") }))
	}
}
