package acceptance

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/runtest"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/singleton"
)

// These tests run handlers with code around their loop, with the real observer and commands.

func TestFailedLastStepIsRetriedWithLoopsResults(t *testing.T) {
	slow.SkipIfShort(t)
	for name, shape := range map[string]stagingShape{
		"setup, items":       {runtime: simulation.GoStart, loop: loopOverKeys},
		"guard, pages":       {runtime: simulation.GoStart, loop: loopOverPages, guard: true},
		"guard, page tokens": {runtime: simulation.Layer, long: true, loop: loopOverTokens, guard: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simulate(t, func(s *simulation.Installation) {
				j := deployStaging(s, shape)
				j.failOnce(map[string]error{stepPublish: simulation.ErrDown})
				s.PassTicks(j.f, 1)
				j.audit(0)
				if calls := j.calls(); calls != 2*stagedRows {
					s.Errorf("two ticks handled %d rows", calls)
				}
				s.Want(exitOK, "status export --check")
			})
		})
	}
}

func TestWorkLeftByGuardRecommendsEmptyCursor(t *testing.T) {
	t.Parallel()
	simulate(t, func(s *simulation.Installation) {
		j := deployStaging(s, stagingShape{runtime: simulation.GoStart, loop: loopOverKeys})
		j.f.Work = func(ctx context.Context, run *singleton.Run) error {
			if !j.hasUnsent(run) {
				return nil
			}
			return j.work(ctx, run)
		}
		j.failOnce(map[string]error{stepPublish: simulation.ErrDown})
		s.PassTicks(j.f, 1)
		for source, text := range map[string]string{"alert": messageTexts(s), "why": s.Shell("why export").String(), "history": s.Shell("--json history export").String()} {
			text = strings.Join(strings.Fields(text), " ")
			if !strings.Contains(text, "only if the cursor is empty") || strings.Contains(text, "call Commit") {
				s.Errorf("%s does not recommend a guard for an empty cursor:\n%s", source, text)
			}
		}

		j.guard = true
		j.f.Work = j.work
		j.rerun(j.tick(1), "--force")
		j.audit(0)
		s.Want(exitOK, "status export --check")
	})
}

func messageTexts(s *simulation.Installation) string {
	var texts []string
	for _, m := range s.TakeMessages() {
		texts = append(texts, m.Text)
	}
	return strings.Join(texts, "\n")
}

func TestRetryOfSkippedItemsPublishesAllPartitions(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	simulate(t, func(s *simulation.Installation) {
		j := deployStaging(s, stagingShape{runtime: simulation.Layer, long: true, partitions: 4, loop: loopOverTokens})
		j.invalidate("1", "2", "6")
		s.PassTicks(j.f, 1)
		j.invalidate()
		j.rowTakes = 12 * time.Second // the retry needs several invocations
		j.deploy(2)
		s.Want(exitOK, "run export --skipped --yes --tick "+j.tick(1))
		j.audit(3)
		if calls := j.calls(); calls != 2*stagedRows {
			s.Errorf("two ticks and the retry handled %d rows", calls)
		}
	})
}

func TestClearCursorKeepsKeysWithQueuedTick(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	simulate(t, func(s *simulation.Installation) {
		j := deployStaging(s, stagingShape{runtime: simulation.Layer, long: true, loop: loopOverTokens})
		j.breakStep("5")
		s.PassTicks(j.f, 2)
		j.breakStep("")
		s.Want(exitOK, "progress export --clear-cursor --reason expired --yes", "items keep their idempotency keys")
		s.Pass(10 * time.Minute)
		j.audit(0)
	})
}

func TestCommandsAtFinishedLoop(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	simulate(t, func(s *simulation.Installation) {
		j := deployStaging(s, stagingShape{runtime: simulation.GoStart, long: true, loop: loopOverKeys})
		j.breakStep(stepPublish)
		s.PassTicks(j.f, 1)
		before := j.state()
		s.Want(exitCannotRun, "progress export --set-cursor 03h/4 --reason test --yes", `{"after_item":"KEY"}`)
		s.Want(exitCannotRun, "progress export --skip-item --reason test --yes", "has no item in progress")
		if after := j.state(); after.Cursor != before.Cursor {
			s.Errorf("the cursor has changed to %q", after.Cursor)
		}

		s.Want(exitOK, "progress export --skip --reason test --yes", "only the code around the loop")
		j.breakStep("")
		s.PassTicks(j.f, 1)
		why := strings.Join(strings.Fields(s.Shell("why export --at "+j.tick(1)).String()), " ")
		if !strings.Contains(why, "skipped after its loop had finished") || !strings.Contains(why, "--force") {
			s.Errorf("why does not explain the skip:\n%s", why)
		}
		j.rerun(j.tick(1), "--force")
		j.audit(0)
		if calls := j.calls(); calls != 3*stagedRows {
			s.Errorf("three ticks and the rerun handled %d rows", calls)
		}
	})
}

// deployList deploys a long job over pages of one user each, and returns the users that it has handled.
func deployList(s *simulation.Installation, each time.Duration, list func(token string) (user, next string)) (*simulation.Function, *[]string) {
	var handled []string
	f := &simulation.Function{Name: "mail", Spec: `{"finishWithin":"1h"}`, Schedule: simulation.Hourly}
	f.Work = func(ctx context.Context, run *singleton.Run) error {
		return singleton.Items(ctx, run, singleton.Loop[string]{
			ListPage: func(_ context.Context, token string) ([]string, string, error) {
				user, next := list(token)
				return []string{user}, next, nil
			},
			Key: func(user string) string { return user },
			Handle: func(_ context.Context, user, _ string) error {
				time.Sleep(each)
				handled = append(handled, user)
				return nil
			},
			Shared: true,
		})
	}
	return s.Deploy(f), &handled
}

func TestListThatCyclesStopsAndAlerts(t *testing.T) {
	slow.SkipIfShort(t)
	const users = 5
	for name, c := range map[string]struct {
		each time.Duration
		most int
	}{
		"within a run": {most: users},
		"across runs":  {each: 10 * time.Second, most: 3 * users},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simulate(t, func(s *simulation.Installation) {
				f, handled := deployList(s, c.each, func(token string) (user, next string) {
					page, _ := strconv.Atoi(token)
					return "user" + strconv.Itoa(page), strconv.Itoa((page + 1) % users)
				})
				s.PassTicks(f, 1)
				s.Pass(20 * time.Minute)
				if alerts := messageTexts(s); len(*handled) > c.most || !strings.Contains(alerts, "page token is repeated") {
					s.Errorf("%d messages went to %d users; alerts:\n%s", len(*handled), users, alerts)
				}
			})
		})
	}
}

func TestWhyShowsKeyOnTwoPages(t *testing.T) {
	t.Parallel()
	simulate(t, func(s *simulation.Installation) {
		users := []string{"ann", "ann", "bob", "cy", "di", "ed", "flo"} // only the first of several runs sees the repeat
		f, handled := deployList(s, 5*time.Second, func(token string) (user, next string) {
			page, _ := strconv.Atoi(token)
			if page+1 < len(users) {
				next = strconv.Itoa(page + 1)
			}
			return users[page], next
		})
		s.PassTicks(f, 1)
		why := strings.Join(strings.Fields(s.Want(exitOK, "why mail").String()), " ")
		if !slices.Equal(*handled, users) || !strings.Contains(why, "an item is on two pages") {
			s.Errorf("handled %v; why:\n%s", *handled, why)
		}
	})
}

func TestRerunOfFirstTickHasNoStart(t *testing.T) {
	for _, flag := range []string{"--force", "--skipped"} {
		t.Run(flag, func(t *testing.T) {
			t.Parallel()
			simulate(t, func(s *simulation.Installation) {
				var starts []time.Time
				f := &simulation.Function{Name: "mail", Runtime: simulation.GoStart, Schedule: simulation.Hourly}
				f.Work = func(ctx context.Context, run *singleton.Run) error {
					starts = append(starts, runtest.Since(run))
					return singleton.Items(ctx, run, singleton.Loop[string]{
						List: func(context.Context, string) ([]string, bool, error) { return []string{"ann"}, false, nil },
						Key:  func(user string) string { return user },
						Handle: func(context.Context, string, string) error {
							if len(starts) == 1 {
								return singleton.Skip(errors.New("bad address"))
							}
							return nil
						},
					})
				}
				s.PassTicks(s.Deploy(f), 1)
				out := s.Want(exitOK, "run mail --yes --tick "+s.Dues(f)[0].String()+" "+flag)
				if !slices.Equal(starts, make([]time.Time, 2)) || strings.Contains(out.String(), "1970") {
					s.Errorf("the intervals start at %v:\n%s", starts, out)
				}
			})
		})
	}
}
