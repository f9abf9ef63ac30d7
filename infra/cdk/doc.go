// Package cdk has the constructs that deploy singleton jobs, for CDK apps in Go:
//
//   - [NewLockTable] makes the table that holds the locks, or takes one that
//     exists ([LockTableFromName]).
//   - [NewSingletonJob] deploys one job by its [job.Spec]: function, schedule,
//     dead-letter queues, log group, role and metrics. It makes the function from a
//     folder with a bootstrap, or works around one that you have, which may be in
//     another language than Go ([Wrapper]).
//   - [NewObserver] makes the function that keeps the jobs' history and looks for
//     missed ticks. It builds it too, which needs Go where the app is synthesised.
//   - [NewMonitoring] adds alarms and a dashboard for jobs.
//   - [NewManifest] lets the operator's commands find the jobs, by the stack's name.
//   - [NewCheckRole] makes the role with which a pipeline proves the deployment.
//   - [NewFunction] makes another function in the same way, such as a consumer of
//     the jobs' events.
//
// [Hosting] is what an account asks of all of them: a key, a VPC, a permissions
// boundary, tags.
//
// `solotick new` writes an app of 50 lines with all of them, in a module of its own
// beside the jobs': so their functions do without the CDK and its versions.
//
// They know nothing of this repository's own jobs. A mistake is an error that
// names it, not a panic: check every error before you synthesise.
//
// # What a job's role may do
//
// Exactly what its lock needs: UpdateItem, GetItem and ConditionCheckItem on the
// items of the lock table whose partition key is "LOCK#" and the name of the job,
// writing to its own log group, and PutEvents on the one bus from the one source.
// What a job does to its own data you grant to [SingletonJob.Function].
//
// # What is left out on purpose
//
// Reserved concurrency. It would queue ticks for hours behind a run that is slow,
// and a deploy fails in an account with few free executions. The lock keeps runs
// apart, and lets a tick go that came too late.
//
// Replicas of the lock table. A replica in another Region is written later, so
// two Regions could grant one lock at once.
package cdk
