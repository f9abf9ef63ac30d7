package project

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"debug/buildinfo"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/solotick/solotick/internal/toolkit/local"
	"github.com/solotick/solotick/internal/version"
)

// moduleJobs builds the programs of the module, and has the jobs among them describe themselves
// where they are other ones than before. One that does not compile has a note in the place of a
// description. Jobs that keep their names come first: a copy of a job's folder does not take its
// name away.
func (l *loader) moduleJobs(ctx context.Context) (jobs []program, err error) {
	found, jobs, err := l.findPackages(ctx)
	if err != nil {
		return jobs, err
	}
	first := l.current == nil
	if first {
		// The folder of a module, and not its path, which several checkouts have in common.
		module := found[0].Module
		if err := l.lockDir(path.Base(module.Path), module.Dir); err != nil {
			return nil, err
		}
		l.module = module
		l.seen = l.snapshot()
		defer l.logSlow(fmt.Sprintf("building %s", count(len(found), "function")))()
	}
	built, broken, err := l.build(ctx, found)
	if err != nil {
		return nil, err
	}
	var changed []program
	for _, p := range built {
		binary, isInstalled, err := p.read()
		if err != nil {
			return nil, err
		}
		switch before, known := l.current[p.name]; {
		case known && isInstalled:
			p.description = before.description
			jobs = append(jobs, p)
		case l.canStart(binary):
			changed = append(changed, p)
		case first && p.named:
			return nil, fmt.Errorf("%s is not started, because it is no job: it does not call solotick.Start", p.name)
		}
	}
	if first && changed == nil && !l.hasCommands {
		return nil, l.noJob()
	}
	if err := l.describeAll(ctx, changed); err != nil {
		return nil, err
	}
	jobs = slices.Concat(jobs, broken, changed)
	rank := func(p program) int {
		if before, known := l.current[p.name]; known && (p.description == nil || p.description.Job.Name == before.function.Spec.Name) {
			return 0
		}
		return 1
	}
	slices.SortFunc(jobs, func(a, b program) int { return cmp.Or(rank(a)-rank(b), strings.Compare(a.name, b.name)) })
	return jobs, nil
}

// canStart reports whether a program can get to the call of Start: the linker leaves out what a
// program cannot get to, and keeps the names of all the rest. It tells a job that makes the call
// through a package of its own from a program that the user named by mistake.
func (l *loader) canStart(binary []byte) bool {
	return bytes.Contains(binary, []byte("\x00"+l.startPackage+".Start\x00"))
}

const noFolder = "no folder to keep the programs in: %w"

// cache is the folder for what is kept of all modules.
func (l *loader) cache() (string, error) {
	if l.Cache != "" {
		return l.Cache, nil
	}
	user, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf(noFolder, err)
	}
	return filepath.Join(user, "solotick", "programs"), nil
}

// keep writes a file that is the same for all modules, and returns its path. Each version of it
// has its own, because a process of another solotick may be about to read it.
func (l *loader) keep(name string, content []byte) (string, error) {
	cache, err := l.cache()
	if err != nil {
		return "", err
	}
	path := filepath.Join(cache, fmt.Sprintf("%.8x", sha256.Sum256(content)), name)
	if known, err := os.ReadFile(path); err == nil && bytes.Equal(known, content) {
		return path, nil
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return "", fmt.Errorf(noFolder, err)
	}
	file, err := os.CreateTemp(filepath.Dir(path), name)
	if err != nil {
		return "", fmt.Errorf(noFolder, err)
	}
	_, err = file.Write(content)
	if err = errors.Join(err, file.Close()); err == nil {
		err = os.Rename(file.Name(), path)
	}
	return path, err
}

// lockDir takes a folder in the cache for the programs of a module, or of a folder, and for
// their logs. It stays, so that Go links again only what has changed. Another process that works
// on the same module takes the next one; the system gives back what a killed process had.
func (l *loader) lockDir(name, root string) error {
	cache, err := l.cache()
	if err != nil {
		return err
	}
	for n := 1; ; n++ {
		dir := filepath.Join(cache, fmt.Sprintf("%s-%.4x", name, sha256.Sum256([]byte(root))), strconv.Itoa(n))
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return fmt.Errorf(noFolder, err)
		}
		lock, err := os.OpenFile(filepath.Join(dir, "lock"), os.O_RDWR|os.O_CREATE, 0o600)
		if err != nil {
			return fmt.Errorf(noFolder, err)
		}
		free, err := local.TryLock(lock)
		if free {
			l.dir, l.lock = dir, lock
			return nil
		}
		_ = lock.Close()
		if err != nil {
			return fmt.Errorf("lock %s: %w", lock.Name(), err)
		}
	}
}

// build builds packages. The error is the compiler's where there is no program to go on with.
func (l *loader) build(ctx context.Context, packages []goPackage) (built, broken []program, err error) {
	// One command builds a round: of two programs of the same name, Go would keep one without a
	// word.
	var rounds [][]goPackage
	sameName := map[string]int{}
	for _, p := range packages {
		name := executable(p.ImportPath)
		if sameName[name] == len(rounds) {
			rounds = append(rounds, nil)
		}
		rounds[sameName[name]] = append(rounds[sameName[name]], p)
		sameName[name]++
	}
	var faults []error
	for i, round := range rounds {
		folder := filepath.Join(l.dir, strconv.Itoa(i+1))
		together := l.compile(ctx, folder, round...)
		for _, p := range round {
			if together != nil { // perhaps not because of this one
				if err := l.compile(ctx, folder, p); err != nil {
					broken, faults = append(broken, brokenProgram(p.ImportPath, err)), append(faults, err)
					continue
				}
			}
			// A folder of its own, which stays the same when other jobs come and go.
			own, name := fmt.Sprintf("%.4x", sha256.Sum256([]byte(p.ImportPath))), executable(p.ImportPath)
			built = append(built, program{
				name: p.ImportPath, named: p.named(), dir: p.Dir, about: packagePreamble.ReplaceAllString(p.Doc, ""),
				built: filepath.Join(folder, name), installed: filepath.Join(l.dir, "play", own, name),
			})
		}
	}
	if ctx.Err() != nil {
		return nil, nil, context.Cause(ctx)
	}
	if built == nil && l.current == nil && !l.hasCommands {
		return nil, nil, errors.Join(faults...)
	}
	return built, broken, nil
}

// packagePreamble is how Go's package comments begin, which says nothing about the job.
var packagePreamble = regexp.MustCompile(`^(Command \S+|Package main) `)

func (l *loader) compile(ctx context.Context, folder string, packages ...goPackage) error {
	// Without the state of the repository, a commit changes no program.
	args := []string{"build", "-buildvcs=false", "-ldflags=-s -w"}
	if l.Debug { // what others have written is built once, and stays optimised
		args[2] = "-gcflags=" + l.module.Path + "/...=-N -l"
	}
	args = append(args, "-o", folder+string(filepath.Separator), "--")
	for _, p := range packages {
		args = append(args, p.ImportPath)
	}
	_, err := runGo(ctx, args...)
	return err
}

var majorVersion = regexp.MustCompile(`^v([2-9]|[1-9][0-9]+)$`)

// executable is the name that Go gives a package's program.
func executable(importPath string) string {
	if dir, last := path.Split(importPath); dir != "" && majorVersion.MatchString(last) {
		return path.Base(dir)
	}
	return path.Base(importPath)
}

// read returns the program that was built last, and reports whether it is the one that runs: Go
// touches what is up to date.
func (p *program) read() (binary []byte, isInstalled bool, err error) {
	if binary, err = os.ReadFile(p.built); err != nil {
		return nil, false, err
	}
	installed, err := os.ReadFile(p.installed)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, false, err
	}
	return binary, bytes.Equal(binary, installed), nil
}

// install has the next process run the program that was built last, and reports whether it is
// another one than before. A process that runs the former keeps it.
func (p *program) install() (changed bool, err error) {
	if p.installed == "" {
		return false, nil
	}
	binary, isInstalled, err := p.read()
	if err != nil || isInstalled {
		return false, err
	}
	next := p.installed + ".next"
	err = os.MkdirAll(filepath.Dir(next), 0o700)
	if err == nil {
		err = os.WriteFile(next, binary, 0o755) //nolint:gosec // a program
	}
	if err == nil {
		err = os.Rename(next, p.installed)
	}
	if err != nil {
		_ = os.Remove(next) // a full disk needs the room
	}
	return err == nil, err
}

// newerRelease warns of a function that is built with a later release than the tool that plays
// it, which may not know what the function says; "": none is.
func newerRelease(functions []Function, own string) string {
	for _, f := range functions {
		info, err := buildinfo.ReadFile(f.Bootstrap)
		if err != nil {
			continue // in another language
		}
		if of := version.Of(info, version.Module); version.Older(own, of) {
			return fmt.Sprintf("This solotick is %s, and %s is built with %s, which it may not know all of: type go install %s/cmd/solotick@%s", own, f.Spec.Name, of, version.Module, of)
		}
	}
	return ""
}

// logSlow says what is going on if it goes on for a second, until the function that it returns
// is called.
func (l *loader) logSlow(what string) (done func()) {
	if l.Log == nil {
		return func() {}
	}
	logged := make(chan struct{})
	timer := time.AfterFunc(time.Second, func() {
		defer close(logged)
		_, _ = io.WriteString(l.Log, what+"\n")
	})
	return func() {
		if !timer.Stop() {
			<-logged
		}
	}
}

func count(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}
