package status

import "github.com/solotick/solotick/internal/monitor/health"

// Assessment returns the job's health level and the report behind its status.
func (j Status) Assessment() (health.Level, health.Report) { return j.level(), j.health }

// Activity describes the holder with its label, or else the state, and any pause.
func (j Status) Activity() string { return j.activity().Text }

// Details returns the text of the DETAILS column, or "" if there is nothing to report.
func (j Status) Details() string {
	if text := j.details(); text != "idle" {
		return text
	}
	return ""
}
