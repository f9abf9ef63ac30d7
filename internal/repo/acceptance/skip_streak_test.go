package acceptance

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/monitor/alert"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/singleton"
)

// addressBook is a job whose service rejects the addresses that valid does not accept.
type addressBook struct {
	list     func(run *singleton.Run) []string
	valid    func(key string) bool
	maxSkips int
	sent     []string
	rejected map[string]bool
}

func (b *addressBook) work(ctx context.Context, run *singleton.Run) error {
	return singleton.Items(ctx, run, singleton.Loop[string]{
		List: func(_ context.Context, after string) ([]string, bool, error) {
			return slices.DeleteFunc(b.list(run), func(key string) bool { return key <= after }), false, nil
		},
		Key: func(key string) string { return key },
		Handle: func(_ context.Context, key, _ string) error {
			if !b.valid(key) {
				b.rejected[key] = true
				return singleton.Skip(errors.New("invalid address"))
			}
			b.sent = append(b.sent, key)
			return nil
		},
		MaxSkips: b.maxSkips, Partitioned: true,
	})
}

// withAddressBook starts with a service that rejects everything, and two new addresses in each tick of partition 0.
func withAddressBook(t *testing.T, spec string, test func(*simulation.Installation, *simulation.Function, *addressBook)) {
	t.Helper()
	f := &simulation.Function{Schedule: simulation.Nightly, Runtime: simulation.GoStart, Spec: spec}
	afterFirstTick(t, f, func(s *simulation.Installation, f *simulation.Function) {
		b := &addressBook{valid: func(string) bool { return false }, rejected: map[string]bool{}}
		b.list = func(run *singleton.Run) []string {
			if run.Partition > 0 {
				return nil
			}
			day := run.Tick.Format(time.DateOnly)
			return []string{day + "/a", day + "/b"}
		}
		f.Work = b.work
		test(s, f, b)
	})
}

func TestServiceThatRejectsSmallTicksPages(t *testing.T) {
	for name, c := range map[string]struct{ spec, flags string }{
		"catch-up":   {spec: `{}`},
		"partitions": {spec: `{"finishWithin":"1h","partitions":2}`, flags: " --partition 0"},
	} {
		t.Run(name, func(t *testing.T) {
			withAddressBook(t, c.spec, func(s *simulation.Installation, f *simulation.Function, b *addressBook) {
				s.PassTicks(f, 4)
				if len(b.rejected) != 6 {
					s.Errorf("tried %d addresses, want 6", len(b.rejected))
				}
				if len(s.OpenIncidents()) != 1 {
					s.Fatal("no page")
				}
				why := s.Shell("why export").Stdout
				if !strings.Contains(why, "whether the service rejects every item") || strings.Contains(why, "....") {
					s.Errorf("want the first check, and no period after a placeholder:\n%s", why)
				}

				s.Want(0, "progress export --skip-item --reason invalid --yes"+c.flags)
				s.PassTicks(f, 1)
				if len(b.rejected) < 8 {
					s.Errorf("tried %d addresses, want the job to continue after the operator's skip", len(b.rejected))
				}
			})
		})
	}
}

func TestSkipsOfHealthyJobDoNotPage(t *testing.T) {
	for name, change := range map[string]func(*addressBook){
		"same rows every fourth day": func(b *addressBook) {
			b.list = func(run *singleton.Run) []string {
				if run.Tick.Day()%4 != 0 {
					return nil
				}
				return []string{"a", "b", "c"}
			}
		},
		"one success in two ticks": func(b *addressBook) {
			b.valid = func(string) bool { return len(b.rejected) >= 3*(len(b.sent)+1) }
		},
		"many same rows with a raised limit": func(b *addressBook) {
			b.maxSkips = 60
			b.list = func(run *singleton.Run) (keys []string) {
				for i := 0; i < 55 && run.Tick.Day()%3 == 0; i++ {
					keys = append(keys, fmt.Sprintf("%02d", i))
				}
				return keys
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			withAddressBook(t, `{}`, func(s *simulation.Installation, f *simulation.Function, b *addressBook) {
				change(b)
				s.PassTicks(f, 6)

				if slices.ContainsFunc(s.Alerts(), func(e alert.Event) bool { return e.Action == alert.Trigger }) {
					s.Errorf("paged: %+v", s.Alerts())
				}
			})
		})
	}
}

func TestRewindPassesItemThatStaysInvalid(t *testing.T) {
	withAddressBook(t, `{}`, func(s *simulation.Installation, f *simulation.Function, b *addressBook) {
		b.list = func(*singleton.Run) []string { return []string{"a", "b", "c", "d", "e", "f"} }
		due := s.NextDue(f, time.Now())
		s.Until(due.Add(time.Hour))

		b.valid = func(key string) bool { return key != "a" }
		s.Want(0, `progress export --set-cursor '{"after_item":""}' --reason fixed --yes`)
		s.Want(0, "run export --yes --tick "+due.Format(time.RFC3339))

		if want := []string{"b", "c", "d", "e", "f"}; !slices.Equal(b.sent, want) {
			s.Errorf("sent %v, want %v", b.sent, want)
		}
	})
}
