package singleton_test

import (
	"cmp"
	"context"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/itemloop"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
)

// restarts returns a handler whose retry repeats the first of two pages.
func (y *story) restarts() singleton.Work {
	return retrying(y.pages(2, 0, y.failsOnce(1, err503)))
}

// failsAfterCommit is a handler whose last step does not run.
func failsAfterCommit(ctx context.Context, run *singleton.Run) error {
	return cmp.Or(run.Commit(ctx), err503)
}

func byPartition(handlers ...singleton.Work) singleton.Work {
	return func(ctx context.Context, run *singleton.Run) error { return handlers[run.Partition](ctx, run) }
}

func TestRestartDoesNotHideErrorAfterCommit(t *testing.T) {
	playStories(t, map[string]loopStory{
		"of a later partition": {
			play:     func(y *story) { y.deliver(splitJob, dueOn(2), byPartition(y.restarts(), failsAfterCommit)) },
			outcomes: "continued completed", effects: "p0 p0 p1", state: "done 2, after commit 2: partition 1: status 503",
		},
		"of an earlier partition": {
			play:     func(y *story) { y.deliver(splitJob, dueOn(2), byPartition(failsAfterCommit, y.restarts())) },
			outcomes: "continued completed", effects: "p0 p0 p1", state: "done 2, after commit 2: partition 0: status 503",
		},
		"of a partition, if a later run restarts the final loop": {
			final:    func(y *story) singleton.Work { return inOrder(calling(y.upload), y.restarts()) },
			play:     func(y *story) { y.deliver(splitJob, dueOn(2), failsAfterCommit) },
			outcomes: "continued failed completed+committed", effects: "upload p0 p0 p1", state: "done 2, after commit 2: partition 0: status 503",
		},
		"in a rerun of only the final handler": {
			final: func(y *story) singleton.Work {
				return func(ctx context.Context, run *singleton.Run) error {
					if y.first("final") {
						return y.pages(2, yieldingStep)(ctx, run)
					}
					if y.first("early return") {
						return nil
					}
					return retrying(y.pages(3, 0, y.failsOnce(2, err503)))(ctx, run)
				}
			},
			play: func(y *story) {
				y.deliver(splitJob, dueOn(2), failsAfterCommit)
				y.deliver(splitJob, forcedOn(2, "r1"), failsAfterCommit)
			},
			outcomes: "continued completed+gap completed+committed", effects: "p0 p1 p1 p2", state: "done 2, after commit 2: partition 0: status 503",
		},
	})
}

// Only the restart pages, so it must not be hidden.
func TestRestartOutranksResumedLoop(t *testing.T) {
	swallows := func(y *story) singleton.Work {
		return ignoring(y.pages(1, 0, func(int) error {
			if y.first("swallowed") {
				return err503
			}
			return nil
		}))
	}

	playStories(t, map[string]loopStory{
		"of an earlier run": {
			play:     func(y *story) { y.once(shortJob, dueOn(2), swallows(y)); y.once(shortJob, dueOn(2), y.restarts()) },
			outcomes: "failed completed+committed", effects: "p0 p0 p1", state: "done 2, swallowed 2: the loop restarted after: stat",
		},
		"of a later run": {
			play: func(y *story) {
				y.once(shortJob, dueOn(2), ignoring(retrying(y.pages(3, 0, func(page int) error { return map[int]error{1: err503}[page] }))))
				y.once(shortJob, dueOn(2), swallows(y))
				y.once(shortJob, dueOn(2), y.pages(2, 0))
			},
			outcomes: "failed completed+committed", effects: "p0 p0 p0 p1", state: "done 2, swallowed 2: the loop restarted after: stat",
		},
	})
}

func TestRetryAfterYield(t *testing.T) {
	const notice = "done 2, swallowed 2: the loop restarted after: a yi"
	yields := func(y *story) singleton.Work { return y.pages(3, yieldingStep) }

	playStories(t, map[string]loopStory{
		"is reported in a partition": {
			play: func(y *story) {
				y.deliver(splitJob, dueOn(2), byPartition(returnsNil, retrying(yields(y))))
				if i := y.look("job").Ignored; i == nil || i.Kind() != itemloop.RestartedAfterYield {
					y.T.Errorf("got the record %+v, want a retry after a yield", i)
				}
			},
			outcomes: "continued completed", effects: "p0 p1 p2", state: "done 2, swallowed 2: partition 1: the loop restarte",
		},
		"is reported in a final handler": {
			final:    func(y *story) singleton.Work { return retrying(yields(y)) },
			play:     func(y *story) { y.deliver(splitJob, dueOn(2), returnsNil) },
			outcomes: "continued completed+committed", effects: "p0 p1 p2", state: notice,
		},
		"is reported if the retry's context is canceled": {
			play: func(y *story) {
				y.deliver(longJob, dueOn(2), func(ctx context.Context, run *singleton.Run) error {
					attempt, cancel := context.WithCancel(ctx)
					defer cancel()
					return retrying(func(_ context.Context, run *singleton.Run) error {
						defer cancel()
						return yields(y)(attempt, run)
					})(ctx, run)
				})
			},
			outcomes: "continued completed+committed", effects: "p0 p1 p2", state: notice,
		},
		"is not reported in a resumed run": {
			play:     func(y *story) { y.deliver(longJob, dueOn(2), unlessResumed(yields(y), retrying(yields(y)))) },
			outcomes: "continued completed+committed", effects: "p0 p1 p2", state: "done 2",
		},
		"loses its notice in a rerun, as the manual warns": {
			play: func(y *story) {
				y.deliver(longJob, dueOn(2), retrying(yields(y)))
				y.deliver(longJob, forcedOn(2, "r1"), retrying(yields(y)))
			},
			outcomes: "continued completed+committed continued completed+committed", effects: "p0 p1 p2 p0 p1 p2", state: "done 2",
		},
	})
}

func TestRestartAfterRejectedFirstPageIsNotReported(t *testing.T) {
	rejected := func(ctx context.Context, run *singleton.Run) error {
		put := &types.Put{TableName: new("rows"), Item: lockkit.Item{"pk": attribute.String("a")}, ConditionExpression: new("attribute_exists(pk)")}
		return singleton.Pages(ctx, run, func(context.Context, int) ([]types.TransactWriteItem, int, error) {
			return []types.TransactWriteItem{{Put: put}}, 1, nil
		})
	}

	playStories(t, map[string]loopStory{
		"every attempt fails": {
			play: func(y *story) {
				y.CreateTable("rows", "pk", "")
				y.once(shortJob, dueOn(2), retrying(rejected))
				y.once(shortJob, dueOn(2), y.pages(2, 0))
			},
			outcomes: "failed completed+committed", effects: "p0 p1", state: "done 2",
		},
	})
}
