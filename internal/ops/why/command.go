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

// command builds a solotick command for this job.
func (f *Facts) command(command string, flags ...string) Command {
	return Command{line: f.FormatCommand(append([]string{command, f.Spec.Name}, flags...)...)}
}

// runCommand builds a command that runs the job. It uses exec if the job has no known function.
func (f *Facts) runCommand(flags ...string) Command {
	if !f.Deployed {
		return Command{line: f.command("exec", flags...).line + " -- COMMAND", runs: true}
	}
	return Command{line: f.command("run", flags...).line, runs: true}
}

// rerun builds a command that runs the tick again. With force, the command runs even a
// completed tick. rerun omits --tick if the command would reject it: no command accepts a
// future tick, and exec does not accept a completed tick.
func (f *Facts) rerun(force bool) Command {
	if f.Tickless {
		return f.runCommand()
	}
	var flags []string
	if !f.Tick.IsZero() && !f.Tick.After(f.Now) && (f.Deployed || f.State.Tick.Before(f.Tick)) {
		flags = []string{"--tick", f.Tick.UTC().Format(time.RFC3339Nano)}
	}
	if force && f.Deployed { // exec has no such flag
		flags = append(flags, "--force")
	}
	return f.runCommand(flags...)
}
