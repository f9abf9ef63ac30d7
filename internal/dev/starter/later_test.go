//go:build starter

package starter

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/mod/module"
	"golang.org/x/mod/zip"

	"github.com/solotick/solotick/internal/base/shell"
	"github.com/solotick/solotick/internal/base/version"
	"github.com/solotick/solotick/internal/repo/readme"
)

// scheduleFile is embedded in a package that the job's settings import.
const scheduleFile = "internal/config/data/the schedule.txt"

// Each step continues with the project that the previous step left.
func TestLaterSteps(t *testing.T) {
	u, clone := newDeveloper(t)
	u.sh("solotick new purge && cd purge")

	u.checkDefaults()
	u.subtest("crash test", func(u *user) { u.checkCrashTest("purge") })
	u.subtest("first synthesis", (*user).synthesizeNewProject)
	u.subtest("exposed secret", (*user).exposeSecret)
	u.subtest("shared code", (*user).shareCode)
	u.subtest("new import", (*user).addImports)
	u.subtest("SDK upgrade", (*user).upgradeSDK)
	u.subtest("renamed directory", (*user).renameDirectory)
	u.subtest("renamed module", (*user).renameModule)
	u.subtest("other binaries", (*user).keepOtherBinaries)
	u.subtest("offline", (*user).buildOffline)
	u.subtest("vendored", func(u *user) { u.vendor(clone) })
}

func TestLaterStepsInWorkspace(t *testing.T) {
	u, _ := newDeveloper(t)
	_, steps, _ := strings.Cut(u.sh("go work init && solotick new purge"), "Next steps:\n")

	u.sh(strings.Replace(steps, "solotick up", "solotick up --off all -- solotick run purge --tick now", 1))
	u.synthesizeNewProject()
}

func (u *user) synthesizeNewProject() {
	u.markHandler(handlerFile, "the first handler")
	if out := u.wantFailure(synth, "set alertEmail"); !strings.Contains(out, "minutes") {
		u.Error("the build does not say how long it can take")
	}
	if out := u.sh("(cd infra && AWS_REGION=eu-west-1 cdk ls --long)"); !strings.Contains(out, "region: us-east-1") {
		u.Error("another shell would move the stack out of the Region of solotick new")
	}

	u.setAlertEmail()
	u.sh(synth)
	u.wantAssembly(firstSchedule, "the first handler")
}

// exposeSecret puts a secret's value in a variable, which only a feature flag prevents.
func (u *user) exposeSecret() {
	const app = "infra/main.go"
	defer u.save(app, u.read(app))

	u.replace(app, `Spec: spec,`, `$0 Environment: map[string]string{"PASSWORD": *awscdk.SecretValue_SecretsManager(new("db"), nil).ToString()},`)
	u.wantFailure(synth, "Synthing a secret value")
}

// shareCode adds directories to functions that are not programs. One is the remainder of a deleted function.
func (u *user) shareCode() {
	u.must(write(u.dir, map[string]string{
		"functions/internal/money/money.go": "package money\n",
		"functions/old/main.go":             emptyProgram,
		"functions/old/main_test.go":        "package main\n",
	}))
	u.sh(build)
	u.sh("test -f dist/old/bootstrap")

	u.sh("rm functions/old/main.go && " + build)
	if built := u.sh("echo dist/*/bootstrap"); built != "dist/purge/bootstrap\n" {
		u.Errorf("got the binaries %q, want only the job's", built)
	}
}

// sdkClient is a small client, which the observer also uses.
const sdkClient = "github.com/aws/aws-sdk-go-v2/service/scheduler"

// addImports gives the handler an AWS client, and the settings a dependency that the app lacks.
func (u *user) addImports() {
	u.sh("mkdir -p internal/config/data")
	u.save(scheduleFile, "rate(2 hours)")
	u.save("internal/config/config.go", `package config

import (
	_ "embed"

	_ "github.com/spf13/pflag"
)

//go:embed "data/the schedule.txt"
var Schedule string
`)
	u.replace(settingsFile, `"time"`, `$0; "purge/internal/config"`)
	u.replace(settingsFile, `"rate.*?"`, "config.Schedule")
	u.replace(handlerFile, `"context"`, `$0; _ "`+sdkClient+`"`)
	u.markHandler(handlerFile, "with a new import")

	u.sh("go mod tidy")
	u.sh(synth)
	u.wantAssembly("rate(2 hours)", "with a new import")
}

// upgradeSDK takes only the client's next release, because a new SDK core would take minutes to compile.
func (u *user) upgradeSDK() {
	const current = "go list -m -f {{.Version}} " + sdkClient
	u.sh(`go get "` + sdkClient + `@>$(` + current + `)"`)
	upgraded := strings.TrimSpace(u.sh(current))

	u.sh(synth)
	if built := u.wantAssembly("rate(2 hours)", "with a new import"); !strings.Contains(built.String(), sdkClient+"\t"+upgraded) {
		u.Errorf("the job's asset lacks the client's version %s:\n%s", upgraded, built)
	}
}

const renamedHandlerFile = "functions/cleanup/main.go"

// renameDirectory keeps the job's name, as a user must to keep the job's lock.
func (u *user) renameDirectory() {
	u.sh("mv functions/purge functions/cleanup")
	u.markHandler(renamedHandlerFile, "in a renamed directory")
	u.wantFailure(synth, "correct Code")

	u.replace("infra/main.go", `"../dist/" \+ spec.Name`, `"../dist/cleanup"`)
	u.sh(synth)
	u.wantAssembly("rate(2 hours)", "in a renamed directory")
}

// renameModule also publishes the module, so that Go could download the old settings.
func (u *user) renameModule() {
	const path = "example.invalid/functions/purge"
	u.sh("go mod edit -module " + path)
	for _, file := range []string{settingsFile, renamedHandlerFile, "functions/cleanup/main_test.go", "infra/main.go"} {
		u.replace(file, `"purge/`, `"`+path+"/")
	}

	u.publish(path)

	u.save(scheduleFile, "rate(3 hours)")
	u.markHandler(renamedHandlerFile, "in a renamed module")
	u.sh(synth)
	u.wantAssembly("rate(3 hours)", "in a renamed module")
}

// publish offers the project's module on a file proxy.
func (u *user) publish(path string) {
	const release = "v1.0.0"
	var packed strings.Builder
	u.must(zip.CreateFromDir(&packed, module.Version{Path: path, Version: release}, u.dir))

	proxy := u.TempDir()
	u.must(write(filepath.Join(proxy, path, "@v"), map[string]string{
		"list":            release + "\n",
		release + ".info": `{"Version":"` + release + `"}`,
		release + ".mod":  u.read("go.mod"),
		release + ".zip":  packed.String(),
	}))
	cached := filepath.Join(strings.TrimSpace(u.sh("go env GOMODCACHE")), "cache", "download")
	u.env = append(u.env, "GOPROXY=file://"+proxy+",file://"+cached, "GONOSUMDB="+path)
}

// build is the CDK's first step.
const build = "(cd infra && sh build.sh)"

const emptyProgram = "package main\n\nfunc main() {}\n"

func (u *user) keepOtherBinaries() {
	u.sh("mkdir -p cmd/api dist/script && echo '#!/bin/sh' >dist/script/bootstrap")
	u.save("cmd/api/main.go", emptyProgram)
	u.sh("go build -o dist/api/bootstrap ./cmd/api && rm -r cmd")
	u.sh("cp -R dist/cleanup dist/copy") // like a current build that a parallel synthesis is reading

	// Another module's function looks like a build from before this module and a directory were renamed.
	u.must(write(u.dir, map[string]string{"other/go.mod": "module other\n", "other/functions/http/main.go": emptyProgram}))
	u.sh("go -C other build -o ../dist/http/bootstrap ./functions/http")
	u.wantFailure(build, "not of this module")
	u.sh("mv dist/http dist/other")

	u.sh(build)
	for _, name := range []string{"api", "script", "copy", "other"} {
		if _, err := os.Stat(filepath.Join(u.dir, "dist", name, "bootstrap")); err != nil {
			u.Errorf("the build removed the user's binary: %v", err)
		}
	}
}

// buildOffline imitates a module cache that has only the modules that a build needs.
func (u *user) buildOffline() {
	u.save("infra/main_test.go", "package main\n\nimport _ \"example.invalid/assert\"\n")
	defer u.sh("rm infra/main_test.go")

	u.env = append(u.env, "GOPROXY=off")
	u.wantFailure("go -C infra mod tidy", "example.invalid/assert")
	u.sh(build)
}

// vendor vendors both modules, changes the settings in several ways, and then loses the clone.
func (u *user) vendor(clone string) {
	link := filepath.Join(u.TempDir(), "solotick")
	u.must(os.Symlink(clone, link))
	useLink := shell.Line("go", "mod", "edit", "-replace", version.Module+"="+link, "-replace", version.Constructs+"="+link+"/infra")
	commands := useLink + "\n" + readme.Block(u, deployGuide, "commands: vendor")
	u.sh(commands + "\ncd infra\n" + commands + "\ncd ..")

	u.replace("infra/vendor/modules.txt", "\n", "\r\n") // as with core.autocrlf

	const outdated = "infra/vendor has an outdated copy"
	u.save("jobs/override.go", "package jobs\n\nfunc init() { Purge.MemoryMB = 512 }\n")
	u.wantFailure(build, outdated)
	u.sh("rm jobs/override.go")

	embedded := u.read(scheduleFile)
	u.save(scheduleFile, "rate(4 hours)")
	u.wantFailure(build, outdated)
	u.save(scheduleFile, embedded)

	u.replace(settingsFile, `config\.Schedule`, `"rate(5 hours)"`)
	u.replace(settingsFile, `"time";`, "$0 _")
	remedy := regexp.MustCompile(`run '(.*go mod vendor)' in infra`).FindStringSubmatch(u.wantFailure(synth, outdated))
	if remedy == nil {
		u.Fatal("the error does not name go mod vendor")
	}
	u.sh("(cd infra && " + remedy[1] + ")")

	// The app imports neither tests nor handlers, so their changes need no new copy.
	u.save("jobs/other_test.go", "package jobs\n")
	u.markHandler(renamedHandlerFile, "in a vendored project")
	u.must(os.Remove(link))
	u.env = append(u.env, "GOPROXY=off")
	u.sh("touch go.mod infra/go.mod && " + synth)
	u.wantAssembly("rate(5 hours)", "in a vendored project")
}
