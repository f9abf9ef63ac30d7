package observer_test

import (
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/monitor/alert"
	"github.com/solotick/solotick/internal/repo/slow"
)

func TestRepeatedFailureAndRecoveryShareEventKey(t *testing.T) {
	t.Parallel()
	inRouted(t, func(r *routed) {
		spec := r.add("export", "data")
		r.check()
		r.fail(spec)
		r.check("trigger export failing data")
		resume := events.ControlChanged{Header: events.Header{Job: spec.Name, At: time.Now()}, Control: events.ControlResume}
		r.Must(r.Observer.OnEvent(r.Context(), events.Envelope{ID: "resume", Detail: resume}))
		r.check()
		r.fail(spec)
		r.check("trigger export failing data")
		r.complete(spec)
		r.check("resolve export recovered data")
		if r.wantMessages(3); r.Alerts()[0].Key != r.Alerts()[1].Key || r.Alerts()[0].Key != r.Alerts()[2].Key {
			r.Errorf("got the events %+v", r.Alerts())
		}
	})
}

func TestMissedTicksOpenNoIncident(t *testing.T) {
	t.Parallel()
	inRouted(t, func(r *routed) {
		spec := r.add("export", "data")
		r.check()
		since := time.Now()
		time.Sleep(2 * day)
		r.complete(spec)
		ended := events.RunEnded{Header: events.Header{Job: spec.Name, Tick: time.Now(), At: time.Now()}, Since: since, Outcome: "completed", Marked: true}
		r.Must(r.Observer.OnEvent(r.Context(), events.Envelope{ID: "ended", Detail: ended}))
		time.Sleep(overdue.Every)
		if err := r.Check(); err != nil || len(r.Alerts()) != 1 || r.Alerts()[0].Action != alert.Notice {
			r.Fatalf("got %v and the events %+v", err, r.Alerts())
		}
		r.Logf("%+v", r.Alerts()[0])
	})
}

func TestLongJobThatFailsAfterResumeAlertsAgain(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	for _, what := range []trouble{databaseDown, initCrashes} {
		inStack(t, function{spec: nightly(20*hour, 0), work: paged(5, second, outage(0, day))}, func(s *stack) {
			s.suffer(what, 0, day)
			until(30 * minute)
			s.Must(s.operated(events.ControlResume, s.controls.Renew(s.Context(), jobName)))
			until(hour)
			if alerts := s.alertsSince(0); len(alerts) != 2 || alerts[0].subject != alerts[1].subject || alerts[1].at < 31*minute || !alerts[1].names(what) {
				s.Errorf("%s: got %v, want one alert before the resume and one after it", what, alerts)
			}
		})
	}
}
