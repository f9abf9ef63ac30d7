package board

import (
	"cmp"
	"fmt"
	"time"

	"github.com/solotick/solotick/internal/dev/endpoint"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

// SetLock takes the state of a job's lock, as its item says.
func (b *Board) SetLock(s control.State) {
	b.change(func() {
		j := b.job(s.Job)
		if j == nil || s.Token < j.Token { // read before a newer state that is shown already
			return
		}
		j.Token, j.Done, j.Cursor = s.Token, ms(s.Tick), s.Cursor
		j.Paused = nil
		if s.Rests && s.Paused != nil {
			j.Paused = &Paused{By: s.Paused.By, Why: s.Paused.Why, At: ms(s.Paused.At)}
		}
		if !s.Held() {
			j.Holder = nil
			return
		}
		b.setHolder(j, s)
	})
}

func (b *Board) setHolder(j *Job, s control.State) {
	h := &Holder{Label: s.Holder, Renewed: ms(s.Renewed), Until: ms(s.Renewed.Add(s.Lease)), Since: ms(s.Renewed)}
	if s.Run != nil {
		h.Since = ms(s.Run.Started)
	}
	p := b.findProcess(func(p *process) bool { return p.logStream == s.Holder })
	if p != nil {
		h.Environment = p.ID
	}
	before := j.Holder
	j.Holder = h
	if p == nil || p.run == nil || p.run.Invoked == 0 || h.Since < p.run.Invoked {
		return // it is the lock of an earlier run in this process, or of one that Lambda has not reported yet
	}
	if s.Prev != nil && s.Prev.Ended.IsZero() && p.run.TookOver == 0 { // the former holder did not release it
		b.touch(p.run)
		if former := b.lastRun(func(r *Run) bool { return r.Job == s.Job && r.Token != 0 && r.Token < s.Token }); former != nil {
			p.run.TookOver = former.Token
		}
	}
	if p.run.Acquired == 0 {
		b.setAcquired(p.run, s.Token, time.UnixMilli(h.Since))
	} else if before != nil && before.Environment == h.Environment && h.Renewed > before.Renewed {
		b.mark(p.run, "renewed", s.Renewed, "the lease was renewed")
	}
}

// setAcquired notes that a run holds the lock. Both the lock's item and the run's log say so;
// the first one counts.
func (b *Board) setAcquired(r *Run, token int64, at time.Time) {
	if r.Acquired != 0 {
		return
	}
	b.touch(r)
	r.Acquired, r.Token = ms(at), token
	if j := b.job(r.Job); j != nil {
		j.Token = max(j.Token, token)
	}
}

// ObserveRequest takes a request to DynamoDB that was answered. It belongs to the run that
// sent it, which may have ended since.
func (b *Board) ObserveRequest(c endpoint.Call) {
	b.change(func() {
		p := b.findProcess(func(p *process) bool { return p.caller == c.Caller })
		if p == nil {
			return
		}
		run, j := b.lastRun(func(r *Run) bool { return r.Environment == p.ID && r.Began <= ms(c.Sent) }), b.job(p.Job)
		switch {
		case run == nil || len(c.Writes) == 0 && !c.Stale:
		case c.Refused == "":
			b.addWrite(p, run, c)
		// The lease's own renewal may also come between a transaction and its answer: a
		// write is stale only if there is a newer token.
		case c.Stale && j != nil && run.Token < j.Token:
			what := cmp.Or(c.What(), "a place to go on from")
			b.view.Counts.Refused++
			b.mark(run, "refused", c.At, what)
			b.say(c.At, run.Job, run.Environment, "refused", fmt.Sprintf("the table REFUSED the write of %s: its token %d is not the newest", what, run.Token))
		}
	})
}

// addWrite counts copies of a transaction once: a process that was cut off sends it again and
// again, and then all of them arrive.
func (b *Board) addWrite(p *process, run *Run, c endpoint.Call) {
	if c.Request != "" {
		if c.Request == p.written {
			return
		}
		p.written = c.Request
		run.commits++
		if j := b.job(p.Job); j != nil {
			j.commits = max(j.commits, run.commits)
		}
	}
	b.view.Counts.Writes++
	b.mark(run, "wrote", c.At, c.What()+" written")
}

// SetCutOff notes that an environment is cut off from DynamoDB, or no longer is.
func (b *Board) SetCutOff(id string, cut bool) {
	b.change(func() {
		p := b.process(id)
		if p == nil {
			return
		}
		now := time.Now()
		p.Cut = cut
		text := "reached DynamoDB again: what it had sent arrives now"
		if cut {
			b.beginSpan(p, "cut", now)
			text = "cut off from DynamoDB: its requests get no answer"
		} else {
			b.endSpan(p.run, "cut", now)
		}
		b.say(now, p.Job, id, "you", text)
	})
}

// AddSent notes that a process has sent a write that has not arrived.
func (b *Board) AddSent(id, what string) {
	b.change(func() {
		if p := b.process(id); p != nil && p.run != nil {
			b.mark(p.run, "sent", time.Now(), what)
			b.say(time.Now(), p.Job, id, "", "has sent "+what+", which is still on its way")
		}
	})
}
