package observer_test

import (
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
)

func TestNewFailureAfterSkipOrResumeAlertsAgain(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	for name, act := range map[string]func(*stepped, catalog.Job){
		"skip":          func(f *stepped, j catalog.Job) { f.skip(j, hour) },
		"pause expires": func(f *stepped, j catalog.Job) { f.pause(j, 5*minute) },
		"resume": func(f *stepped, j catalog.Job) {
			resume := f.pause(j, 0)
			f.checkAt(75 * minute)
			resume()
		},
	} {
		for _, copies := range []int{0, 1, 2} {
			t.Run(name, func(t *testing.T) {
				inMonitoring(t, func(f *stepped) {
					j := f.adopt(hourlyCron)
					f.Copies = func(events.Detail) int { return copies }
					f.fire(j, 0, nil)
					f.fire(j, hour, errExport)
					f.checkAt(70*minute, "export is overdue")
					until(71 * minute)
					act(f, j)
					f.checkAt(80 * minute) // the old failure is still the last run
					f.fire(j, 2*hour, simulation.ErrDown)
					f.contains(f.checkAt(2*hour+10*minute, "export is overdue"), simulation.ErrDown.Error())
					f.fire(j, 3*hour, simulation.ErrDown)
					f.checkAt(3*hour + 10*minute)
					f.fire(j, 4*hour, nil)
					f.checkAt(4*hour+10*minute, "export recovered")
				})
			})
		}
	}
}

func TestFailureAfterSkipAlertsIfSkipPrecededFirstCheck(t *testing.T) {
	t.Parallel()
	inMonitoring(t, func(f *stepped) {
		j := f.adopt(hourlyCron)
		f.fire(j, 0, nil)
		f.fire(j, hour, errExport)
		until(61 * minute)
		f.skip(j, hour)
		f.checkAt(62 * minute) // the skip has ended the failure
		f.fire(j, 2*hour, simulation.ErrDown)
		f.checkAt(2*hour+4*minute, "export is failing")
	})
}

func TestGapAlertsOnceUnlessOperatorCausedIt(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	for name, c := range map[string]struct {
		during func(*stepped, catalog.Job)
		want   []string
	}{
		"outage": {func(*stepped, catalog.Job) {}, []string{"export dropped data"}},
		"pause":  {func(f *stepped, j catalog.Job) { f.pause(j, 3*hour+30*minute) }, nil},
		"skip":   {func(f *stepped, j catalog.Job) { until(210 * minute); f.skip(j, 3*hour) }, nil},
		"failure, then pause": {func(f *stepped, j catalog.Job) {
			f.fire(j, hour, errExport)
			until(3 * hour)
			f.pause(j, 10*minute)
		}, []string{"export dropped data"}},
	} {
		t.Run(name, func(t *testing.T) {
			inMonitoring(t, func(f *stepped) {
				f.Account.Go("export", `{"name":"export","timeout":"30s","lease":"5s","catchUp":"90m"}`)
				f.Account.Rule("due", hourlyCron, "export", "")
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
	slow.SkipIfShort(t)
	t.Parallel()
	inMonitoring(t, func(f *stepped) {
		f.Account.Go("export", `{"name":"export","timeout":"30s","lease":"5s"}`)
		f.Account.Rule("due", "cron(* * * * ? *)", "export", "")
		f.check()
		j := f.job("export")
		f.fire(j, 0, nil)
		const last = 1000 * minute
		for at := minute; at <= last; at += minute {
			h := events.Header{Job: j.Spec.Name, Tick: night.Add(at), At: night.Add(at), RunID: "run"}
			_, err := f.History.Put(f.Context(), events.Envelope{ID: "ended", Detail: events.RunEnded{Header: h, Outcome: string(singleton.Failed)}})
			f.Must(err)
		}
		until(last + 30*second)
		f.skip(j, last)
		f.fire(j, last+minute, nil)
		f.checkAt(last + 90*second)
	})
}

func TestInvalidHistoryEntryInGapDoesNotFailCheck(t *testing.T) {
	t.Parallel()
	inMonitoring(t, func(f *stepped) {
		f.Account.Go("export", `{"name":"export","timeout":"30s","lease":"5s","catchUp":"90m"}`)
		f.Account.Rule("due", hourlyCron, "export", "")
		f.check()
		j := f.job("export")
		f.fire(j, 0, nil)
		_, err := f.DB.Client().PutItem(f.Context(), &dynamodb.PutItemInput{TableName: new(f.Locks.Table()), Item: lockkit.Item{
			"pk": attribute.String("RUN#" + j.Spec.Name), "sk": attribute.String("2000-01-03T03:00:00.000Z#run"),
			"event": attribute.String(events.TypeRunEnded), "detail": attribute.String("{"),
		}})
		f.Must(err)
		f.fire(j, 4*hour, nil)
		f.checkAt(4*hour+10*minute, "export dropped data")
	})
}

func TestGapAtEveryTickAlertsDaily(t *testing.T) {
	t.Parallel()
	inMonitoring(t, func(f *stepped) {
		f.Account.Go("export", `{"name":"export","timeout":"30s","lease":"5s","catchUp":"1h"}`)
		f.Account.Rule("due", "cron(0 2/6 * * ? *)", "export", "")
		f.check()
		j := f.job("export")
		for n := range 6 {
			f.fire(j, time.Duration(n)*6*hour, nil)
			f.checkAt(elapsed()+minute, map[int][]string{1: {"export dropped data"}, 5: {"export dropped data"}}[n]...)
		}
	})
}
