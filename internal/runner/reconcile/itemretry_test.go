package reconcile_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/itemloop"
	"github.com/solotick/solotick/lockkit/singleton"
)

// skippingAPI returns an API with three items, which rejects the first message to the second item.
func skippingAPI() *tokenAPI {
	api := newTokenAPI(1, 3)
	api.sending = func(_ context.Context, key string) error {
		if key == recipient(1) && len(api.sent[key]) == 1 {
			return singleton.Skip(errors.New("no mailbox"))
		}
		return nil
	}
	return api
}

// selectSkipped selects the first tick's skipped items, and returns the event that retries them.
func (s *stack) selectSkipped(id string) events.Tick {
	s.T.Helper()
	s.ok(s.ctl.SelectSkipped(s.T.Context(), s.look(), itemloop.RetryPrefix+id, s.look().Skipped))
	return events.Tick{Time: night, Source: events.KindManual, Force: true, Rerun: itemloop.RetryPrefix + id}
}

func TestRetryOfFinalHandlerOmitsMainPages(t *testing.T) {
	api, pages := skippingAPI(), 0
	work := func(ctx context.Context, run *singleton.Run) error {
		return singleton.Pages(ctx, run, func(context.Context, int) ([]types.TransactWriteItem, int, error) {
			pages++
			return nil, 0, nil
		})
	}
	inStack(t, function{spec: daily(time.Hour, 1), work: work, final: api.work}, func(t *testing.T, s *stack) {
		t.Helper()
		s.want(scheduled(0), singleton.Continued)
		s.wantCompleted(night, time.Hour)
		s.want(s.selectSkipped("a"), singleton.Completed)
		counts := []int{len(api.sent[recipient(0)]), len(api.sent[recipient(1)]), len(api.sent[recipient(2)])}
		if pages != 1 || !slices.Equal(counts, []int{1, 2, 1}) || len(s.look().Skipped) > 0 {
			t.Errorf("%d pages, messages %v, skipped %v", pages, counts, s.look().Skipped)
		}
	})
}

// Without --restart, the command would resume the same retry. With --force, it would repeat every item.
func TestRetryThatCannotResumeSuggestsAnotherRetry(t *testing.T) {
	for name, secondLoop := range map[string]bool{"selection replaced": false, "second loop": true} {
		api := skippingAPI()
		inStack(t, function{spec: daily(0, 0), work: api.work}, func(t *testing.T, s *stack) {
			t.Helper()
			s.want(scheduled(0), singleton.Completed)
			retry := s.selectSkipped("a")
			if secondLoop {
				s.update(func() {
					s.fn.work = func(ctx context.Context, run *singleton.Run) error {
						return errors.Join(api.work(ctx, run), api.work(ctx, run))
					}
				})
				s.want(retry, singleton.Failed)
			} else {
				s.selectSkipped("b")
			}
			if _, err := s.run(retry); err == nil || !strings.Contains(err.Error(), "--skipped --restart") {
				t.Errorf("%s: got %v, want advice to restart the retry", name, err)
			}
		})
	}
}
