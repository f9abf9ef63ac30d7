package overdue

import "time"

// WorkEvery is the time between the observer's checks of unfinished ticks.
const WorkEvery = time.Minute

// Input is the event that the observer's schedule sends. Fields may be added but never changed,
// because a deployment updates the schedule and the observer's code at different times.
type Input struct {
	Jobs []JobEntry `json:"overdue"`
	// Schedules maps a job's name to the name of its schedule, if the observer may read that
	// schedule. The observer starts an undelivered tick only for a job that is listed here.
	Schedules map[string]string `json:"schedules,omitempty"`
	// Time is the event's scheduled time in RFC 3339 format. It is set only if the schedule fires
	// every [WorkEvery].
	Time string `json:"time,omitempty"`
}

// Full reports whether the event asks for the check of all jobs, which is due once in [Every].
// Other events ask only for a check of unfinished ticks.
func (in Input) Full() bool {
	t, err := time.Parse(time.RFC3339, in.Time)
	return err != nil || t.Sub(t.Truncate(Every)) < WorkEvery
}
