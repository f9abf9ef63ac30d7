package observer_test

// This file has a stack of several jobs that depend on each other.

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/contract/schedule"
	"github.com/solotick/solotick/internal/repo/runtest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// pipeline is a stack of several jobs. Its observer does not read their schedules.
type pipeline struct {
	*stack
	specs []job.Spec

	// The stack's mutex guards these fields.
	work    func(ctx context.Context, name string) error // runs before a job commits its interval
	covered map[string][]interval                        // committed intervals
	gaps    map[string][]interval
}

func (p *pipeline) setWork(work func(context.Context, string) error) {
	p.locked(func() { p.work = work })
}

type interval struct{ from, to time.Time }

func (i interval) has(row time.Time) bool { return row.After(i.from) && !row.After(i.to) }

func count(all []interval, row time.Time) (n int) {
	for _, i := range all {
		if i.has(row) {
			n++
		}
	}
	return n
}

func source(name string, within time.Duration) job.Spec {
	return job.Spec{Name: name, Schedule: hourlyCron, FinishWithin: within}
}

func follower(name, after, cron string) job.Spec {
	return job.Spec{Name: name, After: after, Schedule: cron, FinishWithin: time.Hour}
}

// inPipeline deploys jobs in a stack.
func inPipeline(t *testing.T, specs []job.Spec, test func(p *pipeline)) {
	t.Helper()
	graph := schedule.NewGraph(specs)
	for _, spec := range specs {
		if err := graph.Check(spec.Name, night); err != nil {
			t.Fatal(err)
		}
	}

	simulate(t, func(s *stack) {
		p := &pipeline{stack: s, specs: specs, covered: map[string][]interval{}, gaps: map[string][]interval{}}
		p.setWork(func(ctx context.Context, _ string) error { return sleep(ctx, time.Minute) })
		p.OmitSchedules = true
		for _, spec := range specs {
			p.DeployJob(manifest.Job{Spec: spec}).Work = p.handler(spec)
		}
		p.checkEvery(overdue.WorkEvery)
		test(p)
	})
}

// disable deploys a job as disabled.
func (p *pipeline) disable(name string) {
	i := slices.IndexFunc(p.specs, func(s job.Spec) bool { return s.Name == name })
	p.DeployJob(manifest.Job{Spec: p.specs[i], Disabled: true})
}

// handler returns a job's handler, which fails the test if an upstream job has not completed its interval.
func (p *pipeline) handler(spec job.Spec) singleton.Work {
	return func(ctx context.Context, run *singleton.Run) error {
		for _, name := range spec.Upstream() {
			if done := p.Completed(name); done.Before(run.Tick) {
				p.Errorf("%s runs tick %s, but %s has completed only %s", spec.Name, run.Tick, name, done)
			}
		}
		var before func(context.Context, string) error
		p.locked(func() { before = p.work })
		err := before(ctx, spec.Name)
		if err == nil {
			err = run.Commit(ctx)
		}
		if err == nil {
			p.locked(func() { p.covered[spec.Name] = append(p.covered[spec.Name], interval{runtest.Since(run), run.Tick}) })
			p.noteGap(ctx, spec.Name)
		}
		return err
	}
}

// noteGap remembers the gap on a job's item, which the next gap replaces.
func (p *pipeline) noteGap(ctx context.Context, name string) {
	if s, _ := p.controls.Look(ctx, name); s.Gap != nil {
		p.locked(func() { p.gaps[name] = append(p.gaps[name], interval{s.Gap.From, s.Gap.To}) })
	}
}

func (p *pipeline) skip(name string, tick time.Time) error {
	_, err := p.controls.Skip(p.Context(), p.state(name), tick)
	p.noteGap(p.Context(), name)
	return p.announce(name, events.ControlSkip, err)
}

func (p *pipeline) invocationsOf(name string) (times []time.Duration) {
	for _, process := range p.Processes() {
		if process.Job == name {
			times = append(times, arrival(process))
		}
	}
	return times
}

// alertAbout returns the first problem that was reported for a job.
func (p *pipeline) alertAbout(name string) (sentAlert, bool) {
	for _, a := range p.problemsSince(-time.Hour) {
		for line := range strings.Lines(a.text) {
			if strings.HasPrefix(line, name+" ") || strings.HasPrefix(line, name+":") {
				a.text = line
				return a, true
			}
		}
	}
	return sentAlert{}, false
}
