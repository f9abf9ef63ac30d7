package project

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/mod/modfile"

	"github.com/solotick/solotick/internal/version"
)

// JobsOf returns the directory of the jobs module that the CDK app in folder deploys. It
// recognizes the nested module that `solotick new` creates, and returns "" for anything else.
func JobsOf(folder string) string {
	above := moduleRoot(filepath.Dir(folder))
	if above == "" || above == folder {
		return ""
	}
	app, err := readModule(folder)
	jobs, aboveErr := readModule(above)
	if err != nil || aboveErr != nil || jobs.Module == nil {
		return "" // the go command reports the error
	}
	requires := func(path string) bool {
		return slices.ContainsFunc(app.Require, func(r *modfile.Require) bool { return r.Mod.Path == path || strings.HasPrefix(r.Mod.Path, path+"/") })
	}
	if requires(jobs.Module.Mod.Path) && (requires(version.Constructs) || requires("github.com/aws/aws-cdk-go")) {
		return above
	}
	return ""
}

func readModule(folder string) (*modfile.File, error) {
	name := filepath.Join(folder, "go.mod")
	text, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	return modfile.ParseLax(name, text, nil)
}
