package acceptance

// This file follows the last steps of docs/moves.md, which moves and repairs share.

import (
	"slices"
	"strings"
	"time"

	"github.com/solotick/solotick/internal/monitor/health"
)

// tickOf returns the time in the event of a due time, as the function's log shows it.
func (d *drill) tickOf(due time.Time) time.Time {
	if d.f.Scheduler || d.inStack {
		return due
	}
	return due.Add(d.RuleSecond)
}

func (d *drill) setLastTick(due time.Time) {
	if !d.status().Done.Before(due) {
		return
	}

	names := d.names()
	names["LAST"] = utcText(d.tickOf(due))

	skip := d.moveSection("Set the last completed tick").next("--skip", names)
	if failure := d.try(skip, "appears to have crashed"); failure != "" {
		d.do(quotedCommand(failure))
		d.do(skip)
	}
	d.marked = due
	d.try(quotedCommand(d.output), health.ErrNothingToClose.Error())
}

func (d *drill) finishMove() {
	d.wait()
	s := d.moveSection("Finish the move")
	got := d.readStatus(s.next("status", d.names()))
	if d.catchesUp() && d.wrongSource == "" && got.Done.Truncate(time.Minute).After(d.data.lastDone()) && got.Done.After(d.marked) {
		d.problem("status shows the tick %v, but the work ends at %v", got.Done, d.data.lastDone())
	}

	d.checkEarlierPause()
	d.do(s.next("resume", d.names()))

	lost := d.data.audit().lost
	if d.catchesUp() {
		lost = slices.DeleteFunc(lost, d.marked.Before)
	}
	rerun := s.next("run", d.names())
	for len(lost) > 0 {
		n := 1
		for n < len(lost) && len(d.data.dues(lost[n-1], lost[n])) == 1 {
			n++
		}
		d.do(strings.NewReplacer("START", utcText(lost[0]), "END", utcText(lost[n-1].Add(59*time.Second))).Replace(rerun))
		lost = lost[n:]
	}
}

// checkEarlierPause checks that a job that was paused before the procedure still does not run.
func (d *drill) checkEarlierPause() {
	if !d.wasPaused {
		return
	}

	before := d.data.lastDone()
	d.passTick()
	if d.data.lastDone().After(before) {
		d.problem("the job was paused before the procedure, but has run")
	}
}
