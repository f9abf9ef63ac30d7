package board

import (
	"cmp"
	"slices"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/events/history"
	"github.com/solotick/solotick/internal/deployed/catalog"
	"github.com/solotick/solotick/internal/deployed/health"
	"github.com/solotick/solotick/internal/deployed/records"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/lockkit/singleton/control"
	"github.com/solotick/solotick/lockkit/singleton/manifest"
)

// Health is a job's [health.Level], which `solotick status` also shows.
type Health struct {
	Badge
	Rank int    `json:"rank"` // the lowest is the worst
	Why  string `json:"why"`  // set if the job is unhealthy or stopped
}

// Monitoring is what [health.Assess] needs in addition to a job's lock.
type Monitoring struct {
	Job       catalog.Job
	Watched   history.Watched
	Delivered time.Time
	Evidence  records.Evidence
}

// SetMonitoring records a job's monitoring state. It takes effect at the next [Board.SetLock].
func (b *Board) SetMonitoring(m Monitoring) {
	b.changeJob(m.Job.Spec.Name, func(j *Job) { j.monitoring = &m })
}

// assess updates a job's state from its lock. The mutex must be held.
func (b *Board) assess(j *Job, s control.State, now time.Time) {
	m := *cmp.Or(j.monitoring, &Monitoring{Job: catalog.FromManifest(manifest.Job{Spec: j.spec, Disabled: j.InactiveReason != ""})})
	// Local ticks do not fire while the playground is closed, so none is late until the observer has
	// recorded when this session started.
	if spec := &m.Job.Spec; m.Watched.Rhythm == "" {
		if spec.ExpectedInterval = 0; spec.After == "" {
			spec.Schedule = ""
		}
	}
	j.report = m.Evidence.AddTo(health.Assess(m.Job, s, m.Watched, m.Delivered, now))
	r := j.report.WithUpstream(b.report, now)
	j.Paused, j.Chain, j.Waiting = nil, chainOf(r, now), ""
	if r.Waiting != nil {
		j.Waiting = "The next tick " + r.Waiting.Text
	}
	if r.Paused {
		j.Paused = &Paused{By: s.Paused.By, Why: s.Paused.Why, At: ms(s.Paused.At)}
	}
	if b.findProcess(func(p *process) bool { return p.Job == j.Name && p.DebuggerPaused }) != nil {
		r.Overdue, r.Cause, r.Failure = time.Time{}, "", "" // a debugger pause looks like a crash
	}
	j.Problem, j.shown = cmp.Or(r.Cause, r.Failure), r
}

// report returns the state that assess last stored for a job. The mutex must be held.
func (b *Board) report(name string) (health.Report, bool) {
	j := b.job(name)
	if j == nil {
		return health.Report{}, false
	}
	if j.report.Lock.Job == "" { // its lock has not been read yet
		return health.Assess(catalog.FromTable(name), control.State{}, history.Watched{}, time.Time{}, time.Now()), true
	}
	return j.report, !j.removed
}

func (j *Job) health() Health {
	r := j.shown
	r.Failure = cmp.Or(r.Failure, j.unrecorded)
	level := r.Level()
	h := Health{Badge: Badge{"other", "○", level.String()}, Rank: int(level)}
	switch {
	case level <= health.Failing:
		h.Kind, h.Symbol, h.Why = "failed", "✕", cmp.Or(r.Cause, r.Failure)
	case level.Unhealthy():
		h.Kind, h.Symbol, h.Why = "warning", "!", lacks(r)
	case level == health.Retrying:
		h.Kind, h.Symbol = "warning", "↻"
	case level == health.Stopped:
		h.Symbol, h.Why = "■", statusOf(r)
	case level == health.Paused:
		h.Symbol = "Ⅱ"
	case level == health.Healthy:
		h.Kind, h.Symbol = "done", "✓"
	}
	return h
}

// lacks says what work a job has not done, although it is not failing.
func lacks(r health.Report) string {
	if n, found := health.MissedNotice(r.Missed); found && r.Level() == health.Missed {
		return n.Text + ". A rerun " + health.NeedsEventTime + "."
	}
	if notices := health.Notices(r.Lock); len(notices) > 0 {
		return notices[len(notices)-1].Text
	}
	if items := health.Skipped(r.Lock); len(items) > 0 {
		return show.Skipped(items)
	}
	return ""
}

// isIncomplete reports whether a completed tick lacks some of its work.
func (j *Job) isIncomplete(t Tick) bool {
	s := j.report.Lock
	return !t.Simulated && t.Badge.Kind == "done" &&
		(slices.ContainsFunc(health.Skipped(s), func(item events.SkippedItem) bool { return ms(item.Tick) == t.Time }) ||
			slices.ContainsFunc(health.Notices(s), func(n health.Notice) bool { return ms(n.Tick) == t.Time }))
}

// missedTicks returns one tick for each range of missed ticks that has no known run.
func (j *Job) missedTicks() (ticks []Tick) {
	for _, m := range j.report.Missed {
		if slices.ContainsFunc(j.ticks, func(t Tick) bool { return !t.Simulated && m.Includes(time.UnixMilli(t.Time)) }) {
			continue
		}
		t := Tick{Time: ms(m.Last), Badge: Badge{"warning", "!", "missed"}, Why: "Not run: " + m.String() + "."}
		if m.Expected {
			t.Badge.Kind = "other"
		}
		ticks = append(ticks, t)
	}
	return ticks[max(len(ticks)-maxTicks, 0):]
}

// noteUnrecorded remembers a run that failed before it acquired the lock, such as a function that
// cannot import its handler. The lock item has no trace of such a run.
func (j *Job) noteUnrecorded(r *Run) {
	switch {
	case r.Simulated:
	case r.Acquired == 0 && r.Badge.Kind == "failed":
		j.unrecorded = cmp.Or(r.Why, r.Outcome)
	default:
		j.unrecorded = ""
	}
}
