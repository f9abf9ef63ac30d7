package health

import (
	"fmt"
	"time"

	"github.com/solotick/solotick/internal/base/phase"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

// Step is a sentence and the arguments of a solotick command: the verb, a job and flags. A command
// with the flag --table must not also select a stack.
type Step struct {
	Text string
	Args []string
}

// MoveProgress explains how to give a job the progress of the lock that it had before a rename. The
// steps work in the current state of both locks, in order. The text is empty if there is no progress.
func MoveProgress(name string, renamed, old control.State, now time.Time) (text string, steps []Step) {
	if old.Tick.IsZero() {
		return "", nil
	}
	text = fmt.Sprintf("If %s replaces the job with the lock %s, ", name, old.Job)
	lacks := "that job's progress up to tick " + formatTime(old.Tick)
	onOld := func(text, verb string, flags ...string) {
		steps = append(steps, Step{Text: text, Args: append([]string{verb, old.Job, "--table", old.Table, "--reason", "rename"}, flags...)})
	}
	onNew := func(text, verb string, flags ...string) {
		steps = append(steps, Step{Text: text, Args: append([]string{verb, name}, flags...)})
	}
	started := renamed.Held() || renamed.Cursor != "" || len(renamed.Partitions) > 0
	switch {
	case !renamed.Tick.IsZero():
		return text + "it has completed a tick without " + lacks + ", and may have repeated earlier work.", nil
	case started:
		text += "it has started without " + lacks + ", and can repeat earlier work."
	default:
		text += "it lacks " + lacks + ", so its first run can repeat earlier work."
	}
	if started && !renamed.Rests {
		onNew("Pause it:", "pause", "--reason", "rename")
	}
	switch {
	case Holder(renamed, now) == phase.Dead:
		onNew("Release its crashed run:", "release", "--reason", "rename")
	case renamed.Held() || Phase(renamed, now) == phase.Running:
		onNew("Stop its run, and wait until the lock is free:", "stop")
	}
	if len(renamed.Partitions) > 0 { // a partitioned tick cannot change its interval
		onNew("Skip its first tick:", "progress", "--skip", "--reason", "rename")
		onNew("Resume it:", "resume")
		afterOld := old.Tick.Truncate(time.Second).Add(time.Second)
		onNew("Run the ticks that the old job did not complete:", "run", "--from", exactTime(afterOld), "--to", exactTime(renamed.CursorTick), "--force")
		return text, steps
	}
	if renamed.Cursor != "" || renamed.Held() {
		onNew("Discard its position:", "progress", "--clear-cursor", "--reason", "rename")
	}
	if Holder(old, now) == phase.Dead {
		onOld("Release the old job's crashed run:", "release")
	}
	if len(old.Partitions) > 0 {
		onOld("The old job's partitions cannot move. Unless you restore its trigger, skip their tick, which leaves a gap that `status` shows:", "progress", "--skip")
	}
	copies := "Copy the progress:"
	if Holder(old, now) != phase.Dead && old.Held() {
		copies = "After the old job's run has ended, copy the progress:"
	}
	onNew(copies, "progress", "--start-from", old.Job, "--reason", "rename")
	if started {
		onNew("Resume the job:", "resume")
	}
	return text, steps
}
