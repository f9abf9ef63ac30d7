package project

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/mod/modfile"
)

// moduleGraph describes the local modules that a build can use. It is read without the go command,
// because its files must also be watched while an error in them makes that command fail.
type moduleGraph struct {
	files   []string          // files that select the modules; they need not exist
	modules map[string]string // module paths, by directory
}

// moduleGraphFiles matches the names of [moduleGraph.files].
var moduleGraphFiles = regexp.MustCompile(`^(go\.(mod|sum|work|work\.sum)|modules\.txt)$`)

// readModuleGraph follows the workspaces and replacements of the modules in the given directories.
func readModuleGraph(dirs []string) *moduleGraph {
	g := &moduleGraph{modules: map[string]string{}}
	for _, dir := range dirs {
		g.addModule(dir)
		for _, file := range workspaceFiles(dir) {
			g.addWorkspace(file)
		}
	}
	return g
}

// workspaceFiles returns the paths at which the go command looks for the workspace of a directory.
func workspaceFiles(dir string) (files []string) {
	switch file := os.Getenv("GOWORK"); {
	case file == "off":
		return nil
	case filepath.IsAbs(file):
		return []string{file}
	}

	for last := ""; dir != last; last, dir = dir, filepath.Dir(dir) {
		files = append(files, filepath.Join(dir, "go.work"))
	}
	return files
}

func (g *moduleGraph) addWorkspace(file string) {
	if slices.Contains(g.files, file) {
		return
	}
	dir := filepath.Dir(file)
	g.files = append(g.files, file)
	if !exists(file) {
		return
	}
	g.files = append(g.files, file+".sum", filepath.Join(dir, "vendor", "modules.txt"))

	work, err := modfile.ParseWork(file, []byte(readAll(file)), nil)
	if err != nil {
		return // the build reports the error
	}
	for _, use := range work.Use {
		g.addModule(resolve(dir, use.Path))
	}
	g.addReplacements(dir, work.Replace)
}

func (g *moduleGraph) addModule(dir string) {
	if _, known := g.modules[dir]; known {
		return
	}
	file := filepath.Join(dir, "go.mod")
	text := []byte(readAll(file))
	g.modules[dir] = modfile.ModulePath(text)
	g.files = append(g.files, file, filepath.Join(dir, "go.sum"), filepath.Join(dir, "vendor", "modules.txt"))

	if module, err := modfile.Parse(file, text, nil); err == nil { // the build reports an error
		g.addReplacements(dir, module.Replace)
	}
}

func (g *moduleGraph) addReplacements(dir string, replacements []*modfile.Replace) {
	for _, r := range replacements {
		if r.New.Version == "" {
			g.addModule(resolve(dir, r.New.Path))
		}
	}
}

// packageDirs returns the directories that can provide an import path.
func (g *moduleGraph) packageDirs(importPath string) (dirs []string) {
	for dir, module := range g.modules {
		if rest, found := strings.CutPrefix(importPath+"/", module+"/"); found {
			dirs = append(dirs, filepath.Join(dir, rest))
		}
	}
	return dirs
}

// resolve returns a path that may be relative to dir as an absolute path.
func resolve(dir, path string) string {
	if filepath.IsAbs(path) {
		return filepath.Clean(path)
	}
	return filepath.Join(dir, path)
}
