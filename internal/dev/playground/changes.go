package playground

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/solotick/solotick/internal/dev/project"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// followChanges applies changes to the project's files until ctx is canceled.
func (p *Playground) followChanges(ctx context.Context) {
	problems := buildErrors(p.options.Problems, p.options.Setup)
	setup := p.options.Setup
	for {
		change, err := p.options.Rebuild(ctx)
		if err != nil {
			return
		}

		if now := buildErrors(change.Problems, change.Setup); !slices.Equal(now, problems) { // do not repeat the same problems
			problems = now
			p.showBuildErrors(problems, change.Stopped)
		}

		for _, text := range change.Setup {
			if !slices.Contains(setup, text) {
				p.printNote(text)
			}
		}
		setup = change.Setup
		p.Board.SetSetup(setup)

		for _, text := range change.Notes {
			p.Board.AddLine("", "", text)
			p.printNote(text)
		}

		if len(change.Tables) > 0 {
			if err := p.addTables(ctx, change.Tables, change.Items); err != nil && ctx.Err() == nil {
				p.warn(err.Error())
			}
		}
		p.applyChange(ctx, change)
	}
}

// buildErrors returns the problems that are errors in the project. A job that only needs its runtime
// installed is expected in a fresh checkout.
func buildErrors(problems, setup []string) []string {
	return slices.DeleteFunc(slices.Clone(problems), func(text string) bool { return slices.Contains(setup, text) })
}

// showBuildErrors reports a failed rebuild in the web UI and the terminal. See [project.Change] for the stopped argument.
func (p *Playground) showBuildErrors(errors, stopped []string) {
	p.Board.SetBuildErrors(errors)
	for _, text := range errors {
		effect := "build failed, still running the previous version: "
		if slices.Contains(stopped, text) {
			effect = "skipped: "
		}
		p.Board.AddLine("", "trouble", effect+text)
		p.print(Message{Event: "broken", Text: effect + text})
	}
}

// applyChange updates the jobs and starts the schedules of new jobs. Runs in progress keep
// their old binary.
func (p *Playground) applyChange(ctx context.Context, change project.Change) {
	before := p.jobs()
	now := before.withFunctions(change.Functions)
	if !reflect.DeepEqual(now.current, before.current) {
		p.current.Store(now)
		p.Board.SetJobs(change.Functions)
	}
	for _, j := range before.current {
		if name := j.Spec.Name; now.byName[name].removed {
			p.stopSchedule(name)
			_ = p.Lambda.Delete(j.function) // the function is known to exist
			p.showChange(name, "removed")
		}
	}
	for _, j := range now.current {
		p.updateJob(ctx, before, now, j, slices.Contains(change.Renewed, j.Spec.Name))
	}
}

// updateJob deploys a new or changed job, and restarts its schedule if necessary. The rebuilt
// argument is true if the job's code has changed.
func (p *Playground) updateJob(ctx context.Context, before, now *jobs, j *deployedJob, rebuilt bool) {
	name := j.Spec.Name
	former := before.byName[name]
	isNew := former == nil || former.removed
	if !isNew && !rebuilt && reflect.DeepEqual(former.Function, j.Function) {
		if j.Spec.After != "" && p.inactive(before, former)+p.inactive(now, j) != "" { // an upstream job may have changed
			p.startSchedule(ctx, j.Spec, false)
		}
		return
	}

	apply := p.Lambda.Update
	what := "rebuilt: the next run uses the new binary"
	switch {
	case isNew:
		apply = p.Lambda.Create
		what = "is new"
	case rebuilt && j.Runtime != nil:
		what = "changed: the next run uses the new version"
	case !rebuilt:
		what = "changed: the next run uses the new environment variables"
	}

	if err := p.deploy(ctx, j, apply); err != nil {
		p.Board.SetUnscheduled(name, err.Error())
		p.showChange(name, "update failed: "+err.Error())
		return
	}

	if isNew {
		p.showLogFile(j)
	} else if settings := changedSettings(former.Spec, j.Spec); settings != "" {
		what += ", with " + settings
	}
	p.showChange(name, what)

	if isNew || timingDiffers(former.Spec, j.Spec) || p.inactive(before, former) != p.inactive(now, j) {
		p.startSchedule(ctx, j.Spec, isNew)
	}
}

// timingDiffers reports whether two specs differ in the settings that decide when a job runs.
func timingDiffers(a, b job.Spec) bool {
	return a.Schedule != b.Schedule || a.TimeZone != b.TimeZone || a.After != b.After
}

func (p *Playground) showChange(job, what string) {
	p.failures.forget(job)
	p.yields.forget(job)
	p.Board.AddLine(job, "", what)
	p.print(Message{Event: "changed", Job: job, Text: what})
}

// changedSettings lists the settings that differ between two specs.
func changedSettings(before, now job.Spec) string {
	var all []string
	b, n := reflect.ValueOf(before), reflect.ValueOf(now)
	for i := range n.NumField() {
		if !n.Field(i).Equal(b.Field(i)) {
			all = append(all, fmt.Sprintf("%s %v", n.Type().Field(i).Name, n.Field(i)))
		}
	}
	return strings.Join(all, ", ")
}
