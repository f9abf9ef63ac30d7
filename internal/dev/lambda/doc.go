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
// # Differences from Lambda
//
//   - There are no CPU or memory limits. Functions share the host's files, user and network.
//   - There are no extensions, layers, versions, aliases, response streaming, provisioned
//     concurrency, function URLs or X-Ray. Logs go to the observer.
//   - The size of the variables is not limited, because local settings add to it.
//   - An init error fails the invocation. Lambda retries the init once.
//   - Idle environments last until Close. Lambda removes them after minutes.
//   - A throttled event runs as soon as an environment is free. Lambda backs off for up to
//     five minutes.
//   - Recursive invocations are not limited. By default, Lambda stops such loops.
//   - Queued events and dead letters are kept only in memory.
//
// # Process cleanup
//
// Each environment has its own process group. Killing an environment also kills its
// descendants, and on Linux this includes those in other sessions.
//
// The runner is the process that hosts the [Service]. If the runner dies on Linux, the kernel
// kills the functions but not their descendants. On macOS, a function exits when its next
// Runtime API call fails, or on SIGHUP if it is frozen. Other systems are not supported.
//
// # Functions that invoke functions
//
// A local function can invoke itself. Under solotick up, it can also invoke another job. The command
// solotick invoke waits for asynchronous invocations, and exits with 1 if one fails every attempt.
// Unlike Lambda, solotick does not stop a recursive loop.
package lambda
