package project

import (
	"context"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// watchDependencies lists the local packages that the last build used, and watches their files. It
// returns a warning for each listing that failed although its programs compiled.
func (l *loader) watchDependencies(ctx context.Context) (warnings []string) {
	var inside []string
	for _, p := range l.packages {
		if !p.outside {
			inside = append(inside, p.ImportPath)
			continue
		}
		if l.upToDate[p.Dir] != nil {
			continue
		}

		local, err := l.watchImports(ctx, p.Dir, ".")
		switch {
		case !l.compiled[p.ImportPath]: // the build has reported the error
		case err != nil:
			warnings = append(warnings, unwatchedWarning(p.Dir, err))
		default:
			l.upToDate[p.Dir] = local
		}
	}
	if inside == nil {
		return warnings
	}

	_, err := l.watchImports(ctx, ".", inside...)
	if err != nil && !slices.ContainsFunc(inside, func(path string) bool { return !l.compiled[path] }) {
		warnings = append(warnings, unwatchedWarning(strings.Join(l.patterns(), " "), err))
	}
	return warnings
}

func unwatchedWarning(packages string, err error) string {
	return fmt.Sprintf("warning: cannot list the dependencies of %s, so an edit of a shared module or an embedded file may not cause a rebuild: %v", packages, err)
}

// watchImports watches and returns the local packages among the given packages and their dependencies.
// After an error, the result is incomplete.
func (l *loader) watchImports(ctx context.Context, dir string, patterns ...string) (local []goPackage, err error) {
	listed, err := goList(ctx, dir, "ImportPath,Dir,EmbedPatterns,Standard,Module,Error", patterns, "-deps")
	for _, p := range listed {
		if p.Error != nil {
			err = p.err()
		}

		vendored := p.Module.Dir == ""
		switch {
		case p.Standard:
		case p.Dir == "": // the user may create the package next
			for _, dir := range readModuleGraph(l.jobModules()).packageDirs(p.ImportPath) {
				local = append(local, goPackage{Dir: dir})
			}
		case vendored || p.Module.isLocal():
			local = append(local, p)
		}
	}

	for _, p := range local {
		l.watchPackage(p)
	}
	return local, err
}

// watchPackage adds a package's files to the last snapshot. The listing follows the build, so it
// treats an edit since the start of the build as a change.
func (l *loader) watchPackage(p goPackage) {
	if before, known := l.dependencies[p.Dir]; known && slices.Equal(before.EmbedPatterns, p.EmbedPatterns) {
		return
	}
	l.dependencies[p.Dir] = p

	files := snapshot{}
	files.addPackage(p)

	edited := false
	for path, state := range files {
		if _, known := l.seen[path]; !known { // refreshing a known file's state would hide an edit
			l.seen[path] = state
		}
		for ; isWithin(p.Dir, path); path = filepath.Dir(path) { // only its directory shows that a file was removed
			edited = edited || modifiedSince(path, l.started)
		}
	}
	if edited {
		l.seen[p.Dir] = fileState{} // snapshots have no directories, so the next snapshot differs
	}
}

// markOutdated makes the next build include the packages that may depend on the changed files.
func (l *loader) markOutdated(changed []string) {
	for _, path := range changed {
		if moduleGraphFiles.MatchString(filepath.Base(path)) || path == os.Getenv("GOWORK") {
			clear(l.upToDate)
		}
		maps.DeleteFunc(l.upToDate, func(_ string, dependencies []goPackage) bool {
			return slices.ContainsFunc(dependencies, func(p goPackage) bool { return p.mayContain(path) })
		})
	}
}

// mayContain reports whether a path may be one of the package's files, or is its directory.
func (p goPackage) mayContain(path string) bool {
	if len(p.EmbedPatterns) > 0 {
		return isWithin(p.Dir, path)
	}
	return path == p.Dir || filepath.Dir(path) == p.Dir
}

// isWithin reports whether a path is dir or is below dir.
func isWithin(dir, path string) bool {
	relative, err := filepath.Rel(dir, path)
	return err == nil && filepath.IsLocal(relative)
}

// packageFiles matches the files that go build reads from a package's directory.
var packageFiles = regexp.MustCompile(`\.(go|[chmsS]|cc|hh|[ch]pp|[ch]xx|syso|pgo)$`)

// addPackage adds a package's source files, and the files that match its embed patterns.
func (s snapshot) addPackage(p goPackage) {
	entries, _ := os.ReadDir(p.Dir) // the directory may not exist yet
	for _, entry := range entries {
		if name := entry.Name(); !entry.IsDir() && packageFiles.MatchString(name) && !strings.HasSuffix(name, "_test.go") {
			s.add(filepath.Join(p.Dir, name))
		}
	}

	for _, pattern := range p.EmbedPatterns {
		pattern, withHidden := strings.CutPrefix(pattern, "all:")
		matches, _ := fs.Glob(os.DirFS(p.Dir), pattern) // the build reports an invalid pattern
		for _, match := range matches {
			s.addEmbedded(filepath.Join(p.Dir, match), withHidden)
		}
	}
}

// addEmbedded adds a file, or the files that go:embed takes from a directory.
func (s snapshot) addEmbedded(root string, withHidden bool) {
	_ = filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return fs.SkipDir // unreadable or just deleted
		}

		omitted := !withHidden && path != root && strings.ContainsAny(d.Name()[:1], "._")
		switch {
		case omitted && d.IsDir():
			return fs.SkipDir
		case !omitted && !d.IsDir():
			s.add(path)
		}
		return nil
	})
}

// isLocal reports whether the module is a local directory instead of a download.
func (m goModule) isLocal() bool {
	if m.Replace != nil {
		return m.Replace.Version == ""
	}
	return m.Dir != "" && m.Version == ""
}
