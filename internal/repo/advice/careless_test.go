package advice

import (
	"regexp"
	"strconv"
)

// This file has the actions of a careless operator, who passes --yes, reuses outdated commands and abandons ranges.

// acceptDiscard accepts that a discarded rerun starts again at its first page, as the last command has warned.
func (o *operator) acceptDiscard() {
	if hour, found := o.discardedHour(o.lastRunOutput); found {
		o.audit.allowRepeat(o.job.store.snapshot(), hours{hour, hour})
	}
}

// runResumeCommand runs a --resume command that a failed command has printed. Age 0 selects the newest.
func (o *operator) runResumeCommand(age int) {
	line, ticks := o.resumeCommand(age)
	if line == "" {
		return
	}

	before := o.job.store.snapshot()
	out := o.run(instruction{line: line, mayRepeat: true})
	o.audit.allowRepeat(before, ticks) // if the command fails, the advice finishes the requested range
	o.audit.exemptCoveredTicks(before, ticks)
	o.acceptDiscard()

	table := o.job.store.snapshot().table
	for _, r := range ticks.rows() {
		if out.Code == 0 && !table[r] {
			o.missingAfterResume = append(o.missingAfterResume, r)
		}
	}
}

// forceRestOfRange forces the ticks after the failed tick of the last range.
func (o *operator) forceRestOfRange() {
	if _, ticks := o.resumeCommand(0); ticks.first < ticks.last {
		o.runOwnCommand("yesrange", ticks.first+1)
	}
}

var (
	printedResumeCommand = regexp.MustCompile(`run:\n\s*(solotick .*--resume .*)`)
	hourInCommand        = regexp.MustCompile(`T(\d\d):\d\d:`)
)

// resumeCommand returns a --resume command that a failed command has printed, and its ticks. Age 0 selects the
// newest. The line is empty if no command has failed.
func (o *operator) resumeCommand(age int) (line string, ticks hours) {
	all := printedResumeCommand.FindAllStringSubmatch(o.sim.Transcript(), -1)
	if len(all) == 0 {
		return "", hours{}
	}

	line = all[max(len(all)-1-age, 0)][1]
	times := hourInCommand.FindAllStringSubmatch(line, -1)
	ticks.first, _ = strconv.Atoi(times[0][1]) // the pattern matches only digits
	ticks.last, _ = strconv.Atoi(times[len(times)-1][1])
	return line, ticks
}
