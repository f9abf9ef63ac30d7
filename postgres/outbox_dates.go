package postgres

import (
	"database/sql/driver"
	"time"

	"github.com/jackc/pgx/v5/pgtype"

	"github.com/solotick/solotick/internal/base/calendar"
)

// dueColumn converts between instants and the values of due. They differ only for a date, whose value is its midnight in
// UTC, but which is due at midnight in the job's zone.
//
// Setting the session's zone would be simpler. But it would change the local times that a table's triggers store.
type dueColumn struct {
	isDate       bool
	zone         *time.Location // of the job
	serverOffset time.Duration
}

// instant returns the time at which a value is due.
func (c dueColumn) instant(value time.Time) time.Time {
	if c.isDate {
		return calendar.FirstMoment(value, c.zone)
	}
	return value
}

// value returns the latest value that is due by a time. It is in UTC, because pgx drops the zone for a column without one.
func (c dueColumn) value(t time.Time) time.Time {
	if c.isDate {
		return calendar.Day.Truncate(t.In(c.zone))
	}
	return t.UTC()
}

// now returns a time as the argument @now.
func (c dueColumn) now(t time.Time) any {
	if c.isDate {
		return localTime{t.In(c.zone)}
	}
	return t.UTC()
}

// onJobsDate returns a time that has the job's date at t, whether a statement reads it in UTC, in the server's zone or in
// the job's zone. That is t if possible, and otherwise as far from all their midnights as possible.
func (c dueColumn) onJobsDate(t time.Time) time.Time {
	date := c.value(t)
	_, seconds := t.In(c.zone).Zone()
	jobOffset := time.Duration(seconds) * time.Second

	first := date.Add(-min(0, c.serverOffset, jobOffset))
	end := date.Add(24*time.Hour - max(0, c.serverOffset, jobOffset))
	if !t.Before(first) && t.Before(end) {
		return t
	}
	return first.Add(end.Sub(first) / 2)
}

// localTime has its zone's date as an argument of type date. As a timestamp it is in UTC, like any other @now.
type localTime struct{ at time.Time }

func (t localTime) DateValue() (pgtype.Date, error) { return pgtype.Date{Time: t.at, Valid: true}, nil }

func (t localTime) TimestampValue() (pgtype.Timestamp, error) {
	return pgtype.Timestamp{Time: t.at.UTC(), Valid: true}, nil
}

func (t localTime) TimestamptzValue() (pgtype.Timestamptz, error) {
	return pgtype.Timestamptz{Time: t.at, Valid: true}, nil
}

// Value is for a query mode that does not know the argument's type.
func (t localTime) Value() (driver.Value, error) {
	return t.at.Format("2006-01-02 15:04:05.999999Z07:00:00"), nil
}
