package observer_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/repo/seed"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func importAndReport(within time.Duration) []job.Spec {
	return []job.Spec{source("import", within), follower("report", "import", "")}
}

func TestAfterStartsSoonAfterUpstreamCompletes(t *testing.T) {
	t.Parallel()
	const takes = 3*time.Minute + 25*time.Second // ends just after a check
	for name, limit := range map[string]time.Duration{"event": 5 * time.Second, "event lost": 2 * time.Minute} {
		t.Run(name, func(t *testing.T) {
			inPipeline(t, importAndReport(0), func(p *pipeline) {
				p.setWork(func(ctx context.Context, _ string) error { return sleep(ctx, takes) })
				if name == "event lost" {
					until(time.Minute)
					p.Edit(func() { p.Transit = func([]byte) []time.Duration { return nil } })
					until(takes + 10*time.Second)
					p.Edit(func() { p.Transit = oneSecond })
				}
				until(50 * time.Minute)
				got, completed := p.invocationsOf("report"), takes+time.Second
				if len(got) != 1 || got[0] < completed || got[0] > completed+limit || !p.Completed("report").Equal(night) {
					p.Errorf("the report was invoked at %v, want once, within %s after %s", got, limit, completed)
				}
				if alerts := p.alertsSince(0); len(alerts) > 0 {
					p.Errorf("alerts: %v", alerts)
				}
			})
		})
	}
}

func TestAfterStartsWithFirstTickCompletedAfterDeployment(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	for deployed, want := range map[time.Duration]int{-time.Minute: 1, 30 * time.Second: 1, 2 * time.Minute: 0} {
		inPipeline(t, importAndReport(0), func(p *pipeline) {
			p.deployedAt(deployed)
			p.suffer(observerDown, -time.Hour, 30*time.Minute)
			if until(59 * time.Minute); len(p.invocationsOf("report")) != want {
				p.Errorf("deployed at %s: the report was invoked at %v, want %d invocations", deployed, p.invocationsOf("report"), want)
			}
			if until(65 * time.Minute); !p.Completed("report").Equal(night.Add(time.Hour)) {
				p.Errorf("the report has completed %s", p.Completed("report"))
			}
		})
	}
}

func TestAfterIgnoresUpstreamRerun(t *testing.T) {
	t.Parallel()
	inPipeline(t, importAndReport(0), func(p *pipeline) {
		p.deployedAt(20 * time.Minute)
		p.suffer(observerDown, -time.Hour, 30*time.Minute)
		until(40 * time.Minute)
		_, err := p.runJob("import", events.Tick{Time: night, Force: true})
		if until(59 * time.Minute); err != nil || len(p.invocationsOf("report")) > 0 {
			p.Errorf("rerun error %v; the report was invoked at %v", err, p.invocationsOf("report"))
		}
	})
}

func TestAfterRejectsRerunWithUnknownStart(t *testing.T) {
	t.Parallel()
	inPipeline(t, importAndReport(0), func(p *pipeline) {
		until(30 * time.Minute)
		_, err := p.runJob("report", events.Tick{Time: night, Force: true})
		if _, rejected := errors.AsType[*events.InputError](err); !rejected {
			p.Errorf("a rerun without a start has the error %v", err)
		}
		since := night.Add(-time.Hour)
		if res, err := p.runJob("report", events.Tick{Time: night, Force: true, Since: since}); err != nil || !res.Since.Equal(since) {
			p.Errorf("a rerun with a start: %+v, %v", res, err)
		}
	})
}

func TestAfterAllowsForUpstreamWindow(t *testing.T) {
	t.Parallel()
	const window = 30 * time.Minute
	report := follower("report", "import", "")
	report.FinishWithin = 10 * time.Minute
	for _, within := range []time.Duration{0, time.Hour} {
		for waited, want := range map[time.Duration]bool{window + 10*time.Minute: false, window + 12*time.Minute: true} {
			now := night.Add(waited)
			assess := func(entry overdue.JobEntry) health.Report {
				j, err := catalog.FromEntry(entry)
				if err != nil {
					t.Fatal(err)
				}
				return health.Assess(health.Input{Job: j, Lock: control.State{Tick: night.Add(-time.Hour)}, Now: now})
			}
			upstream := func(string) (health.Report, bool) {
				return assess(overdue.NewJob(source("import", within), window, false)), true
			}
			pipeline := health.Pipeline{Lookup: upstream, Now: now}
			if r := pipeline.Complete(assess(overdue.NewJob(report, 0, false))); r.Overdue.IsZero() == want {
				t.Errorf("upstream FinishWithin %s, after %s: overdue tick %s, want overdue: %t", within, waited, r.Overdue, want)
			}
		}
	}
}

func TestAfterRejectsTickAheadOfUpstream(t *testing.T) {
	t.Parallel()
	inPipeline(t, importAndReport(0), func(p *pipeline) {
		until(30 * time.Minute)
		_, err := p.runJob("report", events.Tick{Time: night.Add(time.Minute), Force: true})
		if _, rejected := errors.AsType[*events.InputError](err); !rejected || !p.Completed("report").Equal(night) {
			p.Errorf("error %v, and the report has completed %s", err, p.Completed("report"))
		}
	})
}

func TestAfterGivesDisabledJobNoTicks(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	inPipeline(t, importAndReport(0), func(p *pipeline) {
		p.disable("report")
		if until(3 * time.Hour); len(p.invocationsOf("report"))+len(p.alertsSince(0)) > 0 {
			p.Errorf("invocations %v, alerts %v", p.invocationsOf("report"), p.alertsSince(0))
		}
	})
}

func TestAfterAlertNamesUpstreamCause(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	failing := func(p *pipeline) {
		p.setWork(func(_ context.Context, name string) error { return map[string]error{"import": errDown}[name] })
	}
	for name, c := range map[string]struct {
		within time.Duration // the import's FinishWithin
		fault  func(*pipeline)
		cause  string
		after  time.Duration
	}{
		"failed":       {0, failing, errDown.Error(), time.Hour},
		"still trying": {3 * time.Hour, failing, errDown.Error(), 3 * time.Hour},
		"paused":       {0, func(p *pipeline) { p.Must(p.pauseFor("import", day)) }, "paused by operator", time.Hour},
		"disabled":     {0, func(p *pipeline) { p.disable("import") }, "disabled schedule", time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inPipeline(t, append(importAndReport(c.within), follower("mail", "report", "")), func(p *pipeline) {
				p.checkEvery(5 * time.Minute)
				c.fault(p)
				until(c.after + 30*time.Minute)
				for _, job := range []string{"report", "mail"} {
					a, found := p.alertAbout(job)
					if !found || a.at < c.after || !strings.Contains(a.text, "waiting for import") || !strings.Contains(a.text, c.cause) {
						p.Errorf("alert about %s: %s, want one after %s that names the import and %q", job, a, c.after, c.cause)
					}
					if got := p.invocationsOf(job); len(got) > 0 {
						p.Errorf("%s was invoked at %v while it waited", job, got)
					}
				}
			})
		})
	}
}

func TestAfterRecordsUpstreamGap(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	for name, c := range map[string]struct {
		cron    string
		skipped time.Duration // the import's last skipped tick
	}{
		"within one tick":  {"cron(0 2,6 * * ? *)", 2 * time.Hour},
		"across two ticks": {"cron(0 2,4,6 * * ? *)", 3 * time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			inPipeline(t, []job.Spec{source("import", 0), follower("report", "import", c.cron)}, func(p *pipeline) {
				p.checkEvery(overdue.Every)
				p.suffer(deliveriesLost, 90*time.Minute, c.skipped+30*time.Minute)
				until(c.skipped + 10*time.Minute)
				p.Must(p.skip("import", night.Add(c.skipped)))
				until(250 * time.Minute)
				want := control.Gap{From: night.Add(time.Hour), To: night.Add(c.skipped)}
				if s := p.state("report"); s.Gap == nil || *s.Gap != want || !s.Tick.Equal(night.Add(4*time.Hour)) {
					p.Errorf("the report completed %s with gap %v, want gap %v", s.Tick, s.Gap, want)
				}
			})
		})
	}
}

// The second gap replaces the first on the import's item, and the rerun then removes the second.
func TestAfterRecordsUpstreamGapThatWasReplacedDuringPause(t *testing.T) {
	t.Parallel()
	inPipeline(t, importAndReport(0), func(p *pipeline) {
		p.checkEvery(overdue.Every)
		until(30 * time.Minute)
		p.Must(p.pauseFor("report", 3*time.Hour))
		for _, tick := range []time.Duration{time.Hour, 3 * time.Hour} {
			p.suffer(deliveriesLost, tick-time.Minute, tick+time.Minute)
			until(tick + 5*time.Minute)
			p.Must(p.skip("import", night.Add(tick)))
		}
		_, err := p.runJob("import", events.Tick{Time: night.Add(3 * time.Hour), Since: night.Add(2 * time.Hour), Force: true})
		p.Must(err)
		if until(209 * time.Minute); len(p.invocationsOf("report")) != 1 {
			p.Errorf("the report was invoked at %v, but it is paused since 30m", p.invocationsOf("report"))
		}
		until(230 * time.Minute)
		if gap := p.state("report").Gap; gap == nil || !gap.From.Equal(night) || gap.To.Before(night.Add(time.Hour)) {
			p.Errorf("the report has the gap %v, which must include the first hour", gap)
		}
	})
}

// TestAfterProperties runs an hourly import, a diamond below it and a daily report through random
// faults. No job may run ahead of its upstream jobs. Each job must catch up, and must cover each
// row once or record a gap. It must also record a gap for each row that an upstream job lacks.
func TestAfterProperties(t *testing.T) {
	slow.SkipIfRace(t)
	slow.SkipIfShort(t)
	t.Parallel()
	first := seed.First(t)
	for i := range uint64(seed.Cases(t, 2)) {
		n := first + i
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			t.Parallel()
			specs := []job.Spec{
				source("import", time.Duration(n%2)*time.Hour), follower("left", "import", ""), follower("right", "import", ""),
				follower("join", "left, right", ""), follower("daily", "import", "cron(0 4 * * ? *)"),
			}
			inPipeline(t, specs, func(p *pipeline) {
				p.checkEvery(5 * time.Minute)
				p.disturb(rand.New(rand.NewPCG(n, 0)), 22*time.Hour)
				until(26*time.Hour + 50*time.Minute)
				for _, spec := range specs {
					p.checkRows(spec, night.Add(26*time.Hour))
				}
			})
		})
	}
}

// disturb delays, fails, pauses and skips jobs, and loses or repeats events, until the given time.
func (p *pipeline) disturb(random *rand.Rand, end time.Duration) {
	chance := rand.New(rand.NewPCG(random.Uint64(), 0)) // guarded by the mutex
	p.setWork(func(ctx context.Context, name string) error {
		var takes time.Duration
		if p.locked(func() { takes = time.Duration(chance.IntN(240)) * time.Second }); p.has(trouble(name)) {
			return errDown
		}
		return sleep(ctx, takes)
	})
	p.Edit(func() {
		p.Transit = func([]byte) (delays []time.Duration) {
			p.mu.Lock()
			defer p.mu.Unlock()
			if now := elapsed(); now < 10*time.Minute || now > end {
				return []time.Duration{time.Second}
			}
			for range []int{0, 1, 1, 1, 2}[chance.IntN(5)] {
				delays = append(delays, time.Duration(1+chance.IntN(90))*time.Second)
			}
			return delays
		}
	})
	for until(30 * time.Minute); elapsed() < end-3*time.Hour; time.Sleep(time.Duration(random.IntN(80)) * time.Minute) {
		name, lasts := p.specs[random.IntN(len(p.specs))].Name, time.Duration(1+random.IntN(170))*time.Minute
		switch random.IntN(6) {
		case 0:
			p.suffer(trouble(name), elapsed(), elapsed()+lasts)
		case 1:
			p.pauseFor(name, lasts) // fails if the job is paused
		case 2:
			p.suffer(observerDown, elapsed(), elapsed()+lasts)
		case 3:
			p.suffer(deliveriesLost, elapsed(), elapsed()+lasts)
		case 4:
			p.skip("import", time.Now().Truncate(time.Hour)) // fails if the tick is running or completed
		default:
			if c := p.state(name).Chain; c != nil {
				p.skip(name, c.Tick)
			}
		}
	}
}

func (p *pipeline) checkRows(spec job.Spec, last time.Time) {
	if done := p.Completed(spec.Name); !done.Equal(last) {
		p.Errorf("%s has completed %s, want %s", spec.Name, done, last)
	}
	p.locked(func() {
		for row := night.Add(15 * time.Minute); row.Before(last); row = row.Add(30 * time.Minute) {
			n, inGap := count(p.covered[spec.Name], row), count(p.gaps[spec.Name], row) > 0
			lacking := slices.ContainsFunc(spec.Upstream(), func(up string) bool {
				return count(p.covered[up], row) == 0 || count(p.gaps[up], row) > 0
			})
			if n > 1 || !inGap && (n == 0 || lacking) {
				p.Errorf("%s covered row %s %d times; in a gap: %t; missing upstream: %t", spec.Name, row, n, inGap, lacking)
			}
		}
	})
}
