package manifest_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// name returns a placeholder for a physical resource name of the given length.
func name(most int) string { return strings.Repeat("n", most) }

// Parameter Store allows 4096 characters in the free tier and 8192 in the advanced tier. A
// dozen jobs in one parameter would exceed both.
func TestParametersFitStandardTier(t *testing.T) {
	queue := "https://sqs.ap-southeast-2.amazonaws.com/123456789012/"
	m := manifest.Manifest{Table: manifest.Table{Name: name(50), PartitionKey: "pk", SortKey: "sk", TTLAttribute: "expires"}, Bus: name(50), Version: "v0.12.1-0.20261220132837-b012a3ba5375"}
	for i := range 50 {
		m.Jobs = append(m.Jobs, manifest.Job{
			Spec: job.Spec{
				Name: name(198) + string(rune('a'+i/26)) + string(rune('a'+i%26)), Schedule: "cron(0/15 8-17 ? * MON-FRI 2026-2030)", TimeZone: "America/Argentina/Buenos_Aires",
				Lease: 10 * time.Second, Timeout: 15 * time.Minute, MemoryMB: 10240, Retries: 2, MaxAge: 6 * time.Hour, ExpectedInterval: 90 * 24 * time.Hour, Policy: job.SkipWhenAlive,
			}.WithDefaults(),
			Function: name(64), Schedule: name(64), Language: "Node.js", Event: map[string]any{"report": name(300)}, Logs: name(240), Failed: queue + name(80), Undelivered: queue + name(80),
		})
	}
	all, err := m.Parameters("solotick-prod")
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range all {
		if len(p.Value) > 4096 {
			t.Errorf("%s has %d characters", p.Name, len(p.Value))
		}
	}
	slices.Reverse(all)
	if got, err := manifest.Read(all); err != nil || !reflect.DeepEqual(got, m) {
		t.Errorf("%d parameters contain %d jobs, want %d in the original order: %v", len(all), len(got.Jobs), len(m.Jobs), err)
	}
}

func TestAStackWithoutJobsHasAParameter(t *testing.T) {
	m := manifest.Manifest{Table: manifest.Table{Name: "locks"}}
	all, err := m.Parameters("shop")
	if err != nil || len(all) != 1 || all[0].Name != "/solotick/shop/jobs/01" {
		t.Fatalf("%v, %v", all, err)
	}
	if got, err := manifest.Read(all); err != nil || got.Table != m.Table {
		t.Errorf("%+v, %v", got, err)
	}
	for _, invalid := range [][]manifest.Parameter{nil, {{Name: "/x", Value: "x"}}, {all[0], {Name: "/x", Value: "{}"}}} {
		if _, err := manifest.Read(invalid); err == nil || len(invalid) > 0 && !strings.Contains(err.Error(), "/x ") {
			t.Errorf("%v: %v", invalid, err)
		}
	}
}
