//go:build compat

package compat

import (
	"path/filepath"
	"strings"
	"testing"
	"text/template"

	"golang.org/x/mod/module"
)

// script stands for a function's executable, which synthesis only copies.
const script = "#!/bin/sh\n"

// project is the input of the release's templates for one job of `solotick new`.
type project struct {
	Name, Variable, Kind, Stack                         string
	Module, GoVersion, Version, ModuleVersion, Checkout string
	First, Listed, Sends                                bool
	Clients                                             []module.Version
}

func (p project) InCheckout(dir string) string { return filepath.Join(p.Checkout, dir) }

// newProject describes a project's first job, for a clone that was updated since the release.
func newProject(t *testing.T, name string) project {
	t.Helper()
	return project{
		Name: name, Variable: strings.ToUpper(name[:1]) + name[1:], Stack: name, Module: name,
		GoVersion: "1.26.0", Version: "v0.0.0", ModuleVersion: "v0.0.0", Checkout: checkout(t), First: true, Listed: true,
	}
}

// render returns the files that the release's templates give. The sources map each file to its template.
func (p project) render(t *testing.T, release tree, sources map[string]string) tree {
	t.Helper()
	files := tree{}
	for file, source := range sources {
		var text strings.Builder
		parsed := template.Must(template.New(source).Parse(release["internal/dev/starter/template/"+source+".tmpl"]))
		if err := parsed.Execute(&text, p); err != nil {
			t.Fatal(err)
		}
		files[file] = text.String()
	}
	return files
}

// create returns the project that the release's `solotick new` creates, except for the files of --postgres.
func (p project) create(t *testing.T, release tree) tree {
	t.Helper()
	files := p.render(t, release, map[string]string{
		"go.mod": "go.mod", "jobs/all.go": "all.go", "jobs/" + p.Name + ".go": "settings.go", "jobs/" + p.Name + "_test.go": "settings_test.go",
		"functions/" + p.Name + "/main.go": "function.go", "functions/" + p.Name + "/main_test.go": "function_test.go",
		"infra/go.mod": "infra.mod", "infra/cdk.json": "cdk.json", "infra/main.go": "infra.go",
	})
	files["go.sum"] = string(readFile(t, repository, "go.sum"))
	files["infra/go.sum"] = string(readFile(t, repository, "infra", "go.sum"))
	files["dist/"+p.Name+"/bootstrap"] = script

	files.edit(t, "infra/main.go", `alertEmail = ""`, `alertEmail = "you@example.com"`) // as the project's README asks
	return files
}

// generate returns the release's project with one job, which has no database.
func generate(t *testing.T, release tree, name string) tree {
	t.Helper()
	return newProject(t, name).create(t, release)
}

// synthesize runs the app in the directory infra as the CDK CLI does, with the context of a cdk.json and in that
// file's directory. Each of the stacks must have a table and a function. It returns the templates' directory.
func synthesize(t *testing.T, dir, config string, stacks ...string) (assembly string) {
	t.Helper()
	app := filepath.Join(dir, "app")
	goCommand(t, dir+"/infra", "build", "-ldflags=-s -w", "-o", app, ".")

	assembly = t.TempDir()
	settings := decode[map[string]any](t, readFile(t, dir, config))
	output(t, filepath.Join(dir, filepath.Dir(config)), "env", "CDK_OUTDIR="+assembly, "CDK_CONTEXT_JSON="+show(settings["context"]), app)

	for _, stack := range stacks {
		text := string(readFile(t, assembly, stack+".template.json"))
		for _, resource := range []string{"AWS::DynamoDB::", "AWS::Lambda::Function"} {
			if !strings.Contains(text, resource) {
				t.Errorf("the stack %s has no %s", stack, resource)
			}
		}
	}
	return assembly
}

func TestReleasedSampleStackSynthesizes(t *testing.T) {
	t.Parallel()
	files := goSamples(t)
	files["dist/lambda/observer/bootstrap"] = script
	for name := range files.under("functions") {
		files["dist/lambda/"+filepath.Dir(name)+"/bootstrap"] = script
	}
	dir := files.write(t)

	synthesize(t, dir, "cdk.json", "solotick-dev")
	goCommand(t, dir+"/infra", "test", "-vet=off", "-timeout=0", "-ldflags=-s -w", "./cdk") // the examples of the constructs
}

func TestReleasedProjectWorks(t *testing.T) {
	t.Parallel()
	files := generate(t, upgradedRelease(t), "letters")
	dir := files.write(t)

	buildAndTest(t, dir)
	invoke(t, build(t), dir, nil, "letters")
	synthesize(t, dir, "infra/cdk.json", "letters")
}

func TestReleasedTutorialWorks(t *testing.T) {
	t.Parallel()
	release := upgradedRelease(t)
	files := generate(t, release, "refill")
	files.save(t, release, "docs/getting-started.md",
		"jobs/refill.go", "functions/refill/main.go", "functions/refill/main_test.go", "tables.json", "infra/main.go")
	dir := files.write(t)

	buildAndTest(t, dir)
	invoke(t, build(t), dir, nil, "refill", "--schema", "tables.json")
	synthesize(t, dir, "infra/cdk.json", "refill")
}

// One app has the samples of both guides, because an app takes long to link. Each sample has its own stack.
func TestReleasedDeploymentGuidesSynthesize(t *testing.T) {
	t.Parallel()
	const guide = "docs/deploy.md"
	release := upgradedRelease(t)
	files := generate(t, release, "shop")
	files["cdk.json"] = files["infra/cdk.json"] // the samples' entries are relative to the project
	files["credit/main.go"] = release["examples/go-job/credit/main.go"]
	files.save(t, release, "README.md", "refill/main.go")
	files.save(t, release, guide, "jobs/jobs.go", "infra/jobs.go")

	files["infra/lock.go"] = release.block(t, "docs/lock.md", "<!-- file: infra/main.go -->")
	files.edit(t, "infra/lock.go", "func main()", "func unusedMain()")

	const stacks = `if err == nil {
		err = define(awscdk.NewStack(app, jsii.String("lock"), nil))
	}
	if err == nil {
		stack := awscdk.NewStack(app, jsii.String("existing"), nil)
		err = addJobs(stack, awsdynamodb.TableV2_FromTableName(stack, jsii.String("Shop"), jsii.String("shop")))
	}
`
	const synth, deploy = "if err == nil {\n\t\tapp.Synth(", "deployment, err := cdk.NewDeployment("
	files.edit(t, "infra/main.go", synth, stacks+synth)
	files.edit(t, "infra/main.go", deploy, release.block(t, guide, "<!-- edit: tag one job -->")+deploy)
	files.edit(t, "infra/main.go", `"log"`, `"log"; "github.com/aws/aws-cdk-go/awscdk/v2/awsdynamodb"`)
	files.edit(t, "infra/main.go", "../dist/", "dist/")
	dir := files.write(t)

	goCommand(t, dir, "build", "./...") // completes go.mod
	synthesize(t, dir, "cdk.json", "shop", "existing", "lock")
}
