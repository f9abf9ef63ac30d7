package observer_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

var errConnection = errors.New("connection refused")

// pageLog is a loop of four pages that records each page that it handles.
type pageLog struct {
	mu      sync.Mutex
	handled []int
}

// loop runs the pages. A page fails if fault returns an error.
func (l *pageLog) loop(ctx context.Context, run *singleton.Run, fault func(page int) error) error {
	return singleton.Pages(ctx, run, func(_ context.Context, page int) ([]types.TransactWriteItem, int, error) {
		if err := fault(page); err != nil {
			return nil, 0, err
		}
		l.mu.Lock()
		defer l.mu.Unlock()
		l.handled = append(l.handled, page)
		return nil, (page + 1) % 4, nil
	})
}

func (l *pageLog) take() (pages []int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	pages, l.handled = l.handled, nil
	return pages
}

// failsEarly makes the third page fail for the first ten seconds.
func failsEarly(page int) error {
	if page == 2 && elapsed() < 10*time.Second {
		return errConnection
	}
	return nil
}

func wantOneAlert(s *stack, words ...string) {
	s.Helper()
	all := s.alertsSince(0)
	if len(all) != 1 {
		s.Fatalf("got the alerts %v, want one", all)
	}
	for _, word := range words {
		if !strings.Contains(all[0].subject+all[0].text, word) {
			s.Errorf("%q not found in:\n%s\n%s", word, all[0].subject, all[0].text)
		}
	}
}

func TestWorkLeftCausesOneAlertWhoseCommandFinishesIt(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	for partitions, c := range map[int]struct {
		words []string
		rerun []int
	}{
		0: {[]string{"its handler", "repeats no pages"}, []int{2, 3}},
		2: {[]string{"partition 0", "repeats all pages"}, []int{0, 1, 2, 3}},
	} {
		var pages pageLog
		fn := function{spec: nightly(time.Hour, partitions), final: func(context.Context, *singleton.Run) error { return nil }}
		fn.work = func(ctx context.Context, run *singleton.Run) error {
			if run.Cursor != "" && elapsed() < time.Hour { // the retry swallows an error before its loop
				return nil
			}
			return pages.loop(ctx, run, failsEarly)
		}
		inStack(t, fn, func(s *stack) {
			until(70 * time.Minute)
			wantOneAlert(s, append(c.words, "completed with work left", `cursor "2"`, "swallowed exception", stackCommand+" run report --tick 2000-01-03T02:00:00Z --force\n")...)
			pages.take()
			_, err := s.run(events.Tick{Time: night, Source: events.KindManual, Force: true, Rerun: "operator"})
			s.Must(err)
			until(90 * time.Minute)
			if got, left := pages.take(), s.look(); !slices.Equal(got, c.rerun) || len(left.Undone) > 0 || left.Ignored != nil {
				s.Errorf("the rerun handled %v, want %v; notices: %v", got, c.rerun, left)
			}
			if all := s.alertsSince(0); len(all) != 2 || !strings.HasSuffix(all[1].subject, "recovered") {
				s.Errorf("got %v, want a recovery after the rerun", all)
			}
		})
	}
}

func TestTickWithWorkLeftIsNoRecovery(t *testing.T) {
	t.Parallel()
	var pages pageLog
	inStack(t, function{spec: nightly(2*time.Hour, 0), work: func(ctx context.Context, run *singleton.Run) error {
		if elapsed() > 20*time.Minute {
			return nil
		}
		return pages.loop(ctx, run, func(page int) error { return map[int]error{2: errConnection}[page] })
	}}, func(s *stack) {
		until(80 * time.Minute)
		if all := s.alertsSince(0); len(all) != 2 || !strings.HasSuffix(all[0].subject, "failing") || !strings.HasSuffix(all[1].subject, "work left") {
			s.Errorf("got %v, want failing and then work left", all)
		}
	})
}

func TestIgnoredErrorsAlertOnceADay(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	var pages pageLog
	for words, work := range map[string]singleton.Work{
		"ignored an error of its loop": func(ctx context.Context, run *singleton.Run) error {
			_ = pages.loop(ctx, run, func(page int) error {
				if page == 2 && run.Cursor == "" {
					return errConnection
				}
				return nil
			})
			return nil
		},
		"failed after Commit": func(ctx context.Context, run *singleton.Run) error {
			return errors.Join(run.Commit(ctx), errConnection)
		},
	} {
		inStack(t, function{spec: job.Spec{Schedule: "cron(0 2/6 * * ? *)", FinishWithin: time.Hour}, work: work}, func(s *stack) {
			until(day - time.Minute)
			wantOneAlert(s, words, errConnection.Error())
			if until(day + 30*time.Minute); len(s.alertsSince(0)) != 2 || !s.completed(day) {
				s.Errorf("got %v, want a second alert after a day", s.alertsSince(0))
			}
		})
	}
}

func TestFailingAlertExplainsLoopMarks(t *testing.T) {
	t.Parallel()
	var pages pageLog
	for words, then := range map[string]singleton.Work{
		"only the code after the loop remains": func(context.Context, *singleton.Run) error { return errConnection },
		"started a second loop": func(ctx context.Context, run *singleton.Run) error {
			_ = pages.loop(ctx, run, func(int) error { return nil })
			return nil
		},
	} {
		inStack(t, function{spec: nightly(time.Hour, 0), work: func(ctx context.Context, run *singleton.Run) error {
			if err := pages.loop(ctx, run, func(int) error { return nil }); err != nil {
				return err
			}
			return then(ctx, run)
		}}, func(s *stack) {
			until(20 * time.Minute)
			wantOneAlert(s, "is failing", words)
		})
	}
}

func TestOverdueAlertNamesWaitAndComesInTime(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	var pages pageLog
	inStack(t, function{spec: nightly(30*time.Minute, 0), work: func(ctx context.Context, run *singleton.Run) error {
		return pages.loop(ctx, run, func(page int) error {
			if page == 2 && elapsed() < time.Hour {
				return singleton.RetryAfter(40 * time.Minute) // twice
			}
			return nil
		})
	}}, func(s *stack) {
		until(32 * time.Minute)
		wantOneAlert(s, "is overdue", "asked to wait until 2000-01-03T02:40:0", "the observer continues it then")
		if !s.completes(0, 90*time.Minute) {
			s.Error("the observer did not continue the tick")
		}
	})
}

func TestDataThatCatchUpDropsCausesOneAlert(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	report := follower("report", "import", "")
	report.CatchUp = 2 * time.Hour
	for name, c := range map[string]struct {
		outage time.Duration
		skip   bool
		alerts int
	}{
		"upstream catches up":    {outage: 270 * time.Minute, alerts: 1},
		"outage within CatchUp":  {outage: 90 * time.Minute},
		"operator skips the job": {outage: 270 * time.Minute, skip: true},
	} {
		t.Run(name, func(t *testing.T) {
			inPipeline(t, []job.Spec{source("import", 6*time.Hour), report}, func(p *pipeline) {
				p.checkEvery(overdue.Every)
				until(30 * time.Minute)
				p.Must(p.pauseFor("import", c.outage-time.Minute))
				if until(255 * time.Minute); c.skip {
					p.Must(p.skip("report", night.Add(4*time.Hour)))
				}
				until(390 * time.Minute)
				got := slices.DeleteFunc(p.alertsSince(0), func(a sentAlert) bool { return !strings.Contains(a.text, "CatchUp") })
				if len(got) != c.alerts {
					p.Fatalf("got %v, want %d alerts about CatchUp", p.alertsSince(0), c.alerts)
				}
				if c.alerts > 0 && !strings.Contains(got[0].text, stackCommand+" run report --tick 2000-01-03T05:00:00Z --force\n") {
					p.Error(got[0].text)
				}
			})
		})
	}
}
