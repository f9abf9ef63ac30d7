// Package reconcile invokes a job with [job.Spec.FinishWithin] until its tick is finished. The
// observer function uses it, and so do the local emulator and the test kit.
//
// The lock item records the unfinished work. An event only prompts a [Reconciler] to read that
// item, so repeated, late and forged events are harmless. A periodic [Reconciler.Check]
// recovers from lost events, errors and crashes.
//
// Each attempt is stored with a conditional write before the invocation. Concurrent reconcilers
// therefore send one invocation, and a function that crashes during init is still counted. The
// delay doubles with each attempt that makes no progress, up to a sixth of FinishWithin or one
// minute, whichever is longer.
//
// A job with [job.Spec.After] has no trigger. The reconciler records the newest tick that its
// upstream jobs have completed, and then continues that tick like any other.
//
// A reconciler needs dynamodb:GetItem and dynamodb:UpdateItem on the locks of the job and its
// partitions, and dynamodb:GetItem on the locks of its upstream jobs.
//
// # Long jobs
//
// These rare cases add to the [guide to long jobs].
//
// Each of these events makes the observer retry an unfinished tick for another FinishWithin:
//
//   - A newer tick or a manual tick arrives.
//   - An operator runs `solotick resume`, or a pause ends.
//   - A RetryAfter delay ends.
//   - An operator edits the cursor with `solotick progress`.
//
// The observer does not continue a run that has no tick, or that `solotick run --force` or
// `solotick exec` started.
//
// After 100 invocations for one tick or partition, a run shorter than ten seconds is continued only
// at the observer's next check. This limits the cost of a runaway loop.
//
// MaxAge applies only to a tick's first delivery, so a continuation never expires.
//
// If a run resumes an older tick than the tick that invoked it, its log record has the older tick
// in runs_tick. This also applies without FinishWithin.
//
// In Go, changing the cursor's type makes an unfinished tick fail, because its stored cursor no
// longer decodes. To restart the tick, clear the cursor. See [Unblock a job].
//
// # Partitions
//
// Only the last run of a partitioned tick logs the outcome "completed". Partitions that finish
// earlier log "continued".
//
// `solotick run --force`, `solotick exec` and a run without a tick are not partitioned. They fail
// while a partitioned tick is unfinished.
//
// `solotick run --skipped` retries the skipped items in each of the tick's original partitions, one
// partition at a time. If the job combines the partitions' results, it then combines them again.
//
// If you delete a job's lock item, also delete its partitions' lock items, such as LOCK#JOB#p00.
// Each of those items records the last tick that its partition completed. If the job runs a
// completed tick again, a partition that kept its item does no work.
//
// # Jobs that run after other jobs
//
// If you abandon an upstream tick with `solotick progress --skip`, both jobs record a [gap]. To fill
// the gap, rerun the upstream job and then the downstream job.
//
// If an upstream job is late, the downstream job's next interval is longer than usual. A short
// CatchUp then drops the oldest data. `solotick scan` and `cdk synth` warn if CatchUp is too short.
//
// If you delete an upstream job's trigger, the observer can report the downstream job as failing.
//
// `solotick run` cannot run a downstream tick until the upstream jobs have completed that tick.
//
// [guide to long jobs]: https://github.com/solotick/solotick/blob/main/docs/long-jobs.md
// [Unblock a job]: https://github.com/solotick/solotick/blob/main/docs/operations.md#unblock-a-job
// [gap]: https://github.com/solotick/solotick/blob/main/docs/guarantees.md#catch-up
package reconcile
