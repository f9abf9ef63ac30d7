package alert

import (
	"time"

	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/monitor/discovery"
	"github.com/solotick/solotick/internal/monitor/health"
)

// UnlockedCheck is the result of a full check for a function's triggers that take no lock.
type UnlockedCheck struct {
	discovery.Unlocked
	Closure health.Closure // the newest, or zero
	Gone    bool           // the function was deleted, or is no longer adopted
	Unread  bool           // the function may have more triggers
	// SetupPages reports that a job of the function has its own page for its settings or its trigger.
	SetupPages bool
}

// NextUnlocked is like [Record.Next], for the record of a function's unlocked triggers. That record is separate from
// the records of the function's jobs, so that its incident hides none of their pages.
//
// The first check sets LostAt. A deployment can change a trigger before its function, so only the second check makes
// the record Bypassed. A record that is no longer needed becomes Disappeared, and needs no alert.
func (r Record) NextUnlocked(c UnlockedCheck, now time.Time) Record {
	unaccepted := c.Without(c.Closure.Accepts)
	if r.State == Bypassed {
		return r.continueUnlocked(c, unaccepted)
	}

	r.Job = overdue.JobEntry{Name: c.Key, Label: c.Function}
	switch {
	case !unaccepted.Proven() && c.Unread:
	case !unaccepted.Proven(), c.SetupPages:
		r.State = Disappeared
	case r.LostAt == 0:
		r.LostAt = now.UnixMilli()
	case now.Sub(time.UnixMilli(r.LostAt)) >= NextCheck:
		r = r.enter(Bypassed, health.DescribeUnlocked(unaccepted))
		r.Closed = max(c.Closure.At.UnixMilli(), 0) // only a later closure ends this incident
		r.advice = &advice{steps: []health.Step{health.AcceptStep(c.Function)}, separate: true}
	}
	return r
}

// continueUnlocked ends the open incident of a function's unlocked triggers, or returns the record unchanged. A closure
// ends it even if another unlocked trigger has appeared since, so that the new trigger gets its own page.
func (r Record) continueUnlocked(c UnlockedCheck, unaccepted discovery.Unlocked) Record {
	switch {
	case c.Closure.At.UnixMilli() > r.Closed:
		r = r.closeTrigger(c.Closure)
	case len(unaccepted.Triggers) > 0, c.Unread:
		return r
	case c.Gone:
		r = r.dismiss("the function was deleted, or no longer uses solotick")
	default:
		r = r.enter(Healthy, "the triggers that took no lock were fixed, disabled or deleted")
	}

	r.LostAt = 0
	return r
}
