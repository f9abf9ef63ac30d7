package board

import (
	"cmp"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/toolkit/webui"
)

// AddPastRun adds the tick of a run that ended before the playground started. Add the oldest run
// first.
func (b *Board) AddPastRun(r events.RunEnded) {
	b.changeJob(r.Job, func(j *JobView) { j.record(webui.TickOf(r), r.Outcome) })
}

// record stores the outcome of a tick's run.
func (j *JobView) record(t Tick, outcome string) {
	if t.Badge.Kind == "failed" {
		t.Error = t.Why
	}

	if t.Simulated {
		j.simulatedStrip.Record(t, outcome)
		return
	}
	j.strip.Record(t, outcome)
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

// withTicks returns a copy of a job for a viewer, with its recent ticks. The mutex must be held.
func (b *Board) withTicks(j *JobView) JobView {
	var running, simulating []Tick
	for _, p := range b.processes {
		switch r := p.run; {
		case p.Job != j.Name, r == nil, r.Tick == 0, r.Acquired == 0:
		case r.Simulated:
			simulating = append(simulating, tickOf(r))
		default:
			running = append(running, tickOf(r))
		}
	}

	shown := *j
	shown.Ticks = j.strip.Ticks(running...)
	shown.OmitsTicks = j.strip.Truncated()
	shown.Simulated = j.simulatedStrip.Ticks(simulating...)
	shown.OmitsSimulated = j.simulatedStrip.Truncated()
	shown.strip = webui.Strip{}
	shown.simulatedStrip = webui.Strip{}
	return shown
}
