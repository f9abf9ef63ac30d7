package project

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/solotick/solotick/internal/base/shell"
	"github.com/solotick/solotick/internal/base/version"
)

// noJob returns an error that names the module with the jobs, or else explains how to define a job.
func (l *loader) noJob() error {
	where := strings.Join(l.patterns(), " ")
	if here, err := os.Getwd(); err == nil {
		root := moduleRoot(here)
		if jobs := JobsOf(root); jobs != "" {
			return noJobError(fmt.Sprintf("no job found in %s, which is a CDK app module: its jobs are in %s; run %s first", root, jobs, shell.Line("cd", jobs)))
		}
		if nested := l.nestedJobModules(root, here); nested != nil && len(l.goPackages) == 0 {
			return noJobError(fmt.Sprintf("no job found in the module %s, but solotick is used by a separate module in %s; run %s first", root, strings.Join(nested, ", "), shell.Line("cd", nested[0])))
		}
		if root != here {
			where += " under " + here + " (module root: " + root + ")"
		}
	}
	return noJobError(fmt.Sprintf("no job found in %s: a job is a main package that imports %s and calls solotick.Start(job.Spec{Name: \"report\", Schedule: \"rate(5 minutes)\"}, handler); a function that uses `solotick install` can instead call lambda.Start(solotick.Wrap(handler)); if another package makes that call, pass the main package, such as ./cmd/report; if your function has its own go.mod, run solotick in that directory",
		where, l.startPackage))
}

// noScheduledFunction returns the error for schemas without a job, outside a module. If a module below has Go jobs,
// the schemas probably define only their tables, so the remedy of noModule comes first.
func (l *loader) noScheduledFunction(noModule error) error {
	problem := "no scheduled function found in " + strings.Join(l.Schemas, " and ") + ": "
	if modulesBelow(".", l.hasJob) != nil {
		problem += "Go jobs are not loaded, because this directory is " + noModule.Error() + "; "
	}
	return noJobError(problem + "to run an unscheduled function, add --keep-event --command 'JOB=python3 -m awslambdaric app.handler'")
}

// nestedJobModules returns the modules below root that may contain jobs, as paths relative to here.
func (l *loader) nestedJobModules(root, here string) (dirs []string) {
	isCandidate := func(dir string) bool { return dir != root && usesLibrary(dir) && JobsOf(dir) == "" }
	for _, dir := range l.likelyJobModules(root, isCandidate) {
		relative, _ := filepath.Rel(here, filepath.Join(root, dir)) // both paths are absolute
		dirs = append(dirs, relative)
	}
	return dirs
}

// checkInModule returns an error with a remedy if the current directory is outside a module.
func (l *loader) checkInModule() error {
	dir, err := os.Getwd()
	if err != nil || moduleRoot(dir) != "" {
		return err
	}

	below := l.likelyJobModules(dir, func(string) bool { return true })
	if below == nil {
		return fmt.Errorf("%w: no go.mod in %s or its parent directories; for Go jobs, cd to your project or create one with: solotick new letters; for a SAM or CloudFormation template, run: solotick up --schema FILE; for any other project, run: solotick up --keep-event --command JOB=COMMAND", ErrNoModule, dir)
	}

	remedy := "run " + shell.Line("cd", below[0]) + " first"
	if len(l.Schemas) > 0 { // solotick does not look for a template from inside a module
		remedy += ", and pass " + shell.Line(l.templateFlags()...)
	}
	if exists(filepath.Join(dir, "go.work")) {
		remedy += "; to run the jobs of all modules, run here: " + shell.Line(append([]string{"solotick", "up", "work"}, l.templateFlags()...)...)
	}
	return fmt.Errorf("%w: there is a go.mod in %s; %s", ErrNoModule, strings.Join(below, ", "), remedy)
}

// likelyJobModules returns the candidate modules below dir that are most likely to have jobs.
func (l *loader) likelyJobModules(dir string, isCandidate func(module string) bool) []string {
	for _, isLikely := range []func(string) bool{l.hasJob, usesOnlyLibrary} {
		if found := modulesBelow(dir, func(module string) bool { return isCandidate(module) && isLikely(module) }); found != nil {
			return found
		}
	}
	return modulesBelow(dir, isCandidate)
}

// hasJob reports whether a module has a main package that calls Start.
func (l *loader) hasJob(module string) (found bool) {
	if !usesLibrary(module) {
		return false
	}

	_ = filepath.WalkDir(module, func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return fs.SkipDir // not readable
		case !d.IsDir():
		case path != module && (hasNoJobs(d.Name()) || exists(filepath.Join(path, "go.mod"))):
			return fs.SkipDir
		case isMainPackage(path) && l.callsStart(readPackage(path)):
			found = true
			return fs.SkipAll
		}
		return nil
	})
	return found
}

// usesOnlyLibrary reports whether a module requires solotick, but not its CDK constructs.
func usesOnlyLibrary(module string) bool {
	return usesLibrary(module) && !strings.Contains(readAll(filepath.Join(module, "go.mod")), version.Constructs)
}

// hasNoJobs reports whether a directory with this name is hidden, installed or generated.
func hasNoJobs(name string) bool {
	return strings.HasPrefix(name, ".") || slices.Contains([]string{"node_modules", "vendor", "testdata", "cdk.out"}, name)
}

// modulesBelow returns up to five wanted module directories, searching three levels below dir.
func modulesBelow(dir string, wanted func(module string) bool) (found []string) {
	const maxDepth, maxFound = 3, 5
	_ = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		relative, _ := filepath.Rel(dir, path)
		switch {
		case err != nil:
			return fs.SkipDir // not readable
		case d.Name() == "go.mod" && !d.IsDir() && wanted(filepath.Dir(path)):
			found = append(found, filepath.Dir(relative))
			if len(found) == maxFound {
				return fs.SkipAll
			}
		case !d.IsDir() || path == dir:
		case hasNoJobs(d.Name()), strings.Count(relative, string(filepath.Separator)) >= maxDepth:
			return fs.SkipDir
		}
		return nil
	})
	return found
}
