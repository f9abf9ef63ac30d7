package webui

import (
	"fmt"
	"strings"

	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/lockkit/singleton"
)

// Badge describes how to display an outcome, so the web UI needs no list of outcomes.
type Badge struct {
	Kind   string `json:"kind"` // "done", "failed", "warning" or "other"; empty while running
	Symbol string `json:"sign"` // a symbol, so that color is not the only cue
	Text   string `json:"text"` // a short label
}

// BadgeOf returns the badge of an outcome of package singleton.
func BadgeOf(outcome string) Badge {
	text := strings.ReplaceAll(outcome, "_", " ")
	switch o := singleton.Outcome(outcome); {
	case o == singleton.Completed:
		return Badge{Kind: "done", Symbol: "✓", Text: "done"}
	case o.IsError(), outcome == "died": // as `solotick status` calls a run that did not record its end
		return Badge{Kind: "failed", Symbol: "✕", Text: text}
	case o == singleton.Continued:
		return Badge{Kind: "other", Symbol: "»", Text: text}
	case o == singleton.Skipped, o == singleton.Queued:
		return Badge{Kind: "other", Symbol: "→", Text: text}
	case o == singleton.Duplicate, o == singleton.Superseded:
		return Badge{Kind: "other", Symbol: "=", Text: text}
	case o == singleton.NoStart:
		return Badge{Kind: "other", Symbol: "…", Text: text}
	case o == singleton.Paused:
		return Badge{Kind: "other", Symbol: "Ⅱ", Text: text}
	default:
		return Badge{Kind: "other", Symbol: "!", Text: text}
	}
}

// retrying is the badge of a job, and of its unfinished tick, between a failed run and the next attempt.
var retrying = Badge{Kind: "warning", Symbol: "↻", Text: health.Retrying.String()}

// Health is a job's [health.Level], which `solotick status` also shows.
type Health struct {
	Badge
	Rank int    `json:"rank"` // the lowest is the worst
	Why  string `json:"why"`  // what needs attention, if anything
}

// HealthOf returns the badge of a job's level, with the cause from its report.
func HealthOf(level health.Level, r health.Report) Health {
	h := Health{Badge: Badge{Kind: "other", Symbol: "○", Text: level.String()}, Rank: int(level)}
	switch {
	case level <= health.Failing:
		h.Kind = "failed"
		h.Symbol = "✕"
		h.Why = r.Headline()
	case level == health.Unstarted, level == health.Unpaused:
		h.Kind = "warning"
		h.Symbol = "!"
		h.Why = r.Headline()
	case level == health.Bypassed:
		h.Kind = "warning"
		h.Symbol = "!"
		h.Why = r.Unlocked()
	case level.Unhealthy():
		h.Kind = "warning"
		h.Symbol = "!"
		h.Why = lacks(r)
	case level == health.Retrying:
		h.Badge = retrying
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
	for _, e := range r.Unfinished().All() {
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
	if len(e.Items) > 0 && e.Count == 1 && e.Unrecorded == 0 && !e.Pending {
		return show.Skipped(e.Items)
	}
	return e.Text()
}
