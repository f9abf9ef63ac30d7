package lockexec

// tree is a command and the descendants that the system can find. It excludes daemons,
// which have called setsid. A tree is not safe for concurrent use.
type tree interface {
	// track records the current descendants, so that they can be found after their parents exit.
	track()
	// gone reports whether all processes have exited.
	gone() bool
	// filters names the processes whose standard input is a pipe that the command created. If
	// starting is true, a new process may still become a filter.
	filters() (names []string, starting bool)
	// killWatchdogs kills background jobs that are waiting in sleep. It may need several calls.
	killWatchdogs()
	// terminateUninterrupted sends SIGTERM to the processes that Ctrl-C does not reach.
	terminateUninterrupted()
	// terminate sends SIGTERM to the processes that have not received it yet.
	terminate()
	// kill kills all processes, and names those that still exist after killTimeout.
	kill() (survivors []string)
}

// noSearch implements the methods of a tree that cannot inspect individual processes.
type noSearch struct{}

func (noSearch) track() {}

func (noSearch) filters() (names []string, starting bool) { return nil, false }

func (noSearch) killWatchdogs() {}

func (noSearch) terminateUninterrupted() {}
