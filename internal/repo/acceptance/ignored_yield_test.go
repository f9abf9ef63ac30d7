package acceptance

import (
	"context"
	"strconv"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/singleton"
)

func TestOnlyGoHandlerThatDropsItsYieldIsReported(t *testing.T) {
	export := func(ctx context.Context, run *singleton.Run) error {
		return singleton.Items(ctx, run, singleton.Loop[int]{
			ListPage: func(context.Context, string) ([]int, string, error) { return []int{1, 2, 3, 4, 5, 6, 7, 8}, "", nil },
			Key:      strconv.Itoa,
			Handle:   func(context.Context, int, string) error { time.Sleep(10 * time.Second); return nil },
		})
	}
	dropsError := func(ctx context.Context, run *singleton.Run) error {
		_ = export(ctx, run)
		return nil
	}
	yields := func(work singleton.Work) simulation.Function {
		return simulation.Function{Runtime: simulation.GoStart, Spec: `{"finishWithin":"30m"}`, Timeout: time.Minute, Work: work}
	}

	runPagerCases(t, []pagerCase{
		{name: "handler returns the error", function: yields(export), run: func(p *pager) {
			p.expect(45)
			p.Want(exitOK, "status --check")
		}},
		{name: "handler returns nil", function: yields(dropsError), run: func(p *pager) {
			p.Until(nightMinute(45))
			wantPresent(p.Installation, p.WantMessages("export completed despite an error"), "the loop stopped early")
			p.Want(exitFailed, "status --check")
		}},
	})
}
