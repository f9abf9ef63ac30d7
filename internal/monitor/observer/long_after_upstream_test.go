package observer_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/lockkit/singleton/job"
)

func TestAfterUsesTimeZoneOfSchedule(t *testing.T) {
	t.Parallel()
	report := follower("report", "import", "cron(0 4 * * ? *)")
	report.TimeZone = "Europe/Berlin" // 04:00 is 03:00 UTC, an hour after the first tick
	inPipeline(t, []job.Spec{source("import", 0), report}, func(p *pipeline) {
		p.checkEvery(5 * time.Minute)
		until(70 * time.Minute)
		if done, want := p.Completed("report"), night.Add(time.Hour); !done.Equal(want) {
			p.Errorf("the report has completed %s, want %s", done, want)
		}
	})
}

func TestAfterAlertsIfUpstreamIsPausedDuringItsTick(t *testing.T) {
	t.Parallel()
	inPipeline(t, importAndReport(3*time.Hour), func(p *pipeline) {
		p.checkEvery(5 * time.Minute)
		p.setWork(func(context.Context, string) error { return errDown })
		until(2 * time.Minute)
		p.Must(p.pauseFor("import", day))
		until(90 * time.Minute)
		if a, found := p.alertAbout("report"); !found || !strings.Contains(a.text, "paused by operator") {
			p.Errorf("no alert says that the report waits for a paused job: %v", p.alertsSince(0))
		}
	})
}
