package board

import (
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton"
)

// SetPartitionLock records the observed state of a partition's lock.
func (b *Board) SetPartitionLock(partition int, s control.State) {
	b.change(func() {
		b.noteWait(s)
		p := b.findProcess(func(p *process) bool { return p.logStream == s.Holder })
		if p == nil || p.run == nil || s.Run == nil || s.Run.RequestID != p.run.Request {
			return
		}
		p.run.Partition = &partition
		if p.run.Acquired != 0 {
			b.mark(p.run, "renewed", s.Renewed, "the lease was renewed")
		}
		b.setAcquired(p.run, s.Token, s.Run.Started)
	})
}

// noteWait records a wait on the run whose handler asked for it. The run's result does not mention
// the wait. The mutex must be held.
func (b *Board) noteWait(s control.State) {
	if s.Held() || s.Prev == nil || !s.WaitUntil.After(s.Prev.Started) {
		return
	}
	if r := b.lastRun(func(r *Run) bool { return r.Request == s.Prev.RequestID }); r != nil {
		r.waitUntil = s.WaitUntil
	}
}

// hasNewerToken reports whether a later run has acquired r's lock. The mutex must be held.
func (b *Board) hasNewerToken(r *Run, j *JobView) bool {
	if r.Partition == nil {
		return r.Token < j.Token
	}
	return b.lastRun(func(other *Run) bool {
		return other.Job == r.Job && other.Partition != nil && *other.Partition == *r.Partition && other.Token > r.Token
	}) != nil
}

// markYield labels a run that stopped early to resume later, if its job has no FinishWithin to
// resume it immediately. The label's explanation suggests that setting. The mutex must be
// held.
func (b *Board) markYield(r *Run) {
	j, result := b.job(r.Job), r.Result
	isOtherResult := result.Outcome != singleton.OutOfTime || result.Forced || result.Tick.IsZero()
	if j == nil || j.spec.FinishWithin > 0 || j.Cursor == "" || isOtherResult {
		return
	}
	r.Yielded = true
	r.Badge = Badge{Kind: "other", Symbol: "»", Text: "yielded"}
	r.Why = "Set FinishWithin to resume the work immediately. Without that setting, Lambda counts the unfinished run as an error, and the work waits for a retry or the next tick."
}
