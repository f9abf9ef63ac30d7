package acceptance

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/singleton"
)

// listing returns a handler that lists the keys in every tick, and fails each item with an error.
func listing(err error, keys ...string) singleton.Work {
	return func(ctx context.Context, run *singleton.Run) error {
		return singleton.Items(ctx, run, singleton.Loop[string]{
			List: func(_ context.Context, after string) ([]string, bool, error) {
				return slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return key <= after }), false, nil
			},
			Key:    func(key string) string { return key },
			Handle: func(context.Context, string, string) error { return err },
		})
	}
}

func skipping(keys ...string) singleton.Work {
	return listing(singleton.Skip(simulation.ErrDown), keys...)
}

func TestAdviceToSkipItemSaysThatSkipEnds(t *testing.T) {
	withPagedJob(t, func(j pagedJob) {
		j.tick(listing(simulation.ErrDown, "ann"))

		for _, report := range []string{j.Messages()[0].Text, j.Shell("why export").String()} {
			wantPresent(j.Installation, report, "--skip-item", "for one tick", "at its source")
		}
		j.Want(exitOK, "progress export --skip-item --reason test", "only in that tick")
	})
}

// wantOnlyClose checks that a report has no retry and one closure, and returns that closure.
func (j pagedJob) wantOnlyClose(report string) string {
	j.Helper()
	wantAbsent(j.Installation, report, "--skipped\n")
	if n := strings.Count(report, "--close"); n != 1 {
		j.Fatalf("got %d closures, want 1:\n%s", n, report)
	}
	return report
}

func TestRetryOfItemThatLeftItsListLeadsToOneClose(t *testing.T) {
	for name, c := range map[string]struct {
		ticks   int
		retried string
	}{"one tick": {1, "04:00"}, "newest tick": {3, "06:00"}, "oldest tick": {3, "04:00"}} {
		t.Run(name, func(t *testing.T) {
			withPagedJob(t, func(j pagedJob) {
				j.tick(skipping("bob"))
				for range c.ticks {
					j.tick(skipping("ann"))
				}

				j.f.Work = skipping()
				retry := j.wantOnlyClose(j.Want(exitFailed, "run export --skipped --yes --tick "+c.retried).String())
				j.Pass(15 * time.Minute)
				for _, command := range []string{"why export", "status export"} {
					j.wantOnlyClose(withoutTick(j.Shell(command).Stdout, "03:00:07Z"))
				}

				runAdvice(j.Installation, retry, "--close")
				status := j.Want(exitFailed, "status export --check", `"bob"`)
				wantAbsent(j.Installation, status.Stdout, `"ann"`)
			})
		})
	}
}

// withoutTick removes the lines that name a tick.
func withoutTick(report, tick string) string {
	lines := slices.DeleteFunc(strings.Split(report, "\n"), func(line string) bool { return strings.Contains(line, tick) })
	return strings.Join(lines, "\n")
}

// A closure applies to a whole tick, so it must wait for the tick's other item.
func TestAdviceForRemovedItemEndsAfterOtherItem(t *testing.T) {
	const order = "would hide the others"

	for name, c := range map[string]struct {
		ticks int
		fixed singleton.Work
	}{
		"other item is corrected": {1, listing(nil, "bob")},
		"other item is removed":   {1, listing(nil)},
		"many ticks":              {3, listing(nil, "bob")},
	} {
		t.Run(name, func(t *testing.T) {
			withPagedJob(t, func(j pagedJob) {
				for range c.ticks {
					j.tick(skipping("ann", "bob"))
				}
				why := j.Shell("why export").Stdout
				wantAbsent(j.Installation, why, order)

				j.f.Work = skipping("bob")
				retry := j.followFailingRetry(why)
				for _, report := range []string{retry, j.Shell("why export").Stdout, j.Shell("status export").Stdout} {
					wantPresent(j.Installation, report, order, "--skipped")
					if c.ticks == 1 {
						wantAbsent(j.Installation, report, "--close")
					}
				}

				j.f.Work = c.fixed
				runAdvice(j.Installation, j.wantOnlyClose(j.followFailingRetry(retry)), "--close")
				if c.ticks > 1 { // the earlier ticks have skipped the other item too
					runAdvice(j.Installation, j.Want(exitOK, "why export", `"bob"`).Stdout, "--close")
				}
				j.Want(exitOK, "status export --check")
			})
		})
	}
}

// followFailingRetry runs the retry that a report prints, and returns its output. The retry must leave an item.
func (j pagedJob) followFailingRetry(report string) string {
	j.Helper()
	return j.Want(exitFailed, (&mover{Installation: j.Installation}).commandIn(report, "--skipped")+" --yes").String()
}
