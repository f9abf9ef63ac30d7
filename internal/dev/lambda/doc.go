// Package lambda emulates AWS Lambda. It runs unmodified functions as local processes and
// serves the Runtime API on loopback. Use it to test crashes, timeouts, freezes and duplicate
// deliveries; see [Service.Kill] and [Service.Freeze]. It is not a sandbox or a load
// generator.
//
// # Emulated behavior
//
//   - Each environment is a process. The most recently used idle environment is chosen first.
//     At [Function.MaxEnvironments], synchronous calls are throttled and asynchronous events
//     wait.
//   - An environment is frozen with SIGSTOP between invocations.
//   - A timeout sends SIGKILL, and late responses are rejected. A timeout or exit causes a
//     cold start. A handler error does not.
//   - An init that exceeds [Options.InitTimeout] is retried once, within the invocation's
//     timeout.
//   - Failed asynchronous events are retried with the same request ID, then dead-lettered.
//   - A function sees only Lambda's variables and [Function.Env].
//
// The emulator has no layers, versions or aliases, and sends logs to the observer.
// docs/limits.md#differences-from-aws lists the other differences from Lambda.
//
// # Process cleanup
//
// Each environment has its own process group. Killing an environment also kills its
// descendants, and on Linux this includes those in other sessions.
//
// The runner is the process that hosts the [Service]. If the runner dies on Linux, the kernel
// kills the functions but not their descendants. On macOS, a guard process kills each function's
// process group. Other systems are not supported.
package lambda
