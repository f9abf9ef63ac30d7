package acceptance

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

const unrecordedSubject = "ticks left no record during an outage of the observer"

func wantTexts(s *simulation.Installation, text string, parts ...string) {
	s.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			s.Errorf("got no %q in:\n%s", part, text)
		}
	}
}

func TestOneNoticeNamesTicksWithoutRecord(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		s.Deploy(&simulation.Function{Name: "export", Schedule: "cron(25 * * * ? *)"})
		s.Deploy(&simulation.Function{Name: "prices", Schedule: "cron(23 4,6 * * ? *)", Scheduler: true})
		s.Deploy(&simulation.Function{Name: "nightly", Schedule: simulation.Nightly})
		s.Deploy(&simulation.Function{Name: "usage", Schedule: "cron(25 * * * ? *)", Spec: longSpec})
		s.Until(nightMinute(-1).Add(simulation.Day))
		s.TakeMessages()
		s.Pass(111 * time.Minute)

		blackout(s, nightMinute(260).Add(simulation.Day))
		s.Pass(3 * time.Hour)

		text := s.WantMessages(unrecordedSubject)
		wantTexts(s, text, "export: 2 ticks: 2000-01-04T04:25:00Z to 2000-01-04T05:25:00Z", "prices: 1 tick: 2000-01-04T04:23:00Z", "aws logs tail /aws/lambda/export")
		wantTexts(s, text, "operations.md#alert-ticks-without-a-record")
		if strings.Contains(text, "nightly") || strings.Contains(text, "usage") || runLine.MatchString(text) {
			s.Errorf("the notice names a job that lost nothing, or has a rerun:\n%s", text)
		}
		s.Want(exitOK, "status --check")
		if open := s.OpenIncidents(); len(open) > 0 {
			s.Errorf("got the open incidents %v", open)
		}
	})
}

// The job has not run since the outage, so its history is still behind its lock item.
func TestNoticeNamesTicksThatRanWithoutRecord(t *testing.T) {
	for schedule, ticks := range map[string]string{"cron(25 * * * ? *)": "2000-01-03T04:25:00Z to 2000-01-03T05:25:00Z", "rate(1 hour)": "2 ticks"} {
		simulate(t, func(s *simulation.Installation) {
			f := s.Deploy(&simulation.Function{Name: "export", Schedule: schedule})
			s.Until(nightMinute(110))
			s.OtherObserver = func(context.Context, []byte) error { return nil }
			s.Until(nightMinute(266))
			s.OtherObserver = nil
			s.Pass(3 * time.Hour)

			wantTexts(s, s.WantMessages(unrecordedSubject), ticks, "may have run")
			wantNoLostWorkListed(s)
			wantDoneOnce(s, f)
		})
	}
}

func wantNoLostWorkListed(s *simulation.Installation) {
	s.Helper()
	if status := s.Want(exitOK, "status --check").Stdout; strings.Contains(status, "missed") {
		s.Errorf("status lists the ticks:\n%s", status)
	}
}

func TestNoNoticeIfEventsArriveAfterOutage(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		s.Deploy(&simulation.Function{Name: "export", Schedule: "cron(25 * * * ? *)"})
		s.Until(nightMinute(110))
		s.HoldEvents = true
		s.OtherObserver = func(context.Context, []byte) error { return nil }
		s.Until(nightMinute(266))
		s.OtherObserver = nil

		s.Pass(10 * time.Minute)
		s.HoldEvents = false
		s.Must(s.DeliverHeld())
		s.Pass(2 * time.Hour)

		s.WantMessages()
	})
}

func TestNoticeOmitsListedAndClosedTicks(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		s.Deploy(&simulation.Function{Name: "export", Schedule: "cron(25 * * * ? *)"})
		s.Deploy(&simulation.Function{Name: "listed", Schedule: simulation.Hourly})
		s.Until(nightMinute(110))
		blackout(s, nightMinute(260))
		s.Want(exitOK, "progress export --close --tick 2000-01-03T04:25:00Z --reason ran")
		s.Pass(time.Hour)

		for _, m := range s.Messages() {
			if strings.Contains(m.Subject, unrecordedSubject) {
				wantTexts(s, m.Text, "export: 1 tick: 2000-01-03T05:25:00Z")
				if strings.Contains(m.Text, "listed:") {
					s.Errorf("the notice names listed ticks:\n%s", m.Text)
				}
				return
			}
		}
		s.Error("got no notice")
	})
}

func TestSecondOutageNamesOnlyItsOwnTicks(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		loseTicks(s)
		s.WantMessages(unrecordedSubject)

		s.Until(nightMinute(350))
		blackout(s, nightMinute(440))
		s.Pass(time.Hour)
		wantTexts(s, s.WantMessages(unrecordedSubject), "export: 1 tick: 2000-01-03T08:25:00Z")
	})
}

func TestNoticeIsSentAfterSNSRecovers(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		s.Account.Edit(func() { s.Account.Deny = "Publish" })
		loseTicks(s)
		s.Account.Edit(func() { s.Account.Deny = "" })
		if len(s.TakeObserverErrors()) == 0 {
			s.Error("no check has failed, so no alarm fires")
		}

		s.Pass(time.Hour)
		wantTexts(s, s.WantMessages(unrecordedSubject), "export: 2 ticks")
	})
}

func TestNoticeNamesJobWhoseHistoryCannotBeRead(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		s.Deploy(&simulation.Function{Name: "export", Schedule: "cron(25 * * * ? *)"})
		s.Until(nightMinute(110))
		blackout(s, nightMinute(260))
		readsHistory := func(r dynamotest.FaultRequest) bool { return strings.Contains(string(r.Body), "RUN#") }
		s.DB.Inject(dynamotest.Fault{Operation: "Query", Match: readsHistory, Kind: dynamotest.FaultError, Code: "AccessDeniedException", Count: -1})

		s.Pass(40 * time.Minute)
		s.WantMessages()
		s.Pass(time.Hour)
		wantTexts(s, s.WantMessages(unrecordedSubject), "export: its records cannot be read")
	})
}

func TestNoticeFollowsOutageOfTable(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		s.Deploy(&simulation.Function{Name: "archive", Schedule: "cron(30 * * * ? *)", Scheduler: true})
		passOutage(s)
		s.TakeObserverErrors()
		s.Pass(time.Hour)

		wantTexts(s, s.WantMessages(unrecordedSubject), "archive: 2 ticks: 2000-01-03T03:30:00Z to 2000-01-03T04:30:00Z")
	})
}

func TestNoticeForManyJobsFitsInChat(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		const jobs = 40
		for i := range jobs {
			s.Deploy(&simulation.Function{Name: fmt.Sprint(strings.Repeat("export", 10), i), Schedule: "cron(25 * * * ? *)"})
		}
		s.Until(nightMinute(50))
		blackout(s, nightMinute(140))
		s.Pass(30 * time.Minute)

		text := s.WantMessages(unrecordedSubject)
		wantTexts(s, text, "more jobs")
		if len(text) > 8000 {
			s.Errorf("the notice has %d bytes", len(text))
		}
		if logged := strings.Count(s.ObserverLog(), "ticks without a record"); logged != jobs {
			s.Errorf("the observer has logged %d jobs, want %d", logged, jobs)
		}
	})
}
