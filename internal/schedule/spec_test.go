package schedule

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/lockkit/singleton/job"
)

func TestWithInterval(t *testing.T) {
	weekdays := job.Spec{Name: "j", Schedule: "cron(0 4 ? * MON-FRI *)", TimeZone: "Europe/Berlin"}
	if got := WithInterval(weekdays).ExpectedInterval; got != 73*time.Hour { // over a weekend in autumn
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
		spec job.Spec
		want []string // a substring of each warning
	}{
		"nothing":        {job.Spec{Schedule: "cron(0 4 * * ? *)", TimeZone: "Europe/Berlin"}, nil},
		"long enough":    {job.Spec{Schedule: "cron(0 4 * * ? *)", TimeZone: "Europe/Berlin", ExpectedInterval: 25 * time.Hour, CatchUp: 25 * time.Hour}, nil},
		"a month":        {job.Spec{Schedule: "cron(0 0 1 * ? *)", ExpectedInterval: 25 * time.Hour}, []string{"ExpectedInterval is 25h, but up to 744h"}},
		"both":           {job.Spec{Schedule: "rate(2 hours)", ExpectedInterval: time.Hour, CatchUp: 90 * time.Minute}, []string{"is 1h, but up to 2h", "CatchUp is 1h30m, but up to 2h can pass between ticks of rate(2 hours): some runs will leave a gap; raise CatchUp to 2h"}},
		"once, long ago": {job.Spec{Schedule: "at(2026-12-01T00:00)"}, []string{"was due at 2026-12-01T00:00:00Z, in the past: EventBridge runs it immediately if the schedule is new"}},
		"past years":     {job.Spec{Schedule: "cron(0 0 1 1 ? 2020-2024)"}, []string{"for the last time at 2024-01-01T00:00:00Z"}},
		"no schedule":    {job.Spec{CatchUp: time.Minute}, nil},
	} {
		got := Warnings(c.spec, now)
		if len(got) != len(c.want) {
			t.Errorf("%s: %q", name, got)
			continue
		}
		for i, words := range c.want {
			if !strings.Contains(got[i], words) {
				t.Errorf("%s: %q, want substring %q", name, got[i], words)
			}
		}
	}
}

func TestDeployWarningsReportShortLease(t *testing.T) {
	now := at(t, "2026-12-20T12:00:00Z")
	for lease, want := range map[time.Duration]int{0: 1, 5 * time.Second: 2, 7 * time.Second: 1} {
		spec := job.Spec{Schedule: "at(2026-12-01T00:00)", Lease: lease}
		got := DeployWarnings(spec, now)
		if len(got) != want || want == 2 && !strings.Contains(got[1], "Lease is 5s, but a stalled transaction can block renewals") {
			t.Errorf("a lease of %s: %q", lease, got)
		}
	}
}
