package singleton_test

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/itemloop"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// A resumeCase is a scenario for a daily job that has completed January 1. The result of play must print as want.
type resumeCase struct {
	play  func(y *story) any
	final func(y *story) singleton.Work
	want  string
}

func playCases(t *testing.T, cases map[string]resumeCase) {
	t.Helper()
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			y := &story{seen: map[string]bool{}}
			var opts []singletontest.Option
			if c.final != nil {
				opts = append(opts, singletontest.Final(asProgram(func(ctx context.Context, run *singleton.Run) error {
					if run.Tick.Equal(january(1)) {
						return nil
					}
					return c.final(y)(ctx, run)
				})))
			}
			singletontest.Test(t, func(w *singletontest.World) {
				y.World = w
				y.controls = control.New(w.Process().Locks())
				w.Deliver(shortJob, asProgram(returnsNil), dueOn(1))
				if got := fmt.Sprint(c.play(y)); got != c.want {
					w.T.Errorf("\n got %s\nwant %s\nlast error: %s", got, c.want, y.last.Error)
				}
			}, opts...)
		})
	}
}

func numberedUsers(n int) (keys []string) {
	for i := range n {
		keys = append(keys, fmt.Sprintf("u%02d", i))
	}
	return keys
}

func overKeys(keys []string, handle func(run *singleton.Run, key, idempotencyKey string) error) singleton.Work {
	return func(ctx context.Context, run *singleton.Run) error {
		return singleton.Items(ctx, run, singleton.Loop[string]{
			List: func(_ context.Context, after string) ([]string, bool, error) {
				return slices.DeleteFunc(slices.Clone(keys), func(k string) bool { return k <= after }), false, nil
			},
			Key:    func(k string) string { return k },
			Handle: func(_ context.Context, k, idempotencyKey string) error { return handle(run, k, idempotencyKey) },
			Shared: true,
		})
	}
}

// skipsOnce skips the first call for each of the keys.
func (y *story) skipsOnce(key string, keys ...string) error {
	if slices.Contains(keys, key) && y.first(key) {
		return singleton.Skip(err503)
	}
	return nil
}

const retryID = itemloop.RetryPrefix + "1"

func (y *story) selectSkipped() {
	s := y.look("job")
	y.must(y.controls.SelectSkipped(y.T.Context(), s, retryID, s.Skipped))
}

// retrySkipped does what `solotick run --skipped` does for January 2.
func (y *story) retrySkipped(spec job.Spec, work singleton.Work) {
	y.selectSkipped()
	for range 4 {
		y.deliver(spec, forcedOn(2, retryID), work)
	}
}

func (y *story) clearCursor() { y.must(y.controls.ClearCursor(y.T.Context(), y.look("job"))) }

func (y *story) setCursor(cursor string) {
	y.must(y.controls.SetCursor(y.T.Context(), y.look("job"), january(2), cursor))
}

func (y *story) skip(day int) {
	_, err := y.controls.Skip(y.T.Context(), y.look("job"), january(day))
	y.must(err)
}

// showsCursor records the cursor that a handler sees.
func (y *story) showsCursor(_ context.Context, run *singleton.Run) error {
	y.do("<", run.Cursor, ">")
	return nil
}

func TestCursorAfterFinishedLoop(t *testing.T) {
	around := func(y *story, loop singleton.Work) singleton.Work {
		return inOrder(y.showsCursor, loop, calling(y.upload))
	}
	retried := func(want string, loop func(y *story) singleton.Work) resumeCase {
		return resumeCase{want: want, play: func(y *story) any {
			y.deliver(shortJob, dueOn(2), around(y, loop(y)))
			return y.effects
		}}
	}
	playCases(t, map[string]resumeCase{
		"pages":    retried("[<> p0 p1 p2 <2> upload]", func(y *story) singleton.Work { return y.pages(3, 0) }),
		"one page": retried("[<> p0 <null> upload]", func(y *story) singleton.Work { return y.pages(1, 0) }),
		"items":    retried(`[<> a b <{"after_item":"a","next_item":"b"}> upload]`, func(y *story) singleton.Work { return y.items(0, "a", "b") }),
		"no items": retried("[<> <null> upload]", func(y *story) singleton.Work { return y.items(0) }),
		"checkpoint of an earlier run": retried("[<> p0 p1 <2> p2 <2> upload]", func(y *story) singleton.Work {
			return y.pages(3, 0, y.failsOnce(2, err503))
		}),
		"final handler": {
			want:  "[a <> p0 p1 <1> upload]",
			final: func(y *story) singleton.Work { return around(y, y.pages(2, 0)) },
			play: func(y *story) any {
				y.deliver(splitJob, dueOn(2), y.items(0, "a"))
				return y.effects
			},
		},
		"rerun of work left": {want: "[<> p0 p1 p2 <2> upload]", play: func(y *story) any {
			y.deliver(shortJob, dueOn(2), unlessResumed(around(y, y.pages(3, 0)), returnsNil))
			y.deliver(shortJob, forcedOn(2, "r1"), around(y, y.pages(3, 0)))
			return y.effects
		}},
		"mark from an operator": {want: "[p0 <1> <1> upload]", play: func(y *story) any {
			y.once(shortJob, dueOn(2), y.pages(3, 0, y.failsOnce(1, err503)))
			y.setCursor(itemloop.Finished)
			y.deliver(shortJob, dueOn(2), around(y, y.pages(3, 0)))
			return y.effects
		}},
		"log": {want: "[0 1]", play: func(y *story) any {
			time.Sleep(time.Until(january(2)))
			var counts []int
			for range 2 {
				var log lines
				_, _ = singleton.Do(y.T.Context(), y.Process().Locks(), shortJob, dueOn(2), around(y, y.pages(3, 0)), log.option())
				counts = append(counts, strings.Count(log.String(), "variables that the loop fills are empty"))
			}
			return counts
		}},
		"stored mark is unchanged": {want: itemloop.Finished, play: func(y *story) any {
			y.once(shortJob, dueOn(2), around(y, y.pages(3, 0)))
			return y.look("job").Cursor
		}},
	})
}

func TestCursorInRetryOfSkippedItems(t *testing.T) {
	skipsOne := func(y *story) singleton.Work {
		return overKeys(numberedUsers(4), func(_ *singleton.Run, key, _ string) error { return y.skipsOnce(key, "u03") })
	}
	playCases(t, map[string]resumeCase{
		"main handler resumes": {want: "[<> <" + itemloop.RetryStart + ">] true", play: func(y *story) any {
			work := inOrder(y.showsCursor, skipsOne(y))
			y.deliver(shortJob, dueOn(2), work)
			y.retrySkipped(shortJob, work)
			return fmt.Sprint(y.effects, " ", json.Valid([]byte(itemloop.RetryStart)))
		}},
		"final handler starts again": {
			want:  "[<> p0 p1 <> p0 p1]",
			final: func(y *story) singleton.Work { return inOrder(y.showsCursor, y.pages(2, 0)) },
			play: func(y *story) any {
				y.deliver(splitJob, dueOn(2), skipsOne(y))
				y.retrySkipped(splitJob, skipsOne(y))
				return y.effects
			},
		},
	})
}

func TestPagesAcceptsLongToken(t *testing.T) {
	play := func(size int) func(y *story) any {
		return func(y *story) any {
			y.deliver(shortJob, dueOn(2), func(ctx context.Context, run *singleton.Run) error {
				return singleton.Pages(ctx, run, func(_ context.Context, token string) ([]types.TransactWriteItem, string, error) {
					switch {
					case token == "":
						return nil, strings.Repeat("t", size), nil
					case y.first("wait"):
						return nil, "", singleton.RetryAfter(time.Second)
					}
					return nil, "", y.upload()
				})
			})
			return fmt.Sprint(y.effects, " ", y.state("job"), " ", strings.Contains(y.last.Error, "at most 4096"))
		}
	}
	playCases(t, map[string]resumeCase{
		"at the limit":   {want: "[upload] done 2 false", play: play(itemloop.MaxPagedCursor - len(`""`))},
		"over the limit": {want: "[] done 1 true", play: play(itemloop.MaxPagedCursor)},
	})
}

func TestRetryWrapperAroundFinishedLoop(t *testing.T) {
	playCases(t, map[string]resumeCase{
		"error names the cause, and its remedy works": {want: "true [p0 p1 upload] done 2", play: func(y *story) any {
			y.deliver(shortJob, dueOn(2), retrying(inOrder(y.pages(2, 0), calling(y.upload))))
			named := strings.Contains(y.look("job").Prev.Err, "do not retry a finished loop")
			y.setCursor(itemloop.Finished)
			y.deliver(shortJob, dueOn(2), inOrder(y.pages(2, 0), retrying(calling(y.upload))))
			return fmt.Sprint(named, " ", y.effects, " ", y.state("job"))
		}},
	})
}
