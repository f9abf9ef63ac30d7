// Package wrapper makes a singleton job of a function in any language, unchanged. Lambda
// starts it in front of the command line of the function's own runtime, which becomes its
// child, and it stands between the two: the runtime gets an event only while the job holds
// its lock. What is not to run (a tick that is done, another run that lives, a pause) never
// reaches it.
//
// # What holds
//
//   - The function gets the event and Lambda's headers as they are, but for the deadline,
//     which is the end of the time for the work, and a tick of null where the run has none.
//   - When the lease is lost, when the run is asked to stop or when its time is up, the
//     runtime is killed with all that it has started, before another run can have the lock.
//     The process ends after that, and Lambda makes a new one.
//   - A wrapper that is killed takes the runtime with it. What that has started ends with
//     Lambda's environment.
//   - Lambda is asked for an event only when the runtime asks. So what Lambda sees of an
//     init, of its errors and of a freeze is what it would see of the runtime alone.
//
// # What does not
//
//   - Threads, promises and processes that a function leaves behind when it returns go on
//     with the next event, and without the lock.
//   - Only Linux can kill the runtime with the wrapper, and find what has left the runtime.
//
// # The answer
//
// Lambda gets the [singleton.Result] of the run, with what the function has returned in the
// field response. An error keeps the type and the stack that the runtime gave it; its
// message is that of the run.
package wrapper
