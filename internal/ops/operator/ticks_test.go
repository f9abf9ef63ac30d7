package operator

import (
	"testing"
	"testing/synctest"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/ops/connect"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func clientOf(t *testing.T, db *dynamotest.DB) *Client {
	t.Helper()
	config := aws.Config{
		Region: "us-east-1", BaseEndpoint: new("http://127.0.0.1:1"),
		Credentials: credentials.NewStaticCredentialsProvider("test", "test", ""),
	}
	conn, err := connect.Access{Resolved: &config}.Connect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	locks, err := lockkit.New(db.Client(), "locks")
	if err != nil {
		t.Fatal(err)
	}
	if err := dynamotest.CreateTable(t.Context(), db.Client(), "locks", "pk", "sk"); err != nil {
		t.Fatal(err)
	}
	return &Client{AWS: conn, Locks: locks, Controls: control.New(locks)}
}

func TestTickUsesScheduleForInexactPastTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var nightly, downstream catalog.Job
		nightly.Spec = job.Spec{Name: "import", Schedule: "cron(30 2 * * ? *)", TimeZone: "Europe/Berlin"}
		downstream.Spec = job.Spec{Name: "report", After: "import", TimeZone: "Europe/Berlin"}
		client := clientOf(t, dynamotest.New())
		client.Stack = "test"
		client.jobs = []catalog.Job{nightly, downstream}
		for _, c := range []struct {
			name       string
			job        catalog.Job
			text, want string
		}{
			{"repeated hour", nightly, "1999-10-31 02:30", "1999-10-31T00:30:00Z"},
			{"day of the upstream job", downstream, "1999-12-30", "1999-12-30T01:30:00Z"},
			{"future duration", nightly, "in 3h", "2000-01-01T03:00:00Z"},
		} {
			if got, err := client.Tick(t.Context(), c.job, c.text); err != nil || !got.Equal(at(t, c.want)) {
				t.Errorf("%s: tick = %s, want %s: %v", c.name, got, c.want, err)
			}
		}
	})
}
