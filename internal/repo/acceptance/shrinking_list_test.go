package acceptance

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/singleton"
)

// pendingRows is a table whose handler changes a row's status, whatever the service answers. Only a crash
// leaves the row pending.
type pendingRows struct {
	answer func(key string) error

	mu      sync.Mutex
	pending []string
}

func deployPendingRows(s *simulation.Installation, spec string, answer func(key string) error) *pendingRows {
	rows := &pendingRows{answer: answer}
	for i := range 60 {
		rows.pending = append(rows.pending, fmt.Sprintf("%02d", i))
	}

	loop := singleton.Loop[string]{List: rows.list, Key: func(key string) string { return key }, Handle: rows.handle, Shared: true}
	work := func(ctx context.Context, run *singleton.Run) error { return singleton.Items(ctx, run, loop) }
	s.Deploy(&simulation.Function{Name: "mail", Schedule: simulation.Nightly, Spec: spec, Runtime: simulation.GoStart, Work: work})
	return rows
}

func (p *pendingRows) left() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.pending)
}

func (p *pendingRows) list(_ context.Context, after string) (keys []string, more bool, _ error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	keys = slices.DeleteFunc(slices.Clone(p.pending), func(key string) bool { return key <= after })
	return keys[:min(len(keys), 10)], len(keys) > 10, nil
}

func (p *pendingRows) handle(_ context.Context, key, _ string) error {
	err := p.answer(key)
	if errors.Is(err, simulation.ErrKilled) {
		return err
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	p.pending = slices.DeleteFunc(p.pending, func(other string) bool { return other == key })
	return err
}

var errInvalidRow = singleton.Skip(errors.New("invalid address"))

func TestOutagePagesBeforeHandlerDrainsItsList(t *testing.T) {
	for kind, spec := range map[string]string{"long": `{"finishWithin":"6h"}`, "partitions": `{"finishWithin":"6h","partitions":2}`} {
		for _, answer := range []error{errInvalidRow, simulation.ErrDown} {
			t.Run(fmt.Sprint(kind, ", ", answer), func(t *testing.T) {
				simulate(t, func(s *simulation.Installation) {
					rows := deployPendingRows(s, spec, func(string) error { return answer })
					s.Until(simulation.Night.Add(3 * time.Minute))
					s.WantMessages("mail is failing")
					if rows.left() == 0 {
						s.Error("every row has left the list")
					}
				})
			})
		}
	}
}

func TestSkipItemRestartsCountAfterItsItemHasLeftList(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		var invalid atomic.Int32 // the number of further rows that are invalid
		invalid.Store(60)
		rows := deployPendingRows(s, `{"finishWithin":"6h"}`, func(string) error {
			if invalid.Add(-1) >= 0 {
				return errInvalidRow
			}
			return nil
		})
		s.Until(simulation.Night.Add(10 * time.Minute))

		invalid.Store(5)
		s.Want(exitOK, "progress mail --skip-item --reason invalid --yes")
		s.Pass(time.Minute)
		if left := rows.left(); left > 0 {
			s.Errorf("%d rows are still pending", left)
		}
	})
}

func TestPageNamesItemThatCrashesAfterFailedItemHasLeftList(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		rows := deployPendingRows(s, `{"finishWithin":"6h"}`, func(key string) error {
			return map[string]error{"03": simulation.ErrDown, "04": simulation.ErrKilled}[key]
		})
		s.Until(simulation.Night.Add(10 * time.Minute))
		s.WantMessages("mail is failing")

		s.Want(exitOK, "progress mail --skip-item --reason crash --yes", `"04"`)
		s.Pass(time.Minute)
		if left := rows.left(); left != 1 {
			s.Errorf("%d rows are pending, want only the skipped row", left)
		}
	})
}

// A restart would repeat the earlier pages, although the list works.
func TestWhyDoesNotRestartListIfAnotherItemHasFailed(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		deployRowStory(s, rowPlan{Rows: 100, KeyFormat: "%03d", PageSize: 50, Tokens: true}, func(row int) error {
			if row < 60 {
				return nil
			}
			return simulation.ErrDown
		})
		s.Until(simulation.Night.Add(5 * time.Minute))
		wantNoText(s, s.Want(exitFailed, "why mail", "items_token"), "restart the list")
	})
}

// An alert has the command of only one tick, and a tick that omits an item does not retry it.
func TestAlertRefersToEarlierTickOnlyIfItSkippedOtherItems(t *testing.T) {
	for name, c := range map[string]struct {
		earlier, newest []int
		want            bool
	}{
		"same item":    {[]int{0}, []int{0}, false},
		"further item": {[]int{0}, []int{0, 1}, false},
		"other item":   {[]int{0}, []int{1}, true},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(s *simulation.Installation) {
				skipped := map[int][]int{3: c.earlier, 4: c.newest} // by minute
				isBad := func(item int) bool { return slices.Contains(skipped[time.Now().UTC().Minute()], item) }
				s.Until(simulation.Night)
				s.Deploy(&simulation.Function{Name: "mail", Schedule: simulation.EveryMinute, Runtime: simulation.GoStart, Work: skipsItems(isBad)})
				s.Until(simulation.Night.Add(20 * time.Minute))

				text := s.WantMessages("mail skipped items")
				if got := strings.Contains(text, "Earlier ticks"); got != c.want {
					s.Errorf("the alert refers to earlier ticks: %t, want %t", got, c.want)
				}
			})
		})
	}
}

// skipsItems returns a handler that lists the items 0 and 1 at each tick.
func skipsItems(isBad func(item int) bool) singleton.Work {
	return func(ctx context.Context, run *singleton.Run) error {
		return singleton.Items(ctx, run, singleton.Loop[int]{
			ListPage: func(context.Context, string) ([]int, string, error) { return []int{0, 1}, "", nil },
			Key:      strconv.Itoa,
			Handle: func(_ context.Context, item int, _ string) error {
				if isBad(item) {
					return errInvalidRow
				}
				return nil
			},
		})
	}
}
