package alert

import (
	"time"

	"github.com/solotick/solotick/internal/monitor/health"
)

// waitingForStart is the subject of the notice about a job that waits for its start. It is never stored.
const waitingForStart State = "waiting for a start"

// NeedsStart reports whether a check must set [Observation.Start], and compute the update again. That is so for the
// notice of a job that waits for its start, and for each of its later alerts.
func (u Update) NeedsStart() bool {
	o := u.Observation
	return o.WaitsForStart && (u.Alerts || (o.Full && u.Before.WaitReported == 0))
}

// withStart adds the commands that state a waiting job's start, and the only notice about that wait. A page or another
// notice in the same check replaces that notice. The before argument is the job's last reported record.
func (r Record) withStart(o Observation, before Record, now time.Time) Record {
	if o.Lock.HasStart() && r.State == Healthy {
		r.WaitReported = 0
	}
	if o.Start == nil {
		return r
	}

	r = r.WithAdvice("", o.Start.Steps())
	if r.WaitReported != 0 {
		return r
	}

	r.WaitReported = now.UnixMilli()
	r.advice.separate = true
	if !r.NeedsAlert(before) {
		r.notices = &noticeNews{list: []notice{{subject: waitingForStart, text: o.FirstWaitText()}}, only: true}
	}
	return r
}

// startSinceProblem describes the start that has ended a reported wait, or returns "".
func (r Record) startSinceProblem(o Observation) string {
	if r.WaitReported == 0 || !health.JustStarted(o.Lock) {
		return ""
	}
	return "it has a start, and will process the time after " + formatTime(o.Lock.Tick)
}

// withLostPause pages once if a job runs although its likely predecessor was paused, and ends that incident. It
// reports false if the job has no such change, or if the recovery from another problem comes first.
func (r Record) withLostPause(o Observation, now time.Time) (_ Record, decided bool) {
	reason := o.LostPause()
	switch {
	case r.State == Healthy && reason != "":
		r = r.withCause(o, now).enter(Unpaused, reason)
		return r.WithAdvice("", o.LostPauseSteps()), true
	case r.State != Unpaused:
		return r, false
	case reason != "" || o.readFailed():
		return r, true
	case o.Paused:
		return r.dismiss("it is now paused too"), true
	}
	return r.dismiss("it was resumed or given the old job's progress, or the old job's pause has ended"), true
}
