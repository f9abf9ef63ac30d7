// Package wrapper runs an unchanged Lambda function in any language under a lock. Lambda starts
// the wrapper with the runtime's command line. The wrapper starts the runtime as its child and
// proxies the Runtime API, so a scheduled event reaches the handler only while the lock is held.
//
// # Modes
//
// By default the function is adopted: the handler receives each event byte for byte, and the
// caller receives the handler's response or error. Package trigger decides which events take a lock.
// The wrapper only removes the marker of a forced run or a continuation, and sets the time of a
// resumed tick. Package adopt has the rules for invalid settings and for outcomes.
//
// If SOLOTICK_SPEC names a job, every event is a run of that job. The event's tick field is set
// to the run's tick, and the caller receives a [singleton.Result] as JSON.
//
// # Guarantees
//
// docs/languages.md#lost-leases-stops-and-timeouts says when the wrapper kills the runtime. In addition:
//
//   - The wrapper asks for the first event only after the runtime does, so Lambda sees the
//     runtime's own initialization time and errors.
//   - If an on-demand runtime fails to start again in the same environment, the event fails with
//     that error, and its tick has a failed run.
//   - An extension inside the runtime keeps receiving invocations after the runtime is restarted.
//   - It needs no prctl, root user or writable file, and at most 1,024 file descriptors. Only
//     the detection of a repeated failed start uses a temporary file.
package wrapper
