// Package project finds what a repository has for solotick to run: the functions of its
// jobs, and the tables that they work on.
//
// [Load] reads what the user gives the functions (input.go), finds the programs of a Go
// module that call solotick.Start (packages.go), builds them for this machine (build.go),
// starts each once to ask which job it is (describe.go), and gives it its variables
// (variables.go). It never starts a program of the module that cannot get to the call.
// [Project.Rebuild] does the same again when a file is saved.
//
// A function in another language is a command that starts the language's runtime client
// (command.go). It was typed, or a template says which one Lambda has. solotick's wrapper
// stands in front of it, as it does deployed.
//
// # What a program may do when it is asked
//
// It has no credentials, AWS's endpoint closes every connection, and it has five seconds to
// get to the call. One that does not is left out, and a note says what became of it.
package project

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/describe"
	"github.com/solotick/solotick/internal/dev/project/schema"
	"github.com/solotick/solotick/internal/version"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// Project is what was found.
type Project struct {
	Functions []Function
	Tables    []dynamodb.CreateTableInput
	Items     schema.Items // that the tables begin with
	// Notes are what the user should know although the rest works. One may have several lines.
	Notes []string
	// Problems are why programs are left out, until [Project.Rebuild] says what is still wrong.
	Problems []string
	// DotEnvNote says in a line which variables come from the file that is read unasked; "":
	// none.
	DotEnvNote string
	// Logs is the folder for the jobs' logs, locked until Close; "": there is none.
	Logs string

	lock   *os.File // on the folder with the programs and the logs
	loader *loader  // nil: nothing is built again
}

// Function is the program that runs a job.
type Function struct {
	Spec      job.Spec          // the numbers that it runs by, with the defaults
	About     string            // what the job does, in a few words; "": unknown
	Bootstrap string            // the program, built for this machine; with a Runtime the wrapper
	Env       map[string]string // its own variables
	Runtime   *Runtime          // nil: the program is the function
}

// Close unlocks the folder with the programs. They stay, so that the next build is quick. A
// second call does nothing.
func (p *Project) Close() error {
	if p.lock == nil {
		return nil
	}
	defer func() { p.lock = nil }()
	return p.lock.Close()
}

// Options say where the functions are and what they get. The zero value finds those of the
// module in the current folder.
type Options struct {
	Packages []string // as `go list` takes them; none: ./...
	// Folder has <name>/bootstrap built for this machine, in the place of packages. A
	// program that does not say what it is, is a job named as its folder.
	Folder string
	// Commands are jobs in other languages, NAME=COMMAND each. They are played beside those of
	// the packages, if none are named that they are not in.
	Commands []string
	// KeepEvent gives Commands the original event and returns the handler's own response.
	KeepEvent bool
	// Parameters are NAME=VALUE pairs for the references in templates.
	Parameters []string
	// Timeout overrides the timeout of a function with a [Runtime] if it is not zero.
	Timeout time.Duration
	// Wrapper is the program that stands between the local Lambda and such a command.
	Wrapper string
	// Only is the name of the only job to load; the variables of others may be missing then.
	Only     string
	Schemas  []string // files with tables, as package schema reads them
	Items    []string // files with what the tables begin with, likewise; the last one wins
	Env      []string // NAME=VALUE, each one variable, taken as it stands
	EnvFiles []string // files of variables, as package dotenv reads them; Env wins
	// Overrides lists the entries of Env that may replace the local lock table and event bus.
	Overrides []string
	DotEnv    string        // another one, which may be absent, and over which all others win; "": none
	Lease     time.Duration // in the place of each job's own; 0: theirs
	Flags     string        // the file that these options were read from, which [Project.Rebuild] tells of; "": none
	Debug     bool          // build the programs for a debugger
	Cache     string        // the folder to keep built programs in; "": solotick/programs in the user's cache
	Log       io.Writer     // is told what takes time; may be nil
}

// Load finds out what there is. It fails when the user's input is wrong or no function is
// left. The caller closes the project when no function is started any more.
func Load(ctx context.Context, o Options) (*Project, error) {
	l := loader{Options: o, startPackage: "github.com/solotick/solotick", describeTimeout: 5 * time.Second}
	return l.load(ctx)
}

// loader makes the functions of a project from its files, for [Load] and again for each
// [Project.Rebuild].
type loader struct {
	Options
	startPackage    string        // whose import makes a program a job's
	describeTimeout time.Duration // for a program to get to the call of it

	input       *input
	hasCommands bool            // so there are jobs without a program of the module
	goPackages  []string        // Packages without the folders that have a command and no program
	module      goModule        // of the programs that are built; zero: there are none
	dir         string          // has the programs and the logs
	lock        *os.File        // on dir
	pythons     map[string]bool // those that have the runtime client

	current      map[string]program // the functions as they are, by their programs' names
	seen         snapshot           // the files that they are made of
	dependencies map[string]bool    // files among those that only `go list` knows of
}

// program is one that may be a job's function.
type program struct {
	name        string // for messages: the import path, or the path of the file
	selected    bool   // a command that Only names
	named       bool   // by the user, not by a pattern
	dir         string // with its sources, or where it was built before
	about       string
	built       string            // the file that Go writes
	installed   string            // the file that runs, apart from where the next one is built; "": built
	runtime     *Runtime          // nil: the program is the function
	files       snapshot          // of a function with a runtime
	started     bool              // to describe itself
	description *describe.Program // nil: it did not get to the call
	note        string            // what the user should know of it
	function    Function          // once it has its variables
}

func (l *loader) load(ctx context.Context) (_ *Project, err error) {
	if l.input, err = l.readInput(); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil && l.lock != nil {
			err = errors.Join(err, l.lock.Close())
		}
	}()
	commands := l.commands(ctx)
	programs, problems, err := l.programs(ctx, commands)
	if err != nil {
		return nil, l.explain(err)
	}
	programs = append(programs, commands...)
	if l.Folder != "" {
		for i := range programs {
			programs[i].assumeJob(l.input.schema.Jobs)
		}
	}
	programs, problems, err = l.choose(programs, problems)
	if err != nil {
		return nil, l.explain(err)
	}
	programs, invalid, err := l.validate(programs)
	if err != nil {
		return nil, err
	}
	programs, missing := l.assignVariables(programs)
	if len(programs) == 0 {
		return nil, errors.Join(errors.Join(invalid...), missing)
	}
	for _, err := range append(invalid, missing) {
		if err != nil {
			problems = append(problems, err.Error())
		}
	}
	p := &Project{Tables: l.input.schema.Tables, Items: l.input.items, Notes: l.input.notes, DotEnvNote: l.input.dotEnvNote(l.DotEnv), lock: l.lock}
	if l.dir != "" {
		p.Logs = filepath.Join(l.dir, "logs")
	}
	if l.Folder == "" || l.hasCommands {
		p.loader, p.Problems = l, problems
	} else { // they are not built again
		p.Notes = append(p.Notes, problems...)
	}
	l.current, l.dependencies = map[string]program{}, map[string]bool{}
	for _, program := range programs {
		if _, err := program.install(); err != nil {
			return nil, err
		}
		l.current[program.name] = program
		p.Functions = append(p.Functions, program.function)
	}
	p.Notes = append(p.Notes, l.functionNotes()...)
	if note := newerRelease(p.Functions, version.Own(version.Module)); note != "" {
		p.Notes = append(p.Notes, note)
	}
	return p, nil
}

// programs finds them, builds what must be built, and says what is wrong with others. Beside
// commands, only what the user has typed is an error.
func (l *loader) programs(ctx context.Context, commands []program) (programs []program, problems []string, err error) {
	l.hasCommands, l.goPackages = len(commands) > 0, l.Packages
	switch {
	case l.Folder != "":
		if programs, err = builtBefore(l.Folder); err == nil {
			err = l.describeAll(ctx, programs)
		}
	case !l.hasCommands || l.wantsPackages(commands):
		programs, err = l.moduleJobs(ctx)
	}
	switch {
	case ctx.Err() != nil:
		return nil, nil, context.Cause(ctx)
	case errors.Is(err, ErrNoModule) && len(l.Schemas) > 0 && !l.hasCommands && len(l.Packages) == 0:
		return nil, nil, noJobError(fmt.Sprintf("no job is in %s: found no scheduled function; to run another function, add --keep-event --command 'JOB=python3 -m awslambdaric app.handler'",
			strings.Join(l.Schemas, " and ")))
	case err != nil && (!l.hasCommands || len(l.goPackages) > 0 || l.Folder != ""):
		return nil, nil, err
	case err != nil && !errors.Is(err, ErrNoJob) && !errors.Is(err, ErrNoModule):
		problems = append(problems, err.Error())
	}
	if l.seen == nil {
		l.seen = l.snapshot()
	}
	if l.lock == nil { // nothing was built, and what the jobs log needs a folder, too
		root, err := filepath.Abs(l.Folder)
		if err == nil {
			err = l.lockDir(filepath.Base(root), root)
		}
		if err != nil {
			problems = append(problems, "What the jobs log is in no file: "+err.Error())
		}
	}
	return programs, problems, nil
}

// builtBefore lists the programs <name>/bootstrap in a folder.
func builtBefore(folder string) ([]program, error) {
	entries, err := os.ReadDir(folder)
	if err != nil {
		return nil, fmt.Errorf("--functions is %q: %w; expected a folder with NAME/bootstrap for each function, built for this machine", folder, errors.Unwrap(err))
	}
	root, err := filepath.Abs(folder) // each program starts in its own folder
	if err != nil {
		return nil, err
	}
	var all []program
	for _, e := range entries {
		dir := filepath.Join(root, e.Name())
		bootstrap := filepath.Join(dir, "bootstrap")
		if info, err := os.Stat(bootstrap); err == nil && info.Mode().IsRegular() {
			all = append(all, program{name: bootstrap, dir: dir, built: bootstrap})
		}
	}
	if all == nil {
		return nil, fmt.Errorf("--functions is %q, which has no functions: expected NAME/bootstrap for each, built for this machine", root)
	}
	return all, nil
}

// assumeJob makes the job of its folder's name of a program that was started and did not say
// what it is: it may know nothing of the start package.
func (p *program) assumeJob(jobs map[string]schema.Job) {
	if p.description != nil || !p.started {
		return
	}
	name := filepath.Base(p.dir)
	j, known := jobs[name]
	p.description = &describe.Program{Job: job.Spec{Name: name, Schedule: j.Schedule, TimeZone: j.TimeZone, Timeout: j.Timeout, MemoryMB: j.MemoryMB}}
	p.note = ""
	if !known {
		p.note = fmt.Sprintf("%s does not say what it is: it is the job %s here, without a schedule", p.name, name)
	}
}

// choose leaves out the programs that have not said what they are, with a note for each. Of
// the others it takes all, or the one of Only, without notes on others.
func (l *loader) choose(programs []program, notes []string) (chosen []program, _ []string, err error) {
	var names []string
	for _, p := range programs {
		if p.note != "" {
			notes = append(notes, p.note)
		}
		if p.description == nil {
			continue
		}
		name := p.description.Job.Name
		names = append(names, name)
		if l.Only == "" || l.Only == name || p.selected {
			chosen = append(chosen, p)
		}
	}
	switch {
	case len(chosen) > 0 && l.Only != "":
		return chosen, nil, nil
	case len(chosen) > 0:
		return chosen, notes, nil
	case len(names) > 0:
		slices.Sort(names)
		notes = slices.Insert(notes, 0, fmt.Sprintf("no job is named %q; there is %s", l.Only, strings.Join(names, ", ")))
	}
	return nil, nil, noJobError(strings.Join(notes, "\n"))
}

// validate leaves out the jobs with invalid numbers, and says what is wrong with them. Two jobs of
// one name are an error, because it is unknown which is meant.
func (l *loader) validate(programs []program) (valid []program, invalid []error, err error) {
	byJob := map[string]string{}
	for _, p := range programs {
		if err := l.validateSpec(p); err != nil {
			invalid = append(invalid, err)
			continue
		}
		name := p.description.Job.Name
		if other := byJob[name]; other != "" {
			return nil, nil, fmt.Errorf("%s and %s have one job, %q: they would take each other's ticks for done; give one another name, or name the packages to run", other, p.name, name)
		}
		byJob[name] = p.name
		valid = append(valid, p)
	}
	return valid, invalid, nil
}

// validateSpec checks a job's numbers, and fills in those that it leaves to defaults.
func (l *loader) validateSpec(p program) error {
	spec := &p.description.Job
	spec.Lease = cmp.Or(l.Lease, spec.Lease, job.DefaultLease)
	spec.Timeout = cmp.Or(spec.Timeout, job.DefaultTimeout)
	*spec = spec.WithDefaults()
	if err := spec.Validate(); err != nil {
		return fmt.Errorf("%s: %w", p.name, err)
	}
	return nil
}
