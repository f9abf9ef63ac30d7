package board

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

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
		spec.ExpectedInterval = 0
		if spec.After == "" {
			spec.Schedule = ""
		}
	}
	j.report = m.Evidence.AddTo(health.Assess(m.Job, s, m.Watched, m.Delivered, now))
	r := j.report.WithUpstream(b.report, now)
	j.Paused = nil
	j.Chain = chainOf(r, now)
	j.Waiting = ""
	if r.Waiting != nil {
		j.Waiting = "The next tick " + r.Waiting.Text
	}
	if r.Paused {
		j.Paused = &Paused{By: s.Paused.By, Why: s.Paused.Why, At: ms(s.Paused.At)}
	}
	if b.findProcess(func(p *process) bool { return p.Job == j.Name && p.DebuggerPaused }) != nil {
		// A debugger pause looks like a crash.
		r.Overdue = time.Time{}
		r.Cause = ""
		r.Failure = ""
	}
	j.Problem = cmp.Or(r.Cause, r.Failure)
	j.shown = r
	j.unfinished = r.Unfinished().All()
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
	h := Health{Badge: Badge{Kind: "other", Symbol: "○", Text: level.String()}, Rank: int(level)}
	switch {
	case level <= health.Failing:
		h.Kind = "failed"
		h.Symbol = "✕"
		h.Why = cmp.Or(r.Cause, r.Failure)
	case level.Unhealthy():
		h.Kind = "warning"
		h.Symbol = "!"
		h.Why = lacks(r)
	case level == health.Retrying:
		h.Kind = "warning"
		h.Symbol = "↻"
	case level == health.Stopped:
		h.Symbol = "■"
		h.Why = statusOf(r)
	case level == health.Paused:
		h.Symbol = "Ⅱ"
	case level == health.Healthy:
		h.Kind = "done"
		h.Symbol = "✓"
	}
	return h
}

// lacks describes the unfinished work that makes a job unhealthy, although it is not failing.
func lacks(r health.Report) string {
	const maxShown = 3
	var texts []string
	for _, e := range r.Unfinished().Entries {
		if e.Level.Unhealthy() {
			texts = append(texts, describe(e))
		}
	}
	if more := len(texts) - maxShown; more > 0 {
		texts = append(texts[:maxShown], fmt.Sprintf("and %d more", more))
	}
	return strings.Join(texts, "; ")
}

func describe(e health.Entry) string {
	switch {
	case len(e.Items) > 0 && e.Count == 1 && e.Unrecorded == 0:
		return show.Skipped(e.Items)
	case e.Remedy.Requires(health.EventTime):
		return e.Text() + ". A rerun " + health.NeedsEventTime + "."
	}
	return e.Text()
}

// isIncomplete reports whether a completed tick lacks some of its work.
func (j *Job) isIncomplete(t Tick) bool {
	lacksWork := func(e health.Entry) bool { return e.Level.Unhealthy() && e.Includes(time.UnixMilli(t.Time)) }
	return !t.Simulated && t.Badge.Kind == "done" && slices.ContainsFunc(j.unfinished, lacksWork)
}

// listedTicks returns one tick for each entry of the job's unfinished work that has no known run.
func (j *Job) listedTicks() (ticks []Tick) {
	for _, e := range j.unfinished {
		hasRun := func(t Tick) bool { return !t.Simulated && e.Includes(time.UnixMilli(t.Time)) }
		if e.Kind == health.KindUnfinished || e.Last.IsZero() || slices.ContainsFunc(j.ticks, hasRun) { // see [Job.Problem]
			continue
		}
		t := Tick{Time: ms(e.Last), Badge: Badge{Kind: "other", Symbol: "!", Text: e.Label()}, Why: e.Text() + "."}
		if e.Level.Unhealthy() {
			t.Badge.Kind = "warning"
		}
		ticks = append(ticks, t)
	}
	return ticks[:min(len(ticks), maxTicks)]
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
