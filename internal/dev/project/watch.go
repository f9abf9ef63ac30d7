package project

import (
	"context"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

const (
	// pollInterval is how often the files are looked at.
	pollInterval = 400 * time.Millisecond
	// settleTime is for how long nothing may change before a build: an editor may write a new
	// file and then give it the name of the former, and a checkout writes many.
	settleTime = 50 * time.Millisecond
)

// awaitChange returns when the files are other ones than those that were read last.
func (l *loader) awaitChange(ctx context.Context) error {
	timer := time.NewTimer(pollInterval)
	defer timer.Stop()
	for last := l.seen; ; {
		select {
		case <-timer.C:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		now := l.snapshot()
		switch {
		case maps.Equal(now, l.seen):
			timer.Reset(pollInterval)
		case maps.Equal(now, last):
			l.seen = now
			return nil
		default:
			timer.Reset(settleTime)
		}
		last = now
	}
}

// snapshot has the state of each file that was there.
type snapshot map[string]fileState

// fileState changes when the file is saved.
type fileState struct{ size, modified int64 }

func (s snapshot) add(path string) {
	if info, err := os.Stat(path); err == nil {
		s[path] = fileState{info.Size(), info.ModTime().UnixNano()}
	}
}

// snapshot is that of all files that the functions are made of.
func (l *loader) snapshot() snapshot {
	s := snapshot{}
	if l.module.Dir != "" {
		s.addTree(l.module.Dir, moduleFiles, "node_modules", "cdk.out", "testdata")
	}
	for _, c := range l.input.commands {
		s.addFunction(c)
	}
	for _, path := range slices.Concat(l.EnvFiles, l.Schemas, l.Items, []string{l.DotEnv, l.Flags}) {
		s.add(path)
	}
	for path := range l.dependencies {
		s.add(path)
	}
	return s
}

var moduleFiles = regexp.MustCompile(`\.go$|^go\.(mod|sum)$`)

// functionFiles are those that a process reads at its start, in any language: programs,
// configuration and templates. Others may be what a run writes.
var functionFiles = regexp.MustCompile(`\.(py|[cm]?[jt]s|json|ya?ml|toml|html|j2|sql|rb|php|jar|class|dll|so|node|wasm)$`)

// addFunction adds what a function in another language may be made of.
func (s snapshot) addFunction(c command) {
	dirs := []string{c.folder}
	for _, layer := range c.code.Layers {
		dirs = append(dirs, layer.Dir)
	}
	for _, dir := range dirs {
		s.addTree(dir, functionFiles, "node_modules", "cdk.out", "__pycache__")
	}
}

// addTree adds the files with such names below a folder, but for hidden folders, and those that
// were installed or made of other files.
func (s snapshot) addTree(root string, names *regexp.Regexp, skip ...string) {
	_ = filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return fs.SkipDir // not readable, or deleted meanwhile
		case d.IsDir() && path != root:
			installed := exists(filepath.Join(path, "pyvenv.cfg")) // for Python
			if installed || strings.HasPrefix(d.Name(), ".") || slices.Contains(skip, d.Name()) {
				return fs.SkipDir
			}
		case !d.IsDir() && names.MatchString(d.Name()):
			s.add(path)
		}
		return nil
	})
}

// watchDependencies has awaitChange notice changes of the files of this machine that the programs
// are made of besides the Go files of their module: what they embed, and packages of other modules
// of the user's, which his go.mod or go.work names by their folders. A folder changes when a file
// in it comes or goes.
func (l *loader) watchDependencies(ctx context.Context) {
	var programs []string
	for name, p := range l.current {
		if p.runtime == nil {
			programs = append(programs, name)
		}
	}
	if programs == nil || l.module.Path == "" {
		return
	}
	packages, err := goList(ctx, "Dir,GoFiles,EmbedFiles,Standard,Module", programs, "-deps")
	if err != nil {
		return // the build says what is wrong
	}
	watch := func(path string) {
		if _, known := l.seen[path]; !known && !l.dependencies[path] { // else it may have been saved during the last build
			l.seen.add(path)
		}
		l.dependencies[path] = true
	}
	for _, p := range packages {
		if p.Standard || !p.Module.isLocal() {
			continue
		}
		files := p.EmbedFiles
		if relative, err := filepath.Rel(l.module.Dir, p.Dir); err != nil || strings.HasPrefix(relative, "..") {
			files = slices.Concat(files, p.GoFiles)
			watch(p.Dir)
		}
		for _, name := range files {
			path := filepath.Join(p.Dir, name)
			watch(path)
			watch(filepath.Dir(path))
		}
	}
}

// isLocal reports whether a module is a folder of the user's, and no download.
func (m goModule) isLocal() bool {
	if m.Replace != nil {
		return m.Replace.Version == ""
	}
	return m.Dir != "" && m.Version == ""
}
