//go:build compat

package compat

import (
	"maps"
	"path"
	"slices"
	"strings"
	"testing"
)

// userModule replaces the module path in the samples, so that they can import only the public API.
const userModule = "released"

// goSamples returns the release's Go samples as a user's modules, which require the current library.
func goSamples(t *testing.T) tree {
	t.Helper()
	files := upgradedRelease(t)
	dropMaintainersTests(files)

	imports := strings.NewReplacer(`"`+root+"/functions", `"`+userModule+"/functions", `"`+root+"/infra/app", `"`+userModule+"/infra/app")
	for name, text := range files {
		files[name] = imports.Replace(text)
	}

	files["go.mod"] += "require " + root + " v0.0.0\nreplace " + root + " => " + checkout(t) + "\n"
	files.edit(t, "*/go.mod", root+" => ../", root+" => "+checkout(t)+"\nreplace "+userModule+" => ../")
	files["infra/go.mod"] += "require " + root + "/infra v0.0.0\nreplace " + root + "/infra => " + checkout(t) + "/infra\n"
	files["infra/go.mod"] += "require " + userModule + " v0.0.0\n"
	for _, dir := range []string{".", "infra", "integration"} {
		files.edit(t, path.Join(dir, "go.mod"), "module "+root, "module "+userModule)
		files[path.Join(dir, "go.sum")] += string(readFile(t, repository, dir, "go.sum"))
	}
	return files
}

// dropMaintainersTests deletes a directory's tests if one of them imports an internal package.
func dropMaintainersTests(files tree) {
	usesInternal := map[string]bool{}
	for name, text := range files {
		if strings.HasSuffix(name, "_test.go") && strings.Contains(text, `"`+root+"/internal/") {
			usesInternal[path.Dir(name)] = true
		}
	}

	maps.DeleteFunc(files, func(name, _ string) bool { return strings.HasSuffix(name, "_test.go") && usesInternal[path.Dir(name)] })
}

// goCommand runs the go command, which may add requirements to go.mod.
func goCommand(t *testing.T, dir, command string, args ...string) {
	t.Helper()
	output(t, dir, "go", append([]string{command, "-mod=mod"}, args...)...)
}

// buildAndTest compiles a module, and runs its tests and examples.
func buildAndTest(t *testing.T, dir string) {
	t.Helper()
	goCommand(t, dir, "test", "-vet=off", "-timeout=0", "-short", "-ldflags=-s -w", "./...")
}

// localEnv returns variables that give a local command an empty cache of its own, but keep Go's.
func localEnv(t *testing.T) []string {
	t.Helper()
	goCache := strings.TrimSpace(string(output(t, ".", "go", "env", "GOCACHE")))
	return []string{"GOCACHE=" + goCache, "XDG_CACHE_HOME=" + t.TempDir()}
}

// invoke runs a job locally with the current CLI, which fails unless the job completes its tick.
func invoke(t *testing.T, cli, dir string, env []string, args ...string) {
	t.Helper()
	command := append(localEnv(t), cli, "invoke")

	if response := output(t, dir, "env", slices.Concat(env, command, args)...); len(response) == 0 {
		t.Error("the job did not respond")
	}
}

func TestReleasedGoSamplesWork(t *testing.T) {
	t.Parallel()
	files := goSamples(t)
	const imports = `package manual

import (
	"context"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/solotick/solotick"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)
`
	const compiled = "<!-- compiled by internal/repo/readme -->"
	files["manual/functions.go"] = imports + files.block(t, "docs/jobs.md", compiled) + files.block(t, "docs/election.md", compiled)
	files["manual/long/main.go"] = files.block(t, "docs/long-jobs.md", compiled)
	files.save(t, files, "README.md", "refill/main.go")
	dir := files.write(t)

	buildAndTest(t, dir)
	goCommand(t, dir, "test", "-vet=off", "-tags=e2e", "-c", "./examples/e2e")
	goCommand(t, dir+"/integration", "build", "-tags=nomsgpack", "./...")

	cli := build(t)
	invoke(t, cli, dir, nil, "./refill", "--schema", "examples/go-job/credit/tables.json", "--env", "SHOP_TABLE=shop")
	invoke(t, cli, dir, nil, "./functions/order-sweeper", "--schema", "functions/orders/tables.json")
	invoke(t, cli, dir+"/examples/go-job", nil, "refill") // the SAM app
}
