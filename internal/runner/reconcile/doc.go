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
// docs/limits.md has the rare cases that users meet.
package reconcile
