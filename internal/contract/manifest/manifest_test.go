package manifest_test

import (
	"os"
	"reflect"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// Never edit the files in testdata. The 2026-12-17 file sets every field that existed then.
func TestStoredManifestOpens(t *testing.T) {
	text, err := os.ReadFile("testdata/2026-12-17.json")
	if err != nil {
		t.Fatal(err)
	}
	want := manifest.Manifest{
		Table: manifest.Table{Name: "solotick-dev-Locks1A2B", PartitionKey: "pk", SortKey: "sk", TTLAttribute: "expires"},
		Bus:   "solotickdevBus3C4D",
		Jobs: []manifest.Job{{
			Spec: job.Spec{
				Name: "nightly-report", Schedule: "cron(0 2 * * ? *)", TimeZone: "Europe/Berlin", Lease: 30 * time.Second, ContendMargin: 10 * time.Second,
				Timeout: 5 * time.Minute, Reserve: 5 * time.Second, MemoryMB: 256, Retries: 2, MaxAge: time.Hour, ExpectedInterval: 25 * time.Hour,
				CatchUp: 7 * 24 * time.Hour, MaxCursor: 1024, Policy: job.Queue, WorkTime: time.Minute,
			},
			Function: "solotick-dev-Function5E6F", Schedule: "solotick-dev-Schedule7A8B", Logs: "solotick-dev-Logs9C0D",
			Failed:      "https://sqs.eu-central-1.amazonaws.com/123456789012/solotick-dev-Failed",
			Undelivered: "https://sqs.eu-central-1.amazonaws.com/123456789012/solotick-dev-Undelivered",
		}},
	}
	got, err := manifest.Read([]manifest.Parameter{{Value: string(text)}})
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v\nwant %+v", got, err, want)
	}
}
