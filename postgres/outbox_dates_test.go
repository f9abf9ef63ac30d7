//go:build postgres

package postgres

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

const (
	losAngeles = "America/Los_Angeles"
	tokyo      = "Asia/Tokyo"
)

// zonedJob has a table whose due column is a date.
type zonedJob struct {
	*place
	mailer
	world *singletontest.World
	zone  string
}

func newZonedJob(w *singletontest.World, jobZone, serverZone, rows string) *zonedJob {
	j := &zonedJob{place: newSchema(w.T, mailTable("int", "date", rows)), world: w, zone: jobZone}
	j.url += " timezone=" + serverZone
	return j
}

// tick runs the tick of a local time, a second late.
func (j *zonedJob) tick(local string) error {
	zone, err := time.LoadLocation(j.zone)
	if err != nil {
		return err
	}
	tick, err := time.ParseInLocation("2006-01-02 15:04", local, zone)
	if err != nil {
		return err
	}

	time.Sleep(time.Until(tick) + time.Second)
	spec := job.Spec{Name: "shop", Schedule: "cron(0/5 * * * ? *)", TimeZone: j.zone, Timeout: 15 * time.Minute}
	return j.world.Deliver(spec, func(*singletontest.Process) singleton.Work { return j.handler(j.work) }, singletontest.At(tick)).Err
}

// wantTick checks the dates in the keys of a tick's messages.
func (j *zonedJob) wantTick(local string, dates ...string) {
	j.t.Helper()
	j.keys = nil
	wantError(j.t, j.tick(local), "")

	var want []string
	for _, date := range dates {
		want = append(want, "shop/1/"+date+"T00:00:00Z")
	}
	if !slices.Equal(j.keys, want) {
		j.t.Errorf("the tick of %s sent %v, want %v", local, j.keys, want)
	}
}

// Pending compares the date with @now, as for a message that must not be late.
func TestPostgresDateIsDueAtJobsMidnight(t *testing.T) {
	for _, zones := range [][2]string{{losAngeles, "UTC"}, {tokyo, "UTC"}, {tokyo, losAngeles}, {"UTC", tokyo}} {
		t.Run(zones[0]+" on "+zones[1], func(t *testing.T) {
			inWorld(t, func(_ *testing.T, w *singletontest.World) {
				j := newZonedJob(w, zones[0], zones[1], "VALUES (1, '2000-02-01'), (1, '2000-02-02')")
				j.pending = pending + " AND due >= @now::date"

				j.wantTick("2000-01-31 23:55")
				j.wantTick("2000-02-01 00:00", "2000-02-01")
				j.wantTick("2000-02-01 23:55")
				j.wantTick("2000-02-02 23:55", "2000-02-02")
			})
		})
	}
}

// The loop would leave a row that is due after its tick to a later tick.
func TestPostgresFailedDateFailsTickOfItsMidnight(t *testing.T) {
	inWorld(t, func(t *testing.T, w *singletontest.World) {
		j := newZonedJob(w, tokyo, "UTC", "VALUES (1, '2000-02-01')")
		j.during = func(context.Context, *pgxpool.Pool, message) error { return errAddress }
		wantError(t, j.tick("2000-02-01 00:00"), errAddress.Error())
	})
}

func TestPostgresDateThatDoesNotRecurIsMarkedWithClock(t *testing.T) {
	for column, want := range map[string]string{"timestamptz": "2000-02-02 02:00:01", "timestamp": "2000-02-02 02:00:01", "date": "2000-02-01 00:00:00"} {
		t.Run(column, func(t *testing.T) {
			inWorld(t, func(_ *testing.T, w *singletontest.World) {
				j := newZonedJob(w, losAngeles, "UTC", "VALUES (1, '2000-02-01')")
				j.exec("SET timezone = 'UTC'; ALTER TABLE mail ALTER sent_at TYPE " + column + ", ADD CHECK (sent_at >= '" + want + "')")
				j.wantTick("2000-02-01 18:00", "2000-02-01")
				j.want("SELECT sent_at::timestamp FROM mail", want)
			})
		})
	}
}

func TestPostgresRecurringDateGetsOneMessageADay(t *testing.T) { testRecurringDates(t, defaultMode) }

func testRecurringDates(t *testing.T, mode pgx.QueryExecMode) {
	t.Helper()
	for _, zones := range [][2]string{{losAngeles, "UTC"}, {tokyo, "UTC"}, {"Pacific/Auckland", losAngeles}, {"UTC", tokyo}} {
		setDue := func(next string) mailer {
			return mailer{mark: "UPDATE mail SET due = " + next + " WHERE id = @id AND due = @due"}
		}
		const derived = "coalesce(sent_at::date + 1, due)"

		for name, statements := range map[string]mailer{
			"from due":        setDue("due + 1"),
			"from a date":     setDue("@now::date + 1"),
			"from a time":     setDue("(@now::timestamptz + interval '1 day')::date"),
			"from local time": setDue("(@now::timestamptz AT TIME ZONE '" + zones[0] + "')::date + 1"),
			"from sent_at":    {pending: "SELECT id, " + derived + " AS due FROM mail", mark: "UPDATE mail SET sent_at = @now WHERE id = @id AND " + derived + " = @due"},
		} {
			t.Run(zones[0]+" on "+zones[1]+" "+name, func(t *testing.T) {
				inWorld(t, func(t *testing.T, w *singletontest.World) {
					j := newZonedJob(w, zones[0], zones[1], "VALUES (1, '2000-02-01')")
					j.useMode(mode)
					j.mailer = statements

					j.wantTick("2000-02-01 00:00", "2000-02-01")
					j.wantTick("2000-02-01 23:55")

					j.during = func(context.Context, *pgxpool.Pool, message) error {
						time.Sleep(6 * time.Minute) // the mark follows midnight
						return nil
					}
					j.wantTick("2000-02-02 23:55", "2000-02-02")
					j.wantTick("2000-02-03 00:05", "2000-02-03")
					wantSkip(t, w, nil)
				})
			})
		}
	}
}
