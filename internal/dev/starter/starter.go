// Package starter writes what a user would have written himself for his first job: a
// repository, or the files of a job in one that exists. It never changes a file that is
// there.
package starter

import (
	"cmp"
	"embed"
	"errors"
	"fmt"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"text/template"

	"golang.org/x/mod/modfile"
	"golang.org/x/mod/module"

	"github.com/solotick/solotick/internal/version"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// Made is what was written.
type Made struct {
	Folder   string   // of a new repository; "": the current one has got a job
	Files    []string // below the folder
	Requires bool     // its go.mod requires solotick's module
	Deploy   bool     // the CDK app is new
	Edits    []Edit   // what is left to the user
}

// Edit is what the user has to add to a file that was there, and is as it was.
type Edit struct {
	Path string
	Add  string // may have several lines
}

// New writes a repository with a job into a folder of the job's name, below one that is in
// no module. In the folder of a module it adds the job to that. The release is the version of
// solotick to ask for; "": there is none. When it fails, nothing is left of what it wrote.
func New(folder, name, release string) (made *Made, err error) {
	if err := checkName(name); err != nil {
		return nil, err
	}
	d := data{Name: name, Variable: variableOf(name), Module: name, Version: cmp.Or(release, replacedVersion(version.Module)), First: true}
	mod, err := os.ReadFile(filepath.Join(folder, "go.mod"))
	switch {
	case err == nil:
		return addJob(folder, mod, d)
	case !errors.Is(err, fs.ErrNotExist):
		return nil, err
	}
	to := filepath.Join(folder, name)
	if entries, err := os.ReadDir(to); err == nil && len(entries) > 0 {
		return nil, fmt.Errorf("the folder %s is there and has files: give the job another name, or type cd %s where it is a Go module", name, name)
	} else if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	files, err := d.files()
	if err != nil {
		return nil, err
	}
	if err := write(to, files); err != nil {
		return nil, err
	}
	return &Made{Folder: name, Files: slices.Sorted(maps.Keys(files)), Requires: release != "", Deploy: true}, nil
}

// addJob writes the files of a job into the folder of a module and, where nothing deploys
// the repository yet, what deploys it.
func addJob(folder string, mod []byte, d data) (*Made, error) {
	d.Module = modfile.ModulePath(mod)
	exists := func(name string) bool {
		_, err := os.Lstat(filepath.Join(folder, filepath.FromSlash(name)))
		return err == nil
	}
	function, numbers := "functions/"+d.Name, "jobs/"+d.Name+".go"
	for _, name := range []string{function, numbers} {
		if exists(name) {
			return nil, fmt.Errorf("%s is there already: give the job another name", name)
		}
	}
	hasJobs, err := checkJobsPackage(filepath.Join(folder, "jobs"), d.Variable)
	if err != nil {
		return nil, err
	}
	d.First = !hasJobs
	files, err := d.files()
	if err != nil {
		return nil, err
	}
	deployed := exists("infra") || exists("cdk.json")
	made := &Made{Requires: strings.Contains(string(mod), version.Module), Deploy: !deployed}
	if !made.Requires {
		made.Edits = append(made.Edits, Edit{"go.mod", "have it ask for solotick, as below"})
	}
	if deployed {
		app := "your CDK app"
		if exists("infra/main.go") {
			app = "infra/main.go"
		}
		made.Edits = append(made.Edits, Edit{app, "add jobs." + d.Variable + " to the jobs that it deploys"})
	} else {
		for _, f := range []struct{ name, separator string }{{".gitignore", "\n"}, {"Makefile", "\n\n"}} {
			if !exists(f.name) {
				continue
			}
			missing, err := missingParts(filepath.Join(folder, f.name), files[f.name], f.separator)
			if err != nil {
				return nil, err
			}
			if missing != "" {
				made.Edits = append(made.Edits, Edit{f.name, "add what you need of this:\n" + missing})
			}
		}
	}
	maps.DeleteFunc(files, func(name, _ string) bool {
		ofJob := name == numbers || strings.HasPrefix(name, function+"/")
		return !ofJob && (deployed || exists(name))
	})
	made.Files = slices.Sorted(maps.Keys(files))
	if err := write(folder, files); err != nil {
		return nil, err
	}
	return made, nil
}

// missingParts are the parts of a text that a file does not have.
func missingParts(file, text, separator string) (string, error) {
	has, err := os.ReadFile(file)
	if err != nil {
		return "", err
	}
	parts := slices.DeleteFunc(strings.Split(strings.TrimSpace(text), separator), func(part string) bool { return strings.Contains(string(has), part) })
	return strings.Join(parts, separator), nil
}

// write writes files that are not there, or none.
func write(folder string, files map[string]string) (err error) {
	var created []string // and their folders, each behind the one that it is in
	defer func() {
		if err != nil {
			for _, path := range slices.Backward(created) {
				err = errors.Join(err, os.Remove(path))
			}
		}
	}()
	for _, name := range slices.Sorted(maps.Keys(files)) {
		path := filepath.Join(folder, filepath.FromSlash(name))
		folders, err := mkdir(filepath.Dir(path))
		created = append(created, folders...)
		if err != nil {
			return err
		}
		file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666)
		if err != nil {
			return err
		}
		created = append(created, path)
		_, err = file.WriteString(files[name])
		if err := errors.Join(err, file.Close()); err != nil {
			return err
		}
	}
	return nil
}

// mkdir makes a folder and those above it, and returns which were not there.
func mkdir(folder string) (made []string, err error) {
	if _, err := os.Stat(folder); err == nil {
		return nil, nil
	}
	if above := filepath.Dir(folder); above != folder {
		if made, err = mkdir(above); err != nil {
			return made, err
		}
	}
	if err := os.Mkdir(folder, 0o777); err != nil {
		return made, err
	}
	return append(made, folder), nil
}

// templates have .tmpl behind their names, so that none is a package or a module of this
// repository.
//
//go:embed template
var templates embed.FS

// data is what the templates know.
type data struct {
	Name, Variable string // of the job, and of its numbers in package jobs
	Module         string // path of the repository's
	Version        string // of solotick's modules
	First          bool   // there is no package jobs
}

// ModuleVersion is the version by which the CDK app asks for the repository's own module.
func (d data) ModuleVersion() string { return replacedVersion(d.Module) }

// replacedVersion is the version by which go.mod asks for a module that a replace has in a
// folder. It begins as the end of the module's path says.
func replacedVersion(path string) string {
	_, major, _ := module.SplitPathVersion(path)
	return cmp.Or(module.PathMajorPrefix(major), "v0") + ".0.0-00010101000000-000000000000"
}

// files are what the templates say, by the names of the files that they become.
func (d data) files() (map[string]string, error) {
	all, err := template.ParseFS(templates, "template/*.tmpl")
	if err != nil {
		return nil, err
	}
	files := map[string]string{}
	for name, source := range map[string]string{
		".gitignore":                            "gitignore",
		"Makefile":                              "Makefile",
		"go.mod":                                "go.mod",
		"jobs/" + d.Name + ".go":                "numbers.go",
		"functions/" + d.Name + "/main.go":      "function.go",
		"functions/" + d.Name + "/main_test.go": "function_test.go",
		"infra/go.mod":                          "infra.mod",
		"infra/cdk.json":                        "cdk.json",
		"infra/main.go":                         "infra.go",
	} {
		var text strings.Builder
		if err := all.ExecuteTemplate(&text, source+".tmpl", d); err != nil {
			return nil, err
		}
		files[name] = text.String()
	}
	return files, nil
}

// maxName is what CloudFormation takes for the name of a stack.
const maxName = 128

var validName = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9-]*$`)

// reservedNames mean something else to Go, as a folder or as a module.
var reservedNames = []string{"all", "cmd", "internal", "main", "std", "testdata", "tool", "vendor", "work"}

// checkName refuses a name by which there can be no job, or none of its files.
func checkName(name string) error {
	if err := (job.Spec{Name: name}).Validate(); err != nil {
		return err
	}
	switch {
	case !validName.MatchString(name), len(name) > maxName:
		return fmt.Errorf("the name %q does not do for a folder, a Go variable and a stack of CloudFormation: expected a letter and then letters, digits and hyphens, up to %d in all, such as invoice-reminder", name, maxName)
	case slices.Contains(reservedNames, name):
		return fmt.Errorf("the name %q means something else to Go: give the job another one, such as %s-job", name, name)
	}
	return nil
}

// variableOf is the Go name of a job: InvoiceReminder for invoice-reminder.
func variableOf(name string) string {
	var b strings.Builder
	for part := range strings.SplitSeq(name, "-") {
		if part != "" {
			b.WriteString(strings.ToUpper(part[:1]) + part[1:])
		}
	}
	return b.String()
}

// checkJobsPackage looks whether a variable can be added to the package in the folder jobs, and
// reports whether there is one.
func checkJobsPackage(folder, variable string) (exists bool, err error) {
	paths, err := filepath.Glob(filepath.Join(folder, "*.go"))
	if err != nil {
		return false, err
	}
	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
		if err != nil {
			return false, err
		}
		exists = true
		if file.Name.Name != "jobs" {
			return false, fmt.Errorf("the folder jobs has the package %s, and is where the numbers of the job would be: rename it, or write the job by hand", file.Name.Name)
		}
		if file.Scope.Lookup(variable) != nil {
			return false, fmt.Errorf("%s has a %s already: give the job another name", path, variable)
		}
	}
	return exists, nil
}
