package observer_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func TestAfterIgnoresDueTimesBeforeUpstreamScheduleChange(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	report := follower("report", "import", "")
	report.FinishWithin = 10 * time.Minute
	inPipeline(t, []job.Spec{source("import", time.Hour), report}, func(p *pipeline) {
		until(45 * time.Minute)
		p.DeployJob(manifest.Job{Spec: job.Spec{Name: "import", Schedule: "cron(0,10 * * * ? *)", FinishWithin: time.Hour}})
		until(65 * time.Minute)
		if alerts := p.problemsSince(0); len(alerts) > 0 || !p.Completed("report").Equal(night.Add(time.Hour)) {
			p.Errorf("completed %s, with the alerts %v", p.Completed("report"), alerts)
		}
	})
}

func TestAfterRoundsManualUpstreamTickToSharedCron(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	specs := []job.Spec{source("import", time.Hour), source("rates", 0), follower("report", "import, rates", "")}
	inPipeline(t, specs, func(p *pipeline) {
		p.setWork(func(ctx context.Context, name string) error {
			return sleep(ctx, map[string]time.Duration{"import": time.Minute, "rates": 3 * time.Minute}[name])
		})
		until(25 * time.Minute)
		_, err := p.runJob("rates", events.Tick{Time: time.Now(), Source: events.KindManual})
		p.Must(err)
		until(70 * time.Minute)
		if runs := p.invocationsOf("report"); len(runs) != 2 {
			p.Errorf("the report ran at %v for two due times", runs)
		}
	})
}

// A walk of every path would not finish, and neither would a text that lists them.
func TestAlertsOfDensePipelineStayShort(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	specs, after := []job.Spec{source("import", time.Hour)}, "import"
	for stage := range 20 {
		var names []string
		for i := range 3 {
			names = append(names, fmt.Sprint("job-", stage, "-", i))
			specs = append(specs, follower(names[i], after, ""))
			specs[len(specs)-1].FinishWithin = time.Minute
		}
		after = strings.Join(names, ",")
	}
	inPipeline(t, specs, func(p *pipeline) {
		p.checkEvery(10 * time.Minute)
		until(-time.Minute)
		p.Must(p.pauseFor("import", time.Hour))
		until(11 * time.Minute)
		alerts := p.problemsSince(0)
		if len(alerts) != 1 || !strings.Contains(alerts[0].subject, "60") || len(alerts[0].text) > 100_000 {
			p.Errorf("got the alerts %.2000s", fmt.Sprint(alerts))
		}
	})
}

func TestPartitionsThatWaitForConcurrencyAreNotFailing(t *testing.T) {
	t.Parallel()
	spec := job.Spec{Schedule: nightlyCron, Timeout: 15 * time.Minute, FinishWithin: 6 * time.Hour, Partitions: 4}
	work := func(ctx context.Context, _ *singleton.Run) error { return sleep(ctx, 8*time.Minute) }
	inStack(t, function{spec: spec, work: work, final: nothing}, func(s *stack) {
		const concurrency = 2
		queue := make(chan []byte, 100)
		s.Edit(func() {
			s.Intercept = func(_ string, payload []byte) bool {
				queue <- payload
				return true
			}
		})
		for range concurrency {
			s.Go(func() {
				for {
					select {
					case payload := <-queue:
						time.Sleep(time.Second) // in transit
						s.Invoke(jobName, payload)
					case <-s.Context().Done():
						return
					}
				}
			})
		}
		if done := s.completes(0, 30*time.Minute); !done || len(s.problemsSince(0)) > 0 {
			s.Errorf("completed: %v, with the alerts %v", done, s.problemsSince(0))
		}
	})
}
