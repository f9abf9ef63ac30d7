package dynamo_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
)

// mail is sent once, whatever the form of its due time.
type mail struct {
	Status string `dynamodbav:"status,omitempty"`
}

func markSent(m *mail, _ time.Time) { m.Status = "" }

func utc(text string) time.Time {
	at, err := time.Parse(time.DateTime, text)
	if err != nil {
		panic(err)
	}
	return at
}

func TestDueTimeFormsAndKeys(t *testing.T) {
	for _, c := range []struct {
		due, later any
		keyTime    string // empty for a skipped item
	}{
		{tick.Unix(), tick.Unix() + 1, dueText},
		{tick.UnixMilli() - 5, tick.UnixMilli() + 1, "2001-02-01T03:59:59.995Z"},
		{"2001-02-01", "2001-02-02", "2001-02-01T00:00:00Z"},
		{"2001-02-01#42#x", "2001-02-02#1", "2001-02-01T00:00:00Z"},
		{dueText + "#42", "2001-02-01T04:00:01Z#1", dueText},
		{"2001-02-01T03:00:00.250+00:00", "2001-02-01T04:00:00.001Z", "2001-02-01T03:00:00.25Z"},
		{"2001-02-01T03:00:00-05:00", "2002-01-01", ""},
		{"2001-02-01T03:00:00", "2002-01-01", ""},
		{"42#2001-02-01", "2002-01-01", ""},
		{253402300799, tick.Unix() + 1, ""}, // the year 9999
		{20010101000000, tick.Unix() + 1, ""},
		{981000000.5, tick.Unix() + 1, ""},
	} {
		t.Run(fmt.Sprint(c.due), func(t *testing.T) {
			_, isText := c.due.(string)
			simulate(t, schema{sortKey: "sk", numberDue: !isText}, markSent, func(s *shop[mail]) {
				s.put(values{"id": "a/b", "sk": "USER#1", "status": "active", "due": c.due}, values{"id": "later", "sk": "x", "status": "active", "due": c.later})
				s.finish(tick)

				if c.keyTime == "" {
					s.wantCalls()
					s.wantSkipped("but must be")
				} else {
					s.wantCalls("a%2Fb/USER#1/" + c.keyTime)
					s.wantSkipped("")
				}
			})
		})
	}
}

func TestIndexCanShareTablesSortKey(t *testing.T) {
	simulate(t, schema{sortKey: "due"}, markSent, func(s *shop[mail]) {
		s.put(with(active, values{"due": dueText + "#7"}))
		s.finish(tick)
		s.finish(later)
		s.wantCalls("a/" + dueText + "#7/" + dueText)
	})
}

func TestDateIsDueAtMidnightInJobsZone(t *testing.T) {
	type daily struct {
		Due string `dynamodbav:"due"`
	}
	markTomorrow := func(m *daily, tick time.Time) { m.Due = tick.AddDate(0, 0, 1).Format(time.DateOnly) + "#a" }

	for _, c := range []struct{ zone, date, midnight, next string }{
		{"", "2001-02-01", "2001-02-01 00:00:00", "2001-02-02"},
		{"America/Los_Angeles", "2001-02-01", "2001-02-01 08:00:00", "2001-02-02"},
		{"Asia/Tokyo", "2001-02-01", "2001-01-31 15:00:00", "2001-02-02"},
		{"America/Sao_Paulo", "2001-10-14", "2001-10-14 03:00:00", "2001-10-15"}, // the day began at 01:00
		{"America/Havana", "2001-10-28", "2001-10-28 04:00:00", "2001-10-29"},    // midnight came twice
	} {
		t.Run(c.zone, func(t *testing.T) {
			simulate(t, schema{}, markTomorrow, func(s *shop[daily]) {
				s.spec.TimeZone = c.zone
				s.put(with(active, values{"due": c.date + "#a"}))

				s.finish(utc(c.midnight).Add(-5 * time.Minute))
				s.wantCalls()

				s.finish(utc(c.midnight))
				s.wantCalls("a/" + c.date + "T00:00:00Z")
				s.wantRow(active, values{"due": c.next + "#a"})
				s.wantSkipped("")
			})
		})
	}
}

func TestMarkOfTimeGetsTickInUTC(t *testing.T) {
	simulateBilling(t, func(s *shop[subscription]) {
		s.spec.TimeZone = "Asia/Tokyo"
		s.outbox.Mark = func(m *subscription, tick time.Time) { m.Due = tick.AddDate(0, 0, 28) }
		s.finish(tick)
		s.wantRow(active, charged, values{"due": nextText})
	})
}

func TestFutureRowsHideNoDueRowOfOtherForm(t *testing.T) {
	for _, c := range []struct{ zone, tick, future, due, beyond, keyTime string }{
		{"America/Los_Angeles", "2001-02-01 04:00:00", "2001-02-01", "2001-02-01T03:00:00Z", "2001-02-02", "2001-02-01T03:00:00Z"},
		{"Asia/Tokyo", "2001-01-31 16:00:00", "2001-01-31T20:00:00Z", "2001-02-01", "2001-02-01T01:00:00Z", "2001-02-01T00:00:00Z"},
	} {
		t.Run(c.zone, func(t *testing.T) {
			simulate(t, schema{}, markSent, func(s *shop[mail]) {
				s.spec.TimeZone = c.zone
				s.put(with(active, values{"due": c.due}))
				for i := range 120 {
					s.put(values{"id": fmt.Sprint("future", i), "status": "active", "due": fmt.Sprint(c.future, "#", i)})
					s.put(values{"id": fmt.Sprint("beyond", i), "status": "active", "due": c.beyond})
				}

				read := 0
				s.intercept(func(_ any, next func() (any, error)) (any, error) {
					result, err := next()
					if out, ok := result.(*dynamodb.QueryOutput); ok {
						read += len(out.Items)
					}
					return result, err
				})
				s.finish(utc(c.tick))

				s.wantCalls("a/" + c.keyTime)
				if read != 200 {
					s.T.Errorf("read %d rows, want two pages", read)
				}
			})
		})
	}
}

// wantNoMessage requires that a run fails before its only row's message, and leaves no claim.
func wantNoMessage[T any](t *testing.T, due any, mark func(*T, time.Time), want string) {
	t.Helper()
	_, isText := due.(string)
	simulate(t, schema{numberDue: !isText}, mark, func(s *shop[T]) {
		s.put(with(active, values{"due": due}))
		before := s.get("a")

		s.wantError(s.run(tick), want)
		s.wantCalls()
		s.wantRow(before)
	})
}

func TestWrongMarkOrFieldSendsNothing(t *testing.T) {
	type unixTime struct {
		Due time.Time `dynamodbav:"due,unixtime"`
	}
	type untyped struct {
		Status string `dynamodbav:"status"`
		Due    any    `dynamodbav:"due"`
	}
	setDue := func(due any) func(*untyped, time.Time) { return func(m *untyped, _ time.Time) { m.Due = due } }

	wantNoMessage(t, dueText, func(m *subscription, _ time.Time) { m.Charges++ }, "did not mark")
	wantNoMessage(t, dueText, func(m *subscription, _ time.Time) { m.ID, m.Status = "other", "" }, "the row's key")
	wantNoMessage(t, dueText, func(m *untyped, _ time.Time) { m.Status = "" }, "omitempty")
	wantNoMessage(t, dueText, setDue(tick.Add(-time.Hour)), "did not mark")
	wantNoMessage(t, dueText+"#1", setDue(dueText+"#2"), "did not mark")
	wantNoMessage(t, dueText, setDue(time.Time{}), "RFC 3339 in UTC")
	wantNoMessage(t, dueText, setDue(later.In(time.FixedZone("", 3600))), "RFC 3339 in UTC")
	wantNoMessage(t, dueText+"#1", renew, "make its field a string")

	wantNoMessage(t, tick.UnixMilli(), func(m *unixTime, _ time.Time) { m.Due = m.Due.AddDate(0, 1, 0) }, "int64") // would add 43 minutes
	wantNoMessage(t, tick.UnixMilli(), setDue(later.Unix()), "keep its unit")
	wantNoMessage(t, tick.Unix(), renew, "whole number")
	wantNoMessage(t, tick.Unix(), setDue(fmt.Sprint(later.Unix())), "changes the type")
}

func TestRecurringRowKeepsItsUnit(t *testing.T) {
	type number struct {
		Due int64 `dynamodbav:"due"`
	}
	for _, due := range []int64{tick.Unix(), tick.UnixMilli()} {
		simulate(t, schema{numberDue: true}, func(m *number, _ time.Time) { m.Due += 1e6 }, func(s *shop[number]) {
			s.put(with(active, values{"due": due}))
			s.finish(tick)

			s.wantCalls(dueKey)
			s.wantRow(active, values{"due": float64(due + 1e6)})
			s.wantSkipped("")
		})
	}
}
