package advice

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/simulation"
)

// This file supports the tests that choose each command themselves, and check its output.

// afterSteps calls test after the healthy ticks of 02:00 and 03:00, and further steps of a script.
func afterSteps(t *testing.T, kind jobKind, steps string, test func(incident)) {
	t.Helper()
	withJob(t, kind, func(in incident) {
		in.playSteps("tick tick " + steps)
		test(in)
	})
}

func (in incident) playSteps(steps string) {
	for word := range strings.FieldsSeq(steps) {
		in.playStep(parseStep(in.sim.T, word))
	}
}

// start runs a command in the background, and returns after a second.
func (in incident) start(line string) {
	in.sim.Go(func() { in.sim.Want(0, line) })
	in.sim.Pass(time.Second)
}

// lastCommand returns the last command that an output tells the operator to run.
func (in incident) lastCommand(out simulation.Output) string {
	in.sim.Helper()
	commands := in.operator.instructions(out.Stdout + out.Stderr)
	if len(commands) == 0 {
		in.sim.Fatalf("no command in:\n%s", out)
	}
	return commands[len(commands)-1].line
}

// wantWrites checks how often the handler has written each row of the ticks.
func (in incident) wantWrites(want int, ticks hours) {
	in.sim.Helper()
	writes := in.job.store.snapshot().writes
	for _, r := range ticks.rows() {
		if writes[r] != want {
			in.sim.Errorf("row %d has %d writes, want %d", r, writes[r], want)
		}
	}
}

// wantRows checks that the ticks' rows are in both forms of the job's output.
func (in incident) wantRows(ticks hours) {
	in.sim.Helper()
	data := in.job.store.snapshot()
	for _, r := range ticks.rows() {
		if !data.table[r] || !data.isPublished(r) {
			in.sim.Errorf("row %d is missing", r)
		}
	}
}

// wantNoAdvice checks that a report has no command for the operator, after the observer has received all events.
func (in incident) wantNoAdvice(line string) {
	in.sim.Helper()
	in.sim.Settle()
	if commands := in.operator.instructions(in.sim.Shell(line).Stdout); len(commands) > 0 {
		in.sim.Errorf("%s advises %v", line, commands)
	}
}

func (in incident) wantAbsent(out simulation.Output, texts ...string) {
	in.sim.Helper()
	for _, text := range texts {
		if strings.Contains(out.String(), text) {
			in.sim.Errorf("unexpected %q in:\n%s", text, out)
		}
	}
}
