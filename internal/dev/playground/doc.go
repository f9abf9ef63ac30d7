// Package playground runs a project's jobs locally. Functions run as real processes under a
// Lambda emulator, with DynamoDB, an event bus and run history. A web UI displays the runs and
// injects faults.
//
// One loopback address serves the web UI and all emulated services. Operator commands work
// against it if AWS_ENDPOINT_URL is set to that address. Requests for other AWS services are
// rejected, unless the user chooses a profile to forward them to.
//
// # Local runs
//
// These details add to docs/local.md.
//
//   - `solotick up` runs the observer every five seconds.
//   - On two idle 2 GHz cores, `make bench-saved` measured a Go rebuild at 3.5 seconds for one job,
//     and 5 seconds for 20.
//   - `solotick invoke` runs a job without waiting for its upstream jobs.
//   - The web UI lists a job under "Not set up" if its interpreter or packages are missing.
//   - To provoke races, use the flags --speed, --lease, --slow and --page.
//   - You need not set environment variables that name tables. For example, if a job passes
//     "STOCK_TABLE" to solotick.Table, solotick sets that variable to the local table "stock".
//   - A function can invoke itself or another job. Package internal/dev/lambda has the details.
//   - In --command JOB=COMMAND, JOB can be the path of the job's settings file, such as
//     digest/job.json. The command then runs in that file's directory.
//   - A rebuild starts a new process, so attach your debugger again after you save a file.
//   - If a debugger is not allowed to attach, check that /proc/sys/kernel/yama/ptrace_scope is 0 or
//     1.
//   - A service module of the AWS SDK for Go from before 15 November 2023 fails with "not found:
//     ComputePayloadHash". Run the `go get` command that the warning prints.
//
// If a template does not use solotick yet, its local runs differ from AWS in two ways:
//
//   - If the timeout is under 6 seconds, solotick raises it locally and warns you. Raise it in the
//     template before you deploy.
//   - A trigger with a constant input always takes the lock locally. On AWS, it does so only if you
//     set SOLOTICK_INPUTS. `solotick up` prints the value to use. If the input contains ARNs, take
//     the value from `solotick scan` instead, because local ARNs differ.
package playground
