package why

import "time"

// Command is a suggested command line. The zero value means no command.
type Command struct {
	line string
	runs bool // the command runs the job, so it may have prerequisites
}

// String returns the line.
func (c Command) String() string { return c.line }

// MarshalText returns the line.
func (c Command) MarshalText() ([]byte, error) { return []byte(c.line), nil }

// typed builds a solotick command for this job.
func (f *Facts) typed(command string, flags ...string) Command {
	return Command{line: f.Typed(append([]string{command, f.Spec.Name}, flags...)...)}
}

// toRun builds a command that runs the job. It uses exec if the job has no known function.
func (f *Facts) toRun(flags ...string) Command {
	if !f.Deployed {
		return Command{line: f.typed("exec", flags...).line + " -- COMMAND", runs: true}
	}
	return Command{line: f.typed("run", flags...).line, runs: true}
}

// rerun builds a command that runs the tick again. With force, it does so even if the tick is
// done. It omits a tick that would be rejected: a future tick, or a completed tick for exec.
func (f *Facts) rerun(force bool) Command {
	if f.Tickless {
		return f.toRun()
	}
	var flags []string
	if !f.Tick.IsZero() && !f.Tick.After(f.Now) && (f.Deployed || f.State.Tick.Before(f.Tick)) {
		flags = []string{"--tick", f.Tick.UTC().Format(time.RFC3339Nano)}
	}
	if force && f.Deployed { // exec has no such flag
		flags = append(flags, "--force")
	}
	return f.toRun(flags...)
}
