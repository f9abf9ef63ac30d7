package singleton

import (
	"context"
	"time"
)

// pacer tells a loop when to yield: when there is no time for two more steps, judging by the
// slowest step so far.
type pacer struct {
	run     *Run
	left    time.Duration // time left after the previous step
	slowest time.Duration
}

func newPacer(ctx context.Context, run *Run) *pacer {
	left, _ := timeLeft(ctx)
	return &pacer{run: run, left: left}
}

// mustYield ends a step, and reports whether the loop must yield.
func (p *pacer) mustYield(ctx context.Context) bool {
	left, limited := timeLeft(ctx)
	p.slowest = max(p.slowest, p.left-left) // unlike elapsed time, this excludes debugger pauses
	p.left = left
	return limited && !p.run.Tick.IsZero() && left < 2*p.slowest // a run without a tick stores no cursor
}

func timeLeft(ctx context.Context) (left time.Duration, limited bool) {
	deadline, limited := ctx.Deadline()
	if !limited {
		return 0, false
	}
	return time.Until(deadline), true
}
