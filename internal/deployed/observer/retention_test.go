package observer

import (
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/events/history"
	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func TestOnlyFrequentRunsExpireEarly(t *testing.T) {
	t.Parallel()
	h := events.Header{Job: "sweeper", At: time.Now()}
	run := events.RunEnded{Header: h, Outcome: "completed"}
	for _, test := range []struct {
		schedule string
		shared   bool
		event    events.Detail
		want     time.Duration
	}{
		{"rate(5 minutes)", true, run, history.FrequentRetention},
		{"cron(0/5 * ? * MON-FRI *)", true, events.RunStarted{Header: h}, history.FrequentRetention},
		{"rate(5 minutes)", false, run, history.Retention},
		{"rate(5 minutes)", true, events.ControlChanged{Header: h}, history.Retention},
		{"rate(5 minutes)", true, events.Gap{Header: h}, history.Retention},
		{"rate(10 minutes)", true, run, history.Retention},
		{"cron(* 0 1 * ? *)", true, run, history.Retention},
	} {
		inWorld(t, func(w *world) {
			w.pollJob(job.Spec{Name: h.Job, Schedule: test.schedule, TimeZone: "Europe/Berlin"}, false)
			var err error
			if w.locks, err = lockkit.New(w.client, "locks", lockkit.WithTTL("expires", day)); err != nil {
				w.Fatal(err)
			}
			if w.restart(); test.shared {
				w.monitor(accounttest.New())
			}
			if err := w.o.OnEvent(w.Context(), events.Envelope{ID: "id", Detail: test.event}); err != nil {
				w.Fatal(err)
			}
			out, err := w.client.Scan(w.Context(), &dynamodb.ScanInput{TableName: new("locks"), FilterExpression: new("attribute_exists(expires)")})
			if err != nil || len(out.Items) != 1 {
				w.Fatal(out, err)
			}
			if expires, _ := attribute.Integer(out.Items[0]["expires"]); expires != time.Now().Add(test.want).Unix() {
				w.Errorf("%+v: expires in %s", test, time.Until(time.Unix(expires, 0)))
			}
		})
	}
}
