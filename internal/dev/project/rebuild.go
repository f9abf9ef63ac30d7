package project

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/dev/project/schema"
)

// Change is what a project is after a file was saved.
type Change struct {
	Functions []Function                  // all that there are now
	Renewed   []string                    // jobs that were there, and whose program is another one
	Tables    []dynamodb.CreateTableInput // that were not there
	Items     schema.Items                // that they begin with
	// Problems are why a job is as it was before, or is left out: the compiler's words, or what
	// else is to be mended.
	Problems []string
	Notes    []string // what was saved and counts from the next start, or not at all
}

// Rebuild waits until a file that the functions depend on is saved, and makes of it what
// [Load] would. A job whose new program is wrong keeps the one that it has. Runs that are at
// work keep theirs in any case. The error is that of ctx. Where nothing can be built again, as
// for programs that were built before, it waits for ctx.
func (p *Project) Rebuild(ctx context.Context) (Change, error) {
	l := p.loader
	if l == nil {
		<-ctx.Done()
		return Change{}, context.Cause(ctx)
	}
	l.watchDependencies(ctx) // listing takes time: not while a change waits
	before := l.seen
	if err := l.awaitChange(ctx); err != nil {
		return Change{}, err
	}
	var c Change
	if l.seen[l.Flags] != before[l.Flags] {
		c.Notes = append(c.Notes, l.Flags+" was saved: its flags count from the next start")
	}
	known := l.functionNotes()
	isRead := l.rereadInput(&c)
	l.rebuild(ctx, &c, isRead)
	if ctx.Err() != nil {
		return Change{}, context.Cause(ctx)
	}
	for _, name := range slices.Sorted(maps.Keys(l.current)) {
		c.Functions = append(c.Functions, l.current[name].function)
	}
	for _, note := range l.functionNotes() {
		if !slices.Contains(known, note) {
			c.Notes = append(c.Notes, note)
		}
	}
	return c, nil
}

// rereadInput reads again what the user gives the functions. A mistake in it leaves it as it was,
// and is reported by false.
func (l *loader) rereadInput(c *Change) bool {
	in, err := l.readInput()
	if err != nil {
		c.Problems = append(c.Problems, err.Error())
		return false
	}
	for _, t := range in.schema.Tables {
		i := slices.IndexFunc(l.input.schema.Tables, func(o dynamodb.CreateTableInput) bool { return *o.TableName == *t.TableName })
		switch {
		case i < 0:
			c.Tables = append(c.Tables, t)
		case !reflect.DeepEqual(l.input.schema.Tables[i], t):
			c.Notes = append(c.Notes, fmt.Sprintf("the table %s has other keys or indexes: they count from the next start", *t.TableName))
		}
	}
	for _, note := range in.notes { // such as that .env cannot be read
		if !slices.Contains(l.input.notes, note) {
			c.Notes = append(c.Notes, note)
		}
	}
	c.Items, l.input = in.items, in
	return true
}

// rebuild builds everything again, and replaces the functions whose programs are right. Where the
// input is not read, it says nothing of faults in the former, which may no longer be in the files.
func (l *loader) rebuild(ctx context.Context, c *Change, isRead bool) {
	next := map[string]program{}
	var programs []program
	keep := l.module.Path == ""
	if !keep {
		var err error
		programs, err = l.moduleJobs(ctx)
		keep = err != nil && !errors.Is(err, ErrNoJob)
		if keep || err != nil && programs == nil && !l.hasCommands {
			c.Problems = append(c.Problems, err.Error())
		}
	}
	if keep { // each program stays as it was
		for name, p := range l.current {
			if p.runtime == nil {
				next[name] = p
			}
		}
	}
	for i, p := range append(programs, l.commands(ctx)...) {
		before, known := l.current[p.name]
		now, changed, err := l.replace(p, next)
		if err != nil {
			_, lacksInput := errors.AsType[missingError](err)
			if isRead || i < len(programs) && !lacksInput {
				c.Problems = append(c.Problems, err.Error())
			}
			if known && programOf(next, before.function.Spec.Name) == "" {
				next[p.name] = before
			}
			continue
		}
		if next[p.name] = now; known && changed {
			c.Renewed = append(c.Renewed, now.function.Spec.Name)
		}
	}
	l.current = next
}

// replace makes a function of a program, which its next run has then, and reports whether it is
// another one than before. The error is whatever would keep it from running.
func (l *loader) replace(p program, others map[string]program) (now program, changed bool, err error) {
	if p.description == nil {
		return now, false, errors.New(p.note)
	}
	if err := l.validateSpec(p); err != nil {
		return now, false, err
	}
	name := p.description.Job.Name
	if other := programOf(others, name); other != "" {
		return now, false, fmt.Errorf("%s is left out, because its job is called %q, as that of %s: give it another name", p.name, name, other)
	}
	complete, err := l.assignVariables([]program{p})
	if err != nil {
		return now, false, err
	}
	changed, err = p.install()
	return complete[0], changed || !maps.Equal(p.files, l.current[p.name].files), err
}

// programOf is the name of the program that has a job; "": none.
func programOf(all map[string]program, job string) string {
	for name, p := range all {
		if p.function.Spec.Name == job {
			return name
		}
	}
	return ""
}
