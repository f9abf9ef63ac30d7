// Package control lets operator tools manage a job without a deploy: pause and resume
// it, stop a run, release a dead holder's lock, and edit the job's progress. Controls
// write to the job's lock item. Jobs do not need this package.
//
//	ctl := control.New(locks) // with the same options as the job
//	state, err := ctl.Look(ctx, "nightly-report")
//	err = ctl.Stop(ctx, "nightly-report", state.Token, "jane")
//
// # Guarantees
//
//   - A control applies only to the state that its caller observed. Otherwise it returns
//     a [ChangedError] (TestGuaranteeControlsRequireObservedState).
//   - SetCursor, ClearCursor, Skip, StartAt, StartFrom and MarkMoved require a free lock and raise
//     the fencing token, so they never overlap a run (TestGuaranteeEditsTakeTheLock).
//   - A job can be paused before its first run (TestGuaranteePauseBeforeFirstRun).
//   - A pause does not affect the current lease (TestGuaranteePauseKeepsLease).
//   - An item that is not a lock is never overwritten (TestGuaranteeForeignItemIsLeftAlone).
//   - No control counts as a heartbeat (TestGuaranteeControlsAreNotHeartbeats).
//   - A retry recognizes a write whose response was lost (TestGuaranteeLostResponseIsRecognized).
//     If later runs have overwritten the result of that write, the error matches [ErrNoAnswer].
//
// # Limits
//
// Only runs of package singleton obey Pause and Stop. Other lock clients ignore them.
// [Controls.Release] trusts its caller that the holder is dead.
//
// # Cost
//
// Look is one consistent read (dynamodb:GetItem). Every other method is one conditional
// write (dynamodb:UpdateItem), which costs one write unit if the item is under 1 KB. With
// FinishWithin, stopping or resuming takes several requests. While a partitioned tick is
// unfinished, Look, Stop and Skip also send requests for each partition.
//
// A request gets up to four attempts of 3 seconds, and takes at most 13 seconds. A write can
// take twice as long on an endpoint that omits the item from a failed condition. If the
// context is canceled during a write, the error matches [ErrNoAnswer].
package control
