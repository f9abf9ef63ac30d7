package schedule

import (
	"errors"
	"fmt"
	"time"

	"github.com/solotick/solotick/internal/contract/describe"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// Check validates a job's After setting. It ignores the errors that [job.Spec.Validate] and [Parse]
// report.
func (g *Graph) Check(name string, now time.Time) error {
	n := g.nodes[name]
	if n == nil || n.After == "" {
		return nil
	}
	err := n.invalid
	switch {
	case errors.As(err, new(unknownError)):
		err = fmt.Errorf("%w%s", err, g.examples())
	case err != nil:
	case n.differs != nil:
		err = fmt.Errorf("jobs %q and %q have different ticks: give them the same cron expression and time zone, or give %q a cron Schedule", n.source.Name, n.differs.Name, name)
	case n.FinishWithin > 0 && n.slack > n.FinishWithin:
		err = g.checkWait(n, now)
	}
	if err != nil {
		return fmt.Errorf("invalid After %q of job %q: %w", n.After, name, err)
	}
	return nil
}

// SharedCron returns the schedule of the upstream jobs if a job has no Schedule and gets the same
// ticks from several jobs. Otherwise it returns empty strings. Such a job must round their ticks down
// to run once for each due time: a rule fires at any second, and an operator can run any tick.
func (g *Graph) SharedCron(name string) (cron, zone string) {
	if n := g.nodes[name]; n != nil && n.invalid == nil && n.several && n.differs == nil {
		return n.source.Schedule, n.source.TimeZone
	}
	return "", ""
}

// CatchUpWarning returns a warning if a job's CatchUp can drop data that its upstream jobs
// complete in time. Otherwise it returns "".
func (g *Graph) CatchUpWarning(name string) string {
	n := g.nodes[name]
	if n == nil || n.After == "" || n.invalid != nil || n.CatchUp == 0 {
		return ""
	}
	least := n.leastCatchUp()
	if n.CatchUp >= least {
		return ""
	}
	return fmt.Sprintf("CatchUp is %s, but up to %s of upstream data can arrive in one tick, and the job would drop the oldest: raise CatchUp to %[2]s or more, or omit it",
		describe.FormatDuration(n.CatchUp), describe.FormatDuration(least))
}

// LeastCatchUp returns the shortest CatchUp with which a job's own schedule and FinishWithin leave no
// gap. It returns 0 if the schedule cannot be parsed. For After, see [Graph.CatchUpWarning].
func LeastCatchUp(spec job.Spec) time.Duration {
	times, err := Parse(spec.Schedule, spec.TimeZone)
	if err != nil {
		return 0
	}
	return (&node{Spec: spec, longest: times.Longest(), late: spec.FinishWithin}).leastCatchUp()
}

// leastCatchUp returns the longest interval of a run, if no job is overdue.
func (n *node) leastCatchUp() time.Duration {
	if n.Schedule == "" {
		return n.longest + n.late
	}
	return n.longest + n.late + n.slack
}

// checkWait rejects a schedule with a tick that would be overdue before the upstream jobs are due.
// It samples a year, or two weeks of a schedule that is due every minute.
func (g *Graph) checkWait(n *node, now time.Time) error {
	const samples, maxWaits = 20_000, 200_000 // the second limit bounds the observer's memory
	tick := n.times.Next(now)
	for i := 0; i < samples && !tick.IsZero() && tick.Before(now.AddDate(1, 0, 1)); i++ {
		if len(g.waits) > maxWaits {
			clear(g.waits)
		}
		if w := g.wait(n, tick); w.length > n.FinishWithin {
			return fmt.Errorf("a tick of %s can wait %s for the next tick of %q, which is longer than FinishWithin (%s): remove Schedule to run after every upstream tick, choose times at which %[3]q is due, or raise FinishWithin",
				n.Schedule, describe.FormatDuration(w.length), w.on.Name, describe.FormatDuration(n.FinishWithin))
		}
		tick = n.times.Next(tick)
	}
	return nil
}

// dueTick is a job's tick, in Unix milliseconds.
type dueTick struct {
	of *node
	at int64
}

// wait is the time from a tick until the last upstream tick that it needs is due.
type wait struct {
	length time.Duration
	on     *node
}

func (g *Graph) wait(n *node, tick time.Time) wait {
	key := dueTick{n, tick.UnixMilli()}
	longest, known := g.waits[key]
	if known || n.slack == 0 {
		return longest
	}
	for _, up := range n.upstream {
		next := tick
		if every, rate := up.times.Every(); rate { // the phase is unknown, so assume the worst
			next = tick.Add(every)
		} else if up.Schedule != "" {
			next = up.times.Next(tick.Add(-time.Millisecond))
		}
		if next.IsZero() {
			continue
		}
		w := g.wait(up, next)
		if w.length == 0 {
			w.on = up
		}
		w.length += next.Sub(tick)
		if w.length > longest.length {
			longest = w
		}
	}
	g.waits[key] = longest
	return longest
}
