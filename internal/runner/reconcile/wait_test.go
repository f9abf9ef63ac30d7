package reconcile_test

import (
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/singleton"
)

func TestWaitExtendsContinuationsButNotOverdueAlert(t *testing.T) {
	slow.SkipIfShort(t)
	const within, delay = time.Hour, 3 * time.Hour
	for _, partitions := range []int{0, 2} {
		m := &mailer{recipients: 30, each: 2 * time.Minute}
		m.respond(func(key string) error {
			if key == recipient(7) && time.Since(night) < delay {
				return singleton.RetryAfter(delay)
			}
			return nil
		})
		inStack(t, function{spec: daily(within, partitions), work: m.work}, func(t *testing.T, s *stack) {
			t.Helper()
			s.want(scheduled(0), singleton.Continued)
			time.Sleep(within + overdue.Every)
			if len(s.seen().alarms) == 0 {
				t.Errorf("%d partitions: the tick is not overdue during the wait", partitions)
			}
			time.Sleep(time.Until(night.Add(delay)))
			s.wantCompleted(night, 2*within)
			m.wantOnce(t)
		})
	}
}
