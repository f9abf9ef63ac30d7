package webui

import (
	"slices"
	"time"

	"github.com/solotick/solotick/internal/monitor/health"
)

// WithDue adds a tick for each recent due time that has none in ticks, and returns the newest ticks up to limit.
// The strip must have all recorded runs from the horizon on, so earlier due times get no tick.
//
// It is only for deployed jobs, because a local schedule does not fire while `solotick up` is stopped.
func (s *Strip) WithDue(ticks []Tick, limit int, horizon time.Time) []Tick {
	var oldest time.Time
	if len(ticks) > 0 {
		oldest = time.UnixMilli(ticks[len(ticks)-1].Time)
	}
	all := slices.Clone(ticks)
	for _, due := range s.report.RecentDue(limit, oldest) {
		known := slices.ContainsFunc(ticks, func(t Tick) bool { return due.Includes(time.UnixMilli(t.Time)) })
		if !known && !due.Time.Before(horizon) {
			all = append(all, s.tickWithoutRun(due.Time))
		}
	}
	slices.SortStableFunc(all, newestFirst)
	return all[:min(len(all), limit)]
}

// tickWithoutRun returns the state of a due time for which no run is recorded. The history can lack a run, so
// only the job's report can call such a tick a problem.
func (s *Strip) tickWithoutRun(due time.Time) Tick {
	t := Tick{Time: Millis(due), Badge: Badge{Kind: "other", Symbol: "○", Text: "no run"}, Why: "No run of this tick is recorded."}
	listed := slices.IndexFunc(s.unfinished, func(e health.Entry) bool { return e.Includes(due) })
	closure, closed := s.report.Closures.Of(due)
	overdue := s.report.Overdue
	switch {
	case listed >= 0:
		return listedTick(s.unfinished[listed], due)
	case closed:
		t.Badge, t.Why = closedBy(closure)
	case due.Before(s.Expiry) && t.Time <= s.done:
		t.Badge = Badge{Kind: "other", Symbol: "?", Text: "unknown"}
		t.Why = "No run of this tick is recorded, but its history may have expired."
	case !overdue.IsZero() && !due.Before(overdue):
		t.Badge.Kind = "warning"
	}
	return t
}

func closedBy(c health.Closure) (_ Badge, why string) {
	return Badge{Kind: "other", Symbol: "=", Text: "closed"}, "Closed by " + c.By + ": " + c.Reason
}
