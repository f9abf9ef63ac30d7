package board

import (
	"cmp"
	"slices"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/deployed/health"
	"github.com/solotick/solotick/lockkit/singleton"
)

// maxTicks is how many ticks the board keeps per job. It allows for a backfill of one month.
const maxTicks = 40

// Tick is the state of one of a job's recent ticks.
type Tick struct {
	Time      int64  `json:"time"`
	Simulated bool   `json:"played"` // the tick is a simulated date
	Badge     Badge  `json:"look"`
	Why       string `json:"why"`
	Run       string `json:"run"` // name of the run that explains the state, if the board has seen it
	// Incomplete is set if the tick was completed, but skipped items or left work.
	Incomplete bool `json:"incomplete,omitempty"`

	forced bool
}

func (t Tick) same(other Tick) bool { return t.Time == other.Time && t.Simulated == other.Simulated }

// AddPastRun adds the tick of a run that ended before the playground started. Add the oldest run
// first.
func (b *Board) AddPastRun(r events.RunEnded) {
	b.changeJob(r.Job, func(j *Job) {
		j.recordTick(Tick{Time: ms(cmp.Or(r.RunsTick, r.Tick)), Badge: badgeOf(r.Outcome), Why: r.Error, forced: r.Forced}, r.Outcome)
	})
}

// tickOf returns the tick that a run processes, which can differ from the tick in its event.
func tickOf(r *Run) Tick {
	t := Tick{Time: r.Tick, Simulated: r.Simulated, Badge: badgeOf(r.Outcome), Why: r.Why, Run: r.Name, forced: r.forced}
	if r.Result != nil {
		t.Time = cmp.Or(ms(r.Result.RunsTick), r.Tick)
		t.forced = r.Result.Forced
	}
	return t
}

// recordTick stores the outcome of a tick's run, and forgets the tick that has gone longest
// without a run.
func (j *Job) recordTick(t Tick, outcome string) {
	if t.Time == 0 {
		return
	}
	if i := slices.IndexFunc(j.ticks, t.same); i >= 0 {
		declined := []singleton.Outcome{singleton.Duplicate, singleton.Superseded, singleton.Skipped, singleton.Queued, singleton.Paused}
		staysDone := j.ticks[i].Badge.Kind == "done" && !t.forced && !t.Simulated
		if slices.Contains(declined, singleton.Outcome(outcome)) || staysDone {
			return // the run did not change the tick's state
		}
		j.ticks = slices.Delete(j.ticks, i, i+1)
	}
	j.ticks = append(j.ticks, t)
	j.ticks = j.ticks[max(len(j.ticks)-maxTicks, 0):]
}

// recentTicks returns the states of a job's recent ticks, newest first. The mutex must be held.
func (b *Board) recentTicks(j *Job) []Tick {
	ticks := slices.Concat(j.ticks, j.listedTicks())
	indexOf := func(t Tick) int {
		if i := slices.IndexFunc(ticks, t.same); i >= 0 {
			return i
		}
		ticks = append(ticks, t)
		return len(ticks) - 1
	}
	if j.Done != 0 {
		indexOf(Tick{Time: j.Done})
	}
	if j.Chain != nil {
		indexOf(Tick{Time: j.Chain.Tick})
	}
	for i, t := range ticks {
		ticks[i] = j.withLockState(t)
		ticks[i].Incomplete = j.isIncomplete(ticks[i])
	}
	for _, p := range b.processes {
		if r := p.run; p.Job == j.Name && r != nil && r.Tick != 0 && r.Acquired != 0 {
			running := tickOf(r)
			running.Badge = Badge{Symbol: "●", Text: "running"}
			running.Why = ""
			i := indexOf(running)
			ticks[i] = running
		}
	}
	slices.SortStableFunc(ticks, func(a, b Tick) int { return cmp.Compare(b.Time, a.Time) })
	return ticks
}

// withLockState adds what the lock item and the list of unfinished work know about a tick
// to the outcome of the tick's last run.
func (j *Job) withLockState(t Tick) Tick {
	tick := time.UnixMilli(t.Time)
	listed := slices.IndexFunc(j.unfinished, func(e health.Entry) bool { return e.Includes(tick) })
	gap := slices.IndexFunc(j.unfinished, func(e health.Entry) bool {
		return e.Includes(tick) && (e.Kind == health.KindGap || e.Kind == health.KindWorkLeft)
	})
	closure, closed := j.shown.Closures.Of(tick)
	switch {
	case t.Simulated: // simulated dates use another lock
	case t.forced && t.Badge.Kind == "done":
		t.Badge.Text = "rerun"
	case t.Badge.Kind == "done":
	case j.Chain != nil && j.Chain.Tick == t.Time:
		t.Badge = Badge{Kind: "other", Symbol: "»", Text: j.Chain.Status}
		if j.Problem != "" {
			t.Badge.Kind = "failed"
			t.Badge.Symbol = "✕"
			t.Why = j.Problem
		}
	case t.forced, t.Time > j.Done:
	case gap >= 0:
		t.Badge = Badge{Kind: "other", Symbol: "!", Text: "gap"}
		t.Why = j.unfinished[gap].Text() + "."
	case t.Time > 0 && t.Time <= j.firstStart:
		t.Badge = Badge{Kind: "other", Symbol: "!", Text: "gap"}
		t.Why = "No run covers this tick."
	case closed && listed < 0:
		t.Badge = Badge{Kind: "other", Symbol: "=", Text: "closed"}
		t.Why = "Closed by " + closure.By + ": " + closure.Reason
	case t.Time == j.Done:
		t.Badge = badgeOf(string(singleton.Completed))
		t.Why = ""
	case j.catchesUp && listed < 0:
		t.Badge = Badge{Kind: "other", Symbol: "=", Text: "covered"}
		t.Why = "A later tick covered its interval."
	}
	return t
}
