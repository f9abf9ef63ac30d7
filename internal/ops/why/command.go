package why

import "time"

// Command is a line to type. The zero value is none.
type Command struct {
	line string
	runs bool // the job, so what would refuse the run has to be done before
}

// String returns the line.
func (c Command) String() string { return c.line }

// MarshalText returns the line.
func (c Command) MarshalText() ([]byte, error) { return []byte(c.line), nil }

// typed is the command line for this job.
func (f *Facts) typed(command string, flags ...string) Command {
	return Command{line: f.Typed(append([]string{command, f.Spec.Name}, flags...)...)}
}

// toRun is a command line that runs the job. Where only locks are known it is that of a
// program of the operator's own.
func (f *Facts) toRun(flags ...string) Command {
	if !f.Deployed {
		return Command{line: f.typed("exec", flags...).line + " -- COMMAND", runs: true}
	}
	return Command{line: f.typed("run", flags...).line, runs: true}
}

// rerun is the command line that runs the tick again, done or not if force is set. No run
// takes a tick that lies ahead, and exec none that is older than the last one done: without
// those the job runs outside its ticks.
func (f *Facts) rerun(force bool) Command {
	var flags []string
	if !f.Tick.IsZero() && !f.Tick.After(f.Now) && (f.Deployed || f.State.Tick.Before(f.Tick)) {
		flags = []string{"--tick", f.Tick.UTC().Format(time.RFC3339Nano)}
	}
	if force && f.Deployed { // exec has no such flag
		flags = append(flags, "--force")
	}
	return f.toRun(flags...)
}
