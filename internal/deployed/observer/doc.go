// Package observer records job history, continues long jobs and sends alerts. It needs no lock.
//
// It stores every event from the bus, and tolerates duplicates and reordering. A full check, every
// ten minutes, looks for missed ticks (see package overdue). A long job is a job with FinishWithin.
// The observer invokes it again until its tick is completed, and checks that tick every minute.
//
// The observer does not continue a long job that bypasses the lock. If the trigger of an upstream
// job is deleted, the observer can report the jobs that run after it as failing.
//
// # Long jobs after a deployment
//
// After a deployment of Go code, an image or a custom runtime, the observer cannot tell whether the
// function still takes the lock. Code without the lock would repeat its work at each invocation.
// These limits therefore apply until a run has acquired the lock:
//
//   - The observer does not start a tick that the trigger failed to deliver.
//   - It invokes the function once for an unfinished tick, or for the tick of a job with After. If
//     that starts no run, it reports the job as failing. A new tick or `solotick resume` allows one
//     more invocation.
//
// Before the observer notices the deployment, it can still invoke each partition once.
//
// # Event bus outage
//
// If the event bus is down, the history alarm fires only if the observer tries to publish an alert
// to the bus and fails. Meanwhile, a long job does not continue immediately after each run, but at
// the observer's next check.
//
// # Tag a long job
//
// The observer can invoke an adopted long job only if its function has the tag solotick:continue.
// In Terraform and the Serverless Framework, add it to the function's tags. In the CDK, call
// Tags.of(fn).add.
package observer
