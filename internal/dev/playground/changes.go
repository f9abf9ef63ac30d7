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

// followChanges applies what is saved in the repository, until ctx ends.
func (p *Playground) followChanges(ctx context.Context) {
	wrong := p.options.Problems
	for {
		change, err := p.options.Rebuild(ctx)
		if err != nil {
			return
		}
		if !slices.Equal(change.Problems, wrong) { // else it is shown already
			wrong = change.Problems
			p.showBuildErrors(wrong)
		}
		for _, text := range change.Notes {
			p.Board.Say("", "", text)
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

// showBuildErrors says why jobs are as they were before.
func (p *Playground) showBuildErrors(errors []string) {
	p.Board.SetBuildErrors(errors)
	for _, text := range errors {
		p.Board.Say("", "trouble", "the last program that was built goes on: "+text)
		p.print(Message{Event: "broken", Text: "not built again: " + text})
	}
}

// applyChange updates the jobs for their next runs, and starts the schedules of new ones.
// Runs in progress keep their program.
func (p *Playground) applyChange(ctx context.Context, change project.Change) {
	before := p.jobs()
	now := before.replaceBy(change.Functions)
	if !reflect.DeepEqual(now.current, before.current) {
		p.current.Store(now)
		p.Board.SetJobs(change.Functions)
	}
	for _, j := range before.current {
		if name := j.Spec.Name; now.byName[name].removed {
			p.stopSchedule(name)
			j.dates.stopAfterRun(errRemoved)
			_ = p.Lambda.Delete(j.function) // it exists
			_ = p.Lambda.Delete(j.dates.function)
			p.showChange(name, "is no longer there")
		}
	}
	for _, j := range now.current {
		name := j.Spec.Name
		former := before.byName[name]
		isNew, rebuilt := former == nil || former.removed, slices.Contains(change.Renewed, name)
		if !isNew && !rebuilt && reflect.DeepEqual(former.Function, j.Function) {
			continue
		}
		apply, what := p.Lambda.Update, "built again: the next run has the new program"
		switch {
		case isNew:
			apply, what = p.Lambda.Create, "is new"
		case rebuilt && j.Runtime != nil:
			what = "has changed: the next run has what was saved"
		case !rebuilt:
			what = "has other variables from the next run on"
		}
		if err := p.deploy(j, apply); err != nil {
			p.Board.SetUnscheduled(name, err.Error())
			p.showChange(name, "is not as it was saved: "+err.Error())
			continue
		}
		if isNew {
			p.showLogFile(j)
		} else if settings := changedSettings(former.Spec, j.Spec); settings != "" {
			what += ", with " + settings
		}
		p.showChange(name, what)
		if isNew || former.Spec.Schedule != j.Spec.Schedule || former.Spec.TimeZone != j.Spec.TimeZone ||
			p.options.unscheduled(former.Function) != p.options.unscheduled(j.Function) {
			p.startSchedule(ctx, j.Spec, isNew)
		}
	}
}

func (p *Playground) showChange(job, what string) {
	p.failures.forget(job)
	p.Board.Say(job, "", what)
	p.print(Message{Event: "changed", Job: job, Text: what})
}

// changedSettings names the settings of a job that have changed.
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
