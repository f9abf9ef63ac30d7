package observer

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/deployed/alert"
	"github.com/solotick/solotick/internal/deployed/health"
	"github.com/solotick/solotick/internal/overdue"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func TestNewFailureAfterSkipOrResumeAlertsAgain(t *testing.T) {
	for name, act := range map[string]func(*fleet, health.Job){
		"skip":          func(f *fleet, j health.Job) { f.skip(j, hour) },
		"pause expires": func(f *fleet, j health.Job) { f.pause(j, 5*minute) },
		"resume": func(f *fleet, j health.Job) {
			resume := f.pause(j, 0)
			f.checkAt(75 * minute)
			resume()
		},
	} {
		for _, copies := range []int{0, 1, 2} {
			t.Run(name, func(t *testing.T) {
				inFleet(t, func(f *fleet) {
					j := f.adopt(hourlyCron)
					f.copies = func(events.Detail) int { return copies }
					f.fire(j, 0, nil)
					f.fire(j, hour, errExport)
					f.checkAt(70*minute, "export is overdue")
					until(71 * minute)
					act(f, j)
					f.checkAt(80 * minute) // the old failure is still the last run
					f.fire(j, 2*hour, errDown)
					f.contains(f.checkAt(2*hour+10*minute, "export is overdue"), errDown.Error())
					f.fire(j, 3*hour, errDown)
					f.checkAt(3*hour + 10*minute)
					f.fire(j, 4*hour, nil)
					f.checkAt(4*hour+10*minute, "export recovered")
				})
			})
		}
	}
}

func TestFailureAfterSkipAlertsAgainIfSkipPrecededFirstAlert(t *testing.T) {
	inFleet(t, func(f *fleet) {
		j := f.adopt(hourlyCron)
		f.fire(j, 0, nil)
		f.fire(j, hour, errExport)
		until(61 * minute)
		f.skip(j, hour)
		f.checkAt(62*minute, "export is failing")
		f.fire(j, 2*hour, errDown)
		f.checkAt(2*hour+minute, "export is failing")
	})
}

func TestRepeatedFailureAndRecoveryShareEventKey(t *testing.T) {
	inRouted(t, func(r *routed) {
		spec := r.add("export", "data")
		r.check()
		r.fail(spec)
		r.check("trigger export failing data")
		resume := events.ControlChanged{Header: events.Header{Job: spec.Name, At: time.Now()}, Control: events.ControlResume}
		if err := r.o.OnEvent(r.Context(), events.Envelope{ID: "resume", Detail: resume}); err != nil {
			r.Fatal(err)
		}
		r.check()
		r.fail(spec)
		r.check("trigger export failing data")
		r.complete(spec)
		r.check("resolve export recovered data")
		if r.wantMessages(3); r.events[0].Key != r.events[1].Key || r.events[0].Key != r.events[2].Key {
			r.Errorf("got the events %+v", r.events)
		}
	})
}

func TestMissedTicksOpenNoIncident(t *testing.T) {
	inRouted(t, func(r *routed) {
		spec := r.add("export", "data")
		r.check()
		since := time.Now()
		time.Sleep(2 * day)
		r.complete(spec)
		ended := events.RunEnded{Header: events.Header{Job: spec.Name, Tick: time.Now(), At: time.Now()}, Since: since, Outcome: "completed", Marked: true}
		if err := r.o.OnEvent(r.Context(), events.Envelope{ID: "ended", Detail: ended}); err != nil {
			r.Fatal(err)
		}
		time.Sleep(overdue.Every)
		if err := r.handle(r.input); err != nil || len(r.events) != 1 || r.events[0].Action != alert.Notice {
			r.Fatalf("got %v and the events %+v", err, r.events)
		}
		r.Logf("%+v", r.events[0])
	})
}

func TestLongJobThatFailsAfterResumeAlertsAgain(t *testing.T) {
	for _, what := range []trouble{databaseDown, initCrashes} {
		inStack(t, function{spec: nightly(20*hour, 0), work: paged(5, second, outage(0, day))}, func(s *stack) {
			s.suffer(what, 0, day)
			until(30 * minute)
			s.must(s.operated(events.ControlResume, s.operator.Renew(s.T.Context(), jobName)))
			until(hour)
			if alerts := s.alertsSince(0); len(alerts) != 2 || alerts[0].subject != alerts[1].subject || alerts[1].at < 31*minute || !alerts[1].names(what) {
				s.T.Errorf("%s: got %v, want one alert before the resume and one after it", what, alerts)
			}
		})
	}
}

func TestGapAlertsOnceUnlessOperatorCausedIt(t *testing.T) {
	for name, c := range map[string]struct {
		during func(*fleet, health.Job)
		want   []string
	}{
		"outage": {func(*fleet, health.Job) {}, []string{"export dropped data"}},
		"pause":  {func(f *fleet, j health.Job) { f.pause(j, 3*hour+30*minute) }, nil},
		"skip":   {func(f *fleet, j health.Job) { until(210 * minute); f.skip(j, 3*hour) }, nil},
		"failure, then pause": {func(f *fleet, j health.Job) {
			f.fire(j, hour, errExport)
			until(3 * hour)
			f.pause(j, 10*minute)
		}, []string{"export dropped data"}},
	} {
		t.Run(name, func(t *testing.T) {
			inFleet(t, func(f *fleet) {
				f.account.Go("export", `{"name":"export","timeout":"30s","lease":"5s","catchUp":"90m"}`)
				f.account.Rule("due", hourlyCron, "export", "")
				f.check()
				j := f.job("export")
				f.fire(j, 0, nil)
				until(minute)
				c.during(f, j)
				f.fire(j, 4*hour, nil)
				if text := f.checkAt(4*hour+10*minute, c.want...); c.want != nil {
					f.Log(text)
					f.contains(text, "from 2000-01-03T02:00:00Z to 2000-01-03T04:30:00Z", "--tick 2000-01-03T04:30:00Z --force")
				}
				f.fire(j, 5*hour, nil)
				f.checkAt(5*hour + 10*minute)
				f.fire(j, 9*hour, nil)
				f.checkAt(9*hour+10*minute, "export dropped data")
			})
		})
	}
}

func TestSkipAfterThousandFailuresIsNotDroppedData(t *testing.T) {
	inFleet(t, func(f *fleet) {
		f.account.Go("export", `{"name":"export","timeout":"30s","lease":"5s"}`)
		f.account.Rule("due", "cron(* * * * ? *)", "export", "")
		f.check()
		j := f.job("export")
		f.fire(j, 0, nil)
		const last = 1000 * minute
		for at := minute; at <= last; at += minute {
			h := events.Header{Job: j.Spec.Name, Tick: night.Add(at), At: night.Add(at), RunID: "run"}
			_, err := f.observer.History.Put(f.Context(), events.Envelope{ID: "ended", Detail: events.RunEnded{Header: h, Outcome: string(singleton.Failed)}})
			f.must(err)
		}
		until(last + 30*second)
		f.skip(j, last)
		f.fire(j, last+minute, nil)
		f.checkAt(last + 90*second)
	})
}

func TestInvalidHistoryEntryInGapDoesNotFailCheck(t *testing.T) {
	inFleet(t, func(f *fleet) {
		f.account.Go("export", `{"name":"export","timeout":"30s","lease":"5s","catchUp":"90m"}`)
		f.account.Rule("due", hourlyCron, "export", "")
		f.check()
		j := f.job("export")
		f.fire(j, 0, nil)
		_, err := f.db.Client().PutItem(f.Context(), &dynamodb.PutItemInput{TableName: new(f.locks.Table()), Item: lockkit.Item{
			"pk": attribute.String("RUN#" + j.Spec.Name), "sk": attribute.String("2000-01-03T03:00:00.000Z#run"),
			"event": attribute.String(events.TypeRunEnded), "detail": attribute.String("{"),
		}})
		f.must(err)
		f.fire(j, 4*hour, nil)
		f.checkAt(4*hour+10*minute, "export dropped data")
	})
}

func TestGapAtEveryTickAlertsDaily(t *testing.T) {
	inFleet(t, func(f *fleet) {
		f.account.Go("export", `{"name":"export","timeout":"30s","lease":"5s","catchUp":"1h"}`)
		f.account.Rule("due", "cron(0 2/6 * * ? *)", "export", "")
		f.check()
		j := f.job("export")
		for n := range 6 {
			f.fire(j, time.Duration(n)*6*hour, nil)
			f.checkAt(elapsed()+minute, map[int][]string{1: {"export dropped data"}, 5: {"export dropped data"}}[n]...)
		}
	})
}

// A stack with per-job alarms, such as the standalone template's, counts the line "job overdue".
func TestGapRaisesJobAlarmOnce(t *testing.T) {
	inWorld(t, func(w *world) {
		spec := job.Spec{Name: "report", Schedule: hourlyCron, Timeout: minute, CatchUp: 90 * minute}
		w.pollJob(spec, false)
		for _, step := range []struct {
			after  time.Duration
			result error
			lines  int
		}{{hour, nil, 0}, {4 * hour, errExport, 0}, {0, nil, 1}, {hour, nil, 0}} {
			time.Sleep(step.after)
			var published eventLog
			_, _ = singleton.Do(w.Context(), w.locks, spec, events.Tick{Time: time.Now()}, func(context.Context, *singleton.Run) error { return step.result }, singleton.WithPublisher(&published))
			w.log.Reset()
			for _, d := range published.details {
				if err := w.o.OnEvent(w.Context(), events.Envelope{ID: d.DetailType(), Detail: d}); err != nil {
					w.Fatal(err)
				}
			}
			if got := strings.Count(w.log.String(), `msg="job overdue"`); got != step.lines {
				w.Errorf("%+v: got the log %s", step, &w.log)
			}
		}
	})
}
