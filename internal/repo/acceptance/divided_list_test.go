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

func TestPartitionedLoopMustSayWhoDividesItsList(t *testing.T) {
	const all, split = "abcdefghijkl", `{"finishWithin":"1h","partitions":4}`
	for name, c := range map[string]struct {
		spec                string
		partitioned, shared bool
		want                string
	}{
		"partitioned":   {spec: split, partitioned: true, want: all},
		"shared":        {spec: split, shared: true, want: all},
		"neither":       {spec: split},
		"both":          {spec: split, partitioned: true, shared: true},
		"no partitions": {spec: `{"finishWithin":"1h"}`, want: all},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simulate(t, func(s *simulation.Installation) {
				var handled []string
				work := func(ctx context.Context, run *singleton.Run) error {
					return singleton.Items(ctx, run, singleton.Loop[string]{
						Partitioned: c.partitioned, Shared: c.shared,
						ListPage: func(context.Context, string) ([]string, string, error) {
							inOtherSegment := func(key string) bool { return !c.shared && int(key[0])%run.Partitions != run.Partition }
							return slices.DeleteFunc(strings.Split(all, ""), inOtherSegment), "", nil
						},
						Key: func(key string) string { return key },
						Handle: func(_ context.Context, key, _ string) error {
							s.Edit(func() { handled = append(handled, key) })
							return nil
						},
					})
				}
				f := s.Deploy(&simulation.Function{Name: "mail", Runtime: simulation.GoStart, Schedule: simulation.Nightly, Spec: c.spec, Work: work})
				s.Until(s.NextDue(f, time.Now()).Add(90 * time.Minute))

				slices.Sort(handled)
				if got := strings.Join(handled, ""); got != c.want {
					s.Errorf("handled %q, want %q", got, c.want)
				}
				if paged := len(s.OpenIncidents()) > 0; paged != (c.want == "") {
					s.Errorf("paged: %t", paged)
				}
				if why := s.Shell("why mail").Stdout; c.want == "" && !strings.Contains(why, "shared (it has all items)") {
					s.Errorf("why does not name the options:\n%s", why)
				}
			})
		})
	}
}
