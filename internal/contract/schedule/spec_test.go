package schedule

import (
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/golden"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func TestWithInterval(t *testing.T) {
	weekdays := job.Spec{Name: "j", Schedule: "cron(0 4 ? * MON-FRI *)", TimeZone: "Europe/Berlin"}
	if got := WithInterval(weekdays).ExpectedInterval; got != 73*time.Hour { // Friday to Monday, plus an hour when daylight saving time ends
		t.Errorf("expected interval %s", got)
	}
	weekdays.ExpectedInterval = 24 * time.Hour
	if got := WithInterval(weekdays).ExpectedInterval; got != 24*time.Hour {
		t.Errorf("an explicit interval changed to %s", got)
	}
	if got := WithInterval(job.Spec{Name: "j"}).ExpectedInterval; got != 0 {
		t.Errorf("without a schedule: %s", got)
	}
}

func TestWarnings(t *testing.T) {
	now := at(t, "2026-12-20T12:00:00Z")
	for name, c := range map[string]struct {
		spec     job.Spec
		warnings int
	}{
		"nothing":        {job.Spec{Schedule: "cron(0 4 * * ? *)", TimeZone: "Europe/Berlin"}, 0},
		"long enough":    {job.Spec{Schedule: "cron(0 4 * * ? *)", TimeZone: "Europe/Berlin", ExpectedInterval: 25 * time.Hour, CatchUp: 25 * time.Hour}, 0},
		"a long job":     {job.Spec{Schedule: "rate(2 hours)", FinishWithin: time.Hour, CatchUp: 2 * time.Hour}, 1},
		"a month":        {job.Spec{Schedule: "cron(0 0 1 * ? *)", ExpectedInterval: 25 * time.Hour}, 1},
		"both":           {job.Spec{Schedule: "rate(2 hours)", ExpectedInterval: time.Hour, CatchUp: 90 * time.Minute}, 2},
		"once, long ago": {job.Spec{Schedule: "at(2026-12-01T00:00)"}, 1},
		"past years":     {job.Spec{Schedule: "cron(0 0 1 1 ? 2020-2024)"}, 1},
		"no schedule":    {job.Spec{CatchUp: time.Minute}, 0},
	} {
		got := Warnings(c.spec, now)
		if len(got) != c.warnings {
			t.Errorf("%s: %q", name, got)
			continue
		}
		for i, warning := range got {
			golden.Text(t, warning, name, i)
		}
	}
}

func TestDeployWarningsReportShortLease(t *testing.T) {
	now := at(t, "2026-12-20T12:00:00Z")
	for lease, want := range map[time.Duration]int{0: 1, 5 * time.Second: 2, 7 * time.Second: 1} {
		spec := job.Spec{Schedule: "at(2026-12-01T00:00)", Lease: lease}
		got := DeployWarnings(spec, now)
		if len(got) == 2 {
			golden.Text(t, got[1], lease)
		}
		if len(got) != want {
			t.Errorf("a lease of %s: %q", lease, got)
		}
	}
}
