package observer_test

import (
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func TestOnlyFrequentRunsExpireEarly(t *testing.T) {
	t.Parallel()
	h := events.Header{Job: "sweeper", At: time.Now()}
	run := events.RunEnded{Header: h, Outcome: "completed"}
	for _, test := range []struct {
		schedule string
		event    events.Detail
		want     time.Duration
	}{
		{"rate(5 minutes)", run, history.FrequentRetention},
		{"cron(0/5 * ? * MON-FRI *)", events.RunStarted{Header: h}, history.FrequentRetention},
		{"rate(5 minutes)", events.ControlChanged{Header: h}, history.Retention},
		{"rate(5 minutes)", events.Gap{Header: h}, history.Retention},
		{"rate(10 minutes)", run, history.Retention},
		{"cron(* 0 1 * ? *)", run, history.Retention},
	} {
		inSteppedStack(t, func(s *stepped) {
			s.DeployJob(manifest.Job{Spec: job.Spec{Name: h.Job, Schedule: test.schedule, TimeZone: "Europe/Berlin"}})
			s.check()
			var err error
			if s.Locks, err = lockkit.New(s.DB.Client(), installation.Name, lockkit.WithTTL("expires", day)); err != nil {
				s.Fatal(err)
			}
			s.RestartObserver()
			s.Must(s.Observer.OnEvent(s.Context(), events.Envelope{ID: "id", Detail: test.event}))
			out, err := s.DB.Client().Scan(s.Context(), &dynamodb.ScanInput{TableName: new(installation.Name), FilterExpression: new("attribute_exists(expires)")})
			if err != nil || len(out.Items) != 1 {
				s.Fatal(out, err)
			}
			if expires, _ := attribute.Integer(out.Items[0]["expires"]); expires != time.Now().Add(test.want).Unix() {
				s.Errorf("%+v: expires in %s", test, time.Until(time.Unix(expires, 0)))
			}
		})
	}
}
