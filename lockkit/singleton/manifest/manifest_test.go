package manifest_test

import (
	"bytes"
	"encoding/json"
	"os"
	"reflect"
	"testing"
	"time"

	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/manifest"
)

// The CLI must be able to read manifests from both older and newer stacks. Never edit the
// files in testdata. The 2026-12-17 file sets every field that existed then.
func TestManifestCompatibility(t *testing.T) {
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
	// The current encoding must contain every field that an older CLI reads.
	now, err := json.Marshal(want)
	if err != nil {
		t.Fatal(err)
	}
	var wrote, recorded any
	for _, of := range []struct {
		text []byte
		to   *any
	}{{now, &wrote}, {text, &recorded}} {
		d := json.NewDecoder(bytes.NewReader(of.text))
		d.UseNumber()
		if err := d.Decode(of.to); err != nil {
			t.Fatal(err)
		}
	}
	if !within(recorded, wrote) {
		t.Errorf("the parameter is now %s\nand was %s", now, text)
	}
}

// within reports whether the older value is a subset of the newer value.
func within(older, newer any) bool {
	switch older := older.(type) {
	case map[string]any:
		newer, ok := newer.(map[string]any)
		for name, v := range older {
			ok = ok && within(v, newer[name])
		}
		return ok
	case []any:
		newer, ok := newer.([]any)
		ok = ok && len(newer) == len(older)
		for i := range older {
			ok = ok && within(older[i], newer[i])
		}
		return ok
	default:
		return older == newer
	}
}
