package arch

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/mod/modfile"
)

const module = "github.com/solotick/solotick"

// pkg is what `go list` says of a package; the tests' imports are not in it.
type pkg struct {
	ImportPath string
	Standard   bool
	Imports    []string
	Deps       []string
}

// load lists the module's packages and everything they need.
func load(t *testing.T) map[string]pkg {
	t.Helper()
	walk(t)
	cmd := exec.CommandContext(t.Context(), "go", "list", "-deps", "-json=ImportPath,Standard,Imports,Deps", module+"/...")
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v: %s", err, stderr.Bytes())
	}
	all := map[string]pkg{}
	for d := json.NewDecoder(bytes.NewReader(out)); ; {
		var p pkg
		if err := d.Decode(&p); errors.Is(err, io.EOF) {
			return all
		} else if err != nil {
			t.Fatal(err)
		}
		all[p.ImportPath] = p
	}
}

// walk looks at every folder of the module. What `go list` reads is unknown to
// go test, which would go on to report a result from its cache; the folders that
// the test itself has opened are compared with what they were.
func walk(t *testing.T) {
	t.Helper()
	err := filepath.WalkDir(filepath.Join("..", "..", ".."), func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() && (d.Name() == ".git" || d.Name() == "node_modules") {
			return fs.SkipDir
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// under reports whether a path is one of the roots or below it.
func under(path string, roots ...string) bool {
	for _, root := range roots {
		if path == root || strings.HasPrefix(path, root+"/") {
			return true
		}
	}
	return false
}

// A rule says what the packages of one place may have among their imports.
type rule struct {
	name  string
	of    func(path string) bool
	deps  bool // all dependencies, not only what is imported directly
	allow func(p pkg) bool
}

func ours(path string) string { return module + "/" + path }

// aws is the SDK and what it stands on.
func aws(path string) bool {
	return under(path, "github.com/aws/aws-sdk-go-v2", "github.com/aws/smithy-go")
}

// standstill is the time that a job's processes go by, which the library and the tools that
// start the processes share.
var standstill = ours("internal/deployed/standstill")

// dynamojson is how DynamoDB's requests and answers are written, which its stand-in for
// tests and the address for programs in other languages both read.
var dynamojson = ours("internal/deployed/dynamojson")

// shared reports the small packages that know nothing of ours, so that the library may stand on
// them as well as the tools.
func shared(path string) bool {
	return under(path, standstill, ours("internal/deployed/jobtime"), ours("internal/deployed/attribute"), ours("internal/deployed/wait"), ours("internal/deployed/httpclient"))
}

// deployed are the programs that Lambda runs, and what they all start with.
func deployed(path string) bool {
	return path == module || under(path, ours("functions"), ours("cmd/observer"), ours("internal/deployed/wiring"), ours("internal/describe")) && path != ours("functions/shop")
}

// wraps are the program that Lambda starts in front of another language's, and its parts.
func wraps(path string) bool {
	return path == ours("internal/deployed/wrapper") || under(path, ours("cmd/solotick-wrapper"), ours("internal/deployed/runtimeapi"), ours("internal/deployed/runapi"), dynamojson)
}

// fit is what the function of a job may carry.
func fit(p pkg) bool {
	return under(p.ImportPath, ours("internal/deployed/wiring"), ours("internal/describe")) || shared(p.ImportPath) ||
		!under(p.ImportPath, ours("lockkit/locktest"), ours("lockkit/dynamotest"), ours("internal"), ours("cmd"), "github.com/spf13", "github.com/aws/aws-sdk-go-v2/config")
}

// below selects a package and those in its folder.
func below(roots ...string) func(string) bool {
	return func(path string) bool { return under(path, roots...) }
}

func exactly(only string) func(string) bool {
	return func(path string) bool { return path == only }
}

func rules() []rule {
	not := func(paths ...string) func(pkg) bool {
		return func(p pkg) bool { return !under(p.ImportPath, paths...) }
	}
	return []rule{
		{
			name: "lockkit stands alone: the standard library, the AWS SDK and the time of a job, which is the system's but in jobs", of: exactly(ours("lockkit")), deps: true,
			allow: func(p pkg) bool {
				return p.Standard || aws(p.ImportPath) || shared(p.ImportPath) && p.ImportPath != standstill
			},
		},
		{
			name: "what library and tools share knows nothing else of ours", of: shared, deps: true,
			allow: func(p pkg) bool { return p.Standard || aws(p.ImportPath) || shared(p.ImportPath) },
		},
		{
			name: "DynamoDB's JSON stands on the SDK's types", of: exactly(dynamojson), deps: true,
			allow: func(p pkg) bool { return p.Standard || p.ImportPath == dynamojson || aws(p.ImportPath) },
		},
		{
			name: "the address of a run is for production: no test kit, no command line", of: exactly(ours("internal/deployed/runapi")), deps: true,
			allow: not(ours("lockkit/locktest"), ours("lockkit/dynamotest"), "github.com/spf13", "github.com/aws/aws-sdk-go-v2/config"),
		},
		{
			name: "fence brings no driver and no lock: the standard library and the AWS SDK", of: exactly(ours("lockkit/fence")), deps: true,
			allow: func(p pkg) bool {
				return p.Standard || p.ImportPath == ours("lockkit/fence") || aws(p.ImportPath) || shared(p.ImportPath)
			},
		},
		{
			name: "events holds types only", of: exactly(ours("events")), deps: true,
			allow: func(p pkg) bool { return p.Standard },
		},
		{
			name: "a job's numbers are pure data", of: exactly(ours("lockkit/singleton/job")), deps: true,
			allow: func(p pkg) bool { return p.Standard },
		},
		{
			name: "singleton knows lockkit, events and a job's numbers and time, and nothing else of ours", of: exactly(ours("lockkit/singleton")),
			allow: func(p pkg) bool {
				return !under(p.ImportPath, module) || shared(p.ImportPath) || p.ImportPath == ours("lockkit") || p.ImportPath == ours("events") || under(p.ImportPath, ours("lockkit/singleton"))
			},
		},
		{
			name: "the bus is EventBridge's client and the types of the events", of: exactly(ours("events/bus")), deps: true,
			allow: func(p pkg) bool {
				return p.Standard || aws(p.ImportPath) || shared(p.ImportPath) || p.ImportPath == ours("events")
			},
		},
		{
			name: "control writes to the lock's item and knows no runner", of: exactly(ours("lockkit/singleton/control")),
			allow: func(p pkg) bool {
				return !under(p.ImportPath, module) || shared(p.ImportPath) || p.ImportPath == ours("lockkit") || under(p.ImportPath, ours("lockkit/singleton/internal"))
			},
		},
		{
			name: "lockotel adapts lockkit to the OpenTelemetry API and knows no SDK", of: exactly(ours("lockkit/lockotel")),
			allow: func(p pkg) bool {
				return p.Standard || p.ImportPath == ours("lockkit") ||
					under(p.ImportPath, "go.opentelemetry.io/otel") && !under(p.ImportPath, "go.opentelemetry.io/otel/sdk")
			},
		},
		{
			name: "the library knows nothing of the application", of: below(ours("lockkit")), deps: true,
			allow: func(p pkg) bool {
				return shared(p.ImportPath) || p.ImportPath == dynamojson || !under(p.ImportPath, ours("functions"), ours("internal"), ours("cmd"), ours("infra"))
			},
		},
		{
			name: "a function carries no test kit, no command line, and of the inside what the start package stands on", deps: true,
			of: func(path string) bool { return deployed(path) && path != ours("cmd/observer") }, allow: fit,
		},
		{
			name: "the observer carries what a function may, and the schedules", of: exactly(ours("cmd/observer")), deps: true,
			allow: func(p pkg) bool {
				return fit(p) || p.ImportPath == ours("internal/schedule") || p.ImportPath == ours("internal/overdue")
			},
		},
		{
			name: "the wrapper carries what a function may, and the addresses that it serves", of: wraps, deps: true,
			allow: func(p pkg) bool { return fit(p) || wraps(p.ImportPath) },
		},
		{
			name: "the sample is a guest: it uses what any repository can use", of: below(ours("functions")),
			allow: not(ours("internal"), ours("cmd")),
		},
		{
			name: "the tools know no sample, but for the checked demo and the command that starts it", deps: true,
			of: func(path string) bool {
				return under(path, ours("internal"), ours("cmd")) && !under(path, ours("internal/dev/scenario"), ours("cmd/solotick"))
			},
			allow: not(ours("functions")),
		},
		{
			name: "what is measured as a function carries what a function may", of: below(ours("internal/repo/bench/handlers")), deps: true,
			allow: func(p pkg) bool {
				return !under(p.ImportPath, ours("lockkit/locktest"), ours("lockkit/dynamotest"), ours("internal"), ours("cmd"), ours("functions")) || under(p.ImportPath, ours("internal/repo/bench/handlers")) || shared(p.ImportPath)
			},
		},
		{
			name: "no cold start compiles a regular expression of ours", of: func(path string) bool {
				return under(path, ours("lockkit"), ours("events")) || deployed(path) || wraps(path)
			},
			allow: not("regexp"),
		},
		{
			// The SDK's clients of September 2026 and later serialise by schemas, for all
			// operations of a service, and make them at import: a fifth of a function's init
			// and 0.6 MB for DynamoDB and EventBridge together. Lockkit works with both.
			name: "no cold start makes the SDK's schemas", of: func(path string) bool { return deployed(path) || wraps(path) }, deps: true,
			allow: func(p pkg) bool { return !aws(p.ImportPath) || !strings.HasSuffix(p.ImportPath, "/schemas") },
		},
		{
			name: "no program carries package testing", of: below(ours("cmd"), ours("functions"), ours("internal/repo/bench/handlers")), deps: true,
			allow: not("testing"),
		},
		{
			name: "no job relies on a signal: Lambda ends a process without one", of: below(ours("lockkit"), ours("functions")),
			allow: not("os/signal"),
		},
		{
			name: "nothing imports the command", of: below(module), deps: true,
			allow: not(ours("cmd")),
		},
		{
			name: "the CDK belongs to infra", of: below(module), deps: true,
			allow: not("github.com/aws/aws-cdk-go", "github.com/aws/jsii-runtime-go", "github.com/aws/constructs-go"),
		},
	}
}

// broken returns the imports that a rule does not allow.
func broken(r rule, all map[string]pkg) []string {
	var faults []string
	for path, p := range all {
		if !under(path, module) || !r.of(path) {
			continue
		}
		imports := p.Imports
		if r.deps {
			imports = p.Deps
		}
		for _, dep := range imports {
			d, known := all[dep]
			if !known {
				d = pkg{ImportPath: dep, Standard: true} // such as "C"
			}
			if !r.allow(d) {
				faults = append(faults, path+" imports "+dep)
			}
		}
	}
	return faults
}

func TestImports(t *testing.T) {
	all := load(t)
	if _, ok := all[ours("lockkit")]; !ok {
		t.Fatal("lockkit is not among the packages listed")
	}
	for _, r := range rules() {
		for _, fault := range broken(r, all) {
			t.Errorf("%s: %s", r.name, fault)
		}
	}
}

// Each rule must be able to fail: a planted violation breaks it.
func TestRulesCatchViolations(t *testing.T) {
	for _, plant := range []struct{ path, dep string }{
		{ours("lockkit"), "github.com/someone/else"},
		{ours("lockkit"), standstill}, // which only jobs carry
		{standstill, ours("lockkit")},
		{dynamojson, ours("lockkit")},
		{ours("internal/deployed/runapi"), ours("lockkit/locktest")},
		{ours("lockkit/fence"), "modernc.org/sqlite"},
		{ours("events"), "github.com/aws/aws-sdk-go-v2/aws"},
		{ours("lockkit/singleton/job"), ours("lockkit")},
		{ours("lockkit/singleton"), ours("functions")},
		{ours("lockkit/singleton/control"), ours("lockkit/singleton")},
		{ours("lockkit/locktest"), ours("internal/dev/lambda")},
		{ours("functions/order-sweeper"), ours("lockkit/locktest")},
		{ours("functions/order-sweeper"), ours("lockkit/dynamotest")},
		{ours("cmd/observer"), "github.com/spf13/cobra"},
		{ours("cmd/observer"), ours("internal/dev/playground")},
		{ours("functions/order-sweeper"), ours("internal/schedule")},
		{ours("internal/repo/bench/handlers/locked"), ours("internal/dev/lambda")},
		{ours("internal/repo/bench/handlers/plain"), ours("functions")},
		{ours("functions/order-sweeper"), "github.com/aws/aws-sdk-go-v2/service/dynamodb/schemas"},
		{ours("events"), "regexp"},
		{ours("internal/deployed/wiring"), "regexp"},
		{ours("internal/dev/scenario"), ours("cmd/solotick")},
		{ours("internal/dev/playground"), ours("functions/orders")},
		{ours("cmd/observer"), ours("functions")},
		{ours("functions/cache-refresh"), ours("internal/deployed/wiring")},
		{module, ours("internal/dev/playground")},
		{ours("cmd/solotick"), "testing"},
		{ours("cmd/solotick-wrapper"), ours("internal/dev/lambda")},
		{ours("internal/deployed/runtimeapi"), "regexp"},
		{ours("lockkit/lockotel"), "go.opentelemetry.io/otel/sdk/trace"},
		{ours("lockkit/lockotel"), ours("lockkit/locktest")},
		{ours("functions/order-sweeper"), "os/signal"},
		{ours("functions"), "github.com/aws/aws-cdk-go/awscdk/v2"},
	} {
		all := map[string]pkg{
			plant.path: {ImportPath: plant.path, Imports: []string{plant.dep}, Deps: []string{plant.dep}},
			plant.dep:  {ImportPath: plant.dep},
		}
		caught := 0
		for _, r := range rules() {
			caught += len(broken(r, all))
		}
		if caught == 0 {
			t.Errorf("no rule catches that %s imports %s", plant.path, plant.dep)
		}
	}
}

// In a repository with one go.mod the constructs' requirements count for its functions too.
func TestTheConstructsAskForTheClientsOfTheFunctions(t *testing.T) {
	clients := func(folder string) map[string]string {
		text, err := os.ReadFile(filepath.Join("..", "..", "..", folder, "go.mod"))
		if err != nil {
			t.Fatal(err)
		}
		file, err := modfile.ParseLax("go.mod", text, nil)
		if err != nil {
			t.Fatal(err)
		}
		found := map[string]string{}
		for _, r := range file.Require {
			if under(r.Mod.Path, "github.com/aws/aws-sdk-go-v2/service/dynamodb", "github.com/aws/aws-sdk-go-v2/service/eventbridge") {
				found[r.Mod.Path] = r.Mod.Version
			}
		}
		return found
	}
	if functions, constructs := clients("."), clients("infra"); len(functions) != 2 || !maps.Equal(functions, constructs) {
		t.Errorf("infra/go.mod asks for %v, expected those of go.mod, %v: a newer client makes cold starts slower", constructs, functions)
	}
}
