package status

import (
	"strings"

	"github.com/solotick/solotick/internal/monitor/health"
)

// Assessment returns the job's health level and the report behind its status.
func (j Status) Assessment() (health.Level, health.Report) { return j.level(), j.health }

// Activity describes the holder with its label, or else the state, and any pause.
func (j Status) Activity() string { return j.activity().Text }

// Dated returns a status whose texts give the holder's time as a date. An age would disagree with the timers of a
// page that stays open.
func (j Status) Dated() Status {
	j.dated = true
	return j
}

// Details returns the text of the DETAILS column, or "" if there is nothing to report. It omits that the job is
// running, which the web UI shows in another column.
func (j Status) Details() string {
	switch text := j.details(); {
	case text == string(health.StateIdle):
		return ""
	case j.State == health.StateRunning:
		j.brief = true
		return strings.TrimLeft(strings.TrimPrefix(text, j.holderText()), ";: ")
	default:
		return text
	}
}
