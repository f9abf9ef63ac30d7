package board

import (
	"cmp"

	"github.com/solotick/solotick/events"
)

// AddPastRun adds the tick of a run that ended before the playground started. Add the oldest run
// first.
func (b *Board) AddPastRun(r events.RunEnded) {
	b.changeJob(r.Job, func(j *JobView) { j.strip.AddRun(r) })
}

// tickOf returns the tick that a run processes, which can differ from the tick in its event.
func tickOf(r *Run) Tick {
	t := Tick{Time: r.Tick, Simulated: r.Simulated, Badge: badgeOf(r.Outcome), Why: r.Why, Run: r.Name, Forced: r.forced}
	if r.Result != nil {
		t.Time = cmp.Or(ms(r.Result.RunsTick), r.Tick)
		t.Forced = r.Result.Forced
	}
	return t
}

// recentTicks returns the states of a job's recent ticks, newest first. The mutex must be held.
func (b *Board) recentTicks(j *JobView) []Tick {
	var running []Tick
	for _, p := range b.processes {
		if r := p.run; p.Job == j.Name && r != nil && r.Tick != 0 && r.Acquired != 0 {
			running = append(running, tickOf(r))
		}
	}
	return j.strip.Ticks(running...)
}
