package health

import "cmp"

// WithDeadHolder returns the report for a screen that shows the lock's holder as dead. The job is then failing or
// retrying. [Assess] reaches that result only after [heartbeatGrace], so that clock skew cannot cause a page.
func (r Report) WithDeadHolder() Report {
	switch {
	case r.PlainLock():
		r.Failure = stoppedRenewingText(r.Lock)
	case r.Paused, r.WaitsForStart:
	case LongTickUnfinished(r.Lock):
		if Resumes(r.Lock, r.at) {
			r.NextAttempt = cmp.Or(r.NextAttempt, r.at)
		}
	case LeaseExpired(r.Lock, r.at.Add(-heartbeatGrace)): // [Assess] has reported the crash, unless its tick is closed
	case r.job.Spec.FinishWithin == 0:
		r.Failure = cmp.Or(r.Failure, crashText(r.Lock))
	}
	return r
}
