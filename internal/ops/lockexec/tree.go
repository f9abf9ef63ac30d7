package lockexec

// tree is a command and the descendants that the system can find. It excludes daemons,
// which have called setsid. A tree is not safe for concurrent use.
type tree interface {
	// track records the current descendants, so that they can be found after their parents exit.
	track()
	// gone reports whether all processes have exited.
	gone() bool
	// leftovers names the processes that remain after the command has exited. It omits and kills each
	// sleep whose parent is gone, as after a canceled watchdog. No work follows that sleep, and it
	// could keep another process's input open.
	leftovers() (names []string)
	// terminateUninterrupted sends SIGTERM to the processes that Ctrl-C does not reach.
	terminateUninterrupted()
	// terminate sends SIGTERM to the processes that have not received it yet.
	terminate()
	// kill kills all processes, and names those that still exist after killTimeout.
	kill() (survivors []string)
}

// noSearch implements the methods of a tree that cannot follow individual processes.
type noSearch struct{}

func (noSearch) track() {}

func (noSearch) terminateUninterrupted() {}
