// Package e2e deploys the sample stack to an AWS emulator and tests its schedules, functions,
// queues and roles. It also deploys the CDK samples of the guides. Run it with `make e2e`. Its AWS
// requests go only to loopback addresses. `make e2e-verify` rehearses `make verify-aws` in the same way.
//
// # Emulator limits
//
// ministack 1.5.33, with the patches in .ci/ministack, differs from AWS in these ways:
//
//   - It stores metric filters but does not evaluate them, so alarms never fire. The construct
//     tests cover both.
//   - It retries a failed run after one and two seconds instead of minutes. A dead letter
//     always reports three attempts. Scheduler delivers each tick once.
//   - It does not freeze processes, and each invocation has a separate log stream. `solotick
//     check` skips the thaw check. `solotick up` does emulate freezing.
//   - Its recursive loop detection ignores Go functions, so the RecursiveLoop setting is untested.
//   - It enforces role policies and their conditions, but not function policies or a role's trust
//     in a service. It authorizes a transaction per table, which is our reading of the AWS
//     documentation. `solotick check` verifies this on AWS.
package e2e
