package cdk_test

import (
	"debug/elf"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awslambda"

	"github.com/solotick/solotick/infra/cdk"
)

// entryModule creates a module that is not the CDK app's module, and changes to its directory.
func entryModule(t *testing.T) {
	t.Helper()
	newWorld(t) // starts Node.js, whose directory must outlive the test
	t.Chdir(t.TempDir())
	t.Setenv("GOWORK", "off")

	for path, text := range map[string]string{
		"go.mod":         "module shop\n\ngo 1.26\n",
		"report/main.go": "package main\n\nimport \"shop/text\"\n\nfunc main() { println(text.Greeting) }\n",
		"text/text.go":   "package text\n\nconst Greeting = \"first version\"\n",
		"broken/main.go": "package main\n\nfunc main() { missing() }\n",
	} {
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// synthesizeJob returns the template of a new stack with one job, and the path of the job's executable.
func synthesizeJob(t *testing.T, props cdk.SingletonJobProps) (template, executable string) {
	t.Helper()
	w := newWorld(t)
	props.Spec, props.Locks = spec, w.locks
	if _, err := cdk.NewSingletonJob(w.stack, "Report", &props); err != nil {
		t.Fatal(err)
	}

	staged, _ := filepath.Glob(filepath.Join(*awscdk.Stage_Of(w.stack).Outdir(), "asset.*", "*"))
	if len(staged) != 1 || filepath.Base(staged[0]) != "bootstrap" {
		t.Fatalf("got the files %q, want only bootstrap", staged)
	}
	info, err := os.Stat(staged[0])
	if err != nil {
		t.Fatal(err)
	}
	if mode := info.Mode().Perm(); mode != 0o755 {
		t.Errorf("bootstrap has mode %#o, want 0755", mode)
	}

	return fmt.Sprint(*w.template().ToJSON()), staged[0]
}

// Users of Code copied this command from the manual, so a switch to Entry must change nothing in their stacks.
func TestEntryEqualsManualBuild(t *testing.T) {
	entryModule(t)
	const script = `CGO_ENABLED=0 GOOS=linux GOARCH=arm64 go build -trimpath -buildvcs=false -tags lambda.norpc -ldflags='-s -w -buildid=' -o dist/bootstrap ./report
		chmod 755 dist/bootstrap`
	if out, err := exec.CommandContext(t.Context(), "sh", "-ec", script).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	dist, _ := filepath.Abs("dist") // Node.js does not follow t.Chdir

	before, _ := synthesizeJob(t, cdk.SingletonJobProps{Code: dist})
	after, _ := synthesizeJob(t, cdk.SingletonJobProps{Entry: "report"})
	if before != after {
		t.Errorf("with Code:\n%s\nwith Entry:\n%s", before, after)
	}
}

func TestEntryBuildsCurrentSource(t *testing.T) {
	entryModule(t)
	for _, greeting := range []string{"first version", "other version"} {
		if err := os.WriteFile("text/text.go", fmt.Appendf(nil, "package text\n\nconst Greeting = %q\n", greeting), 0o600); err != nil {
			t.Fatal(err)
		}

		// The CDK hashes a directory once per process, so this test cannot synthesize twice.
		dir, err := cdk.BuildEntry("report", awslambda.Architecture_ARM_64())
		if err != nil {
			t.Fatal(err)
		}

		built, err := os.ReadFile(filepath.Join(dir, "bootstrap"))
		if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(string(built), greeting) {
			t.Errorf("the executable lacks %q", greeting)
		}
	}
}

func TestEntryIsBuiltOncePerApp(t *testing.T) {
	entryModule(t)
	addStage := func(w *world, name, entry string) error {
		stack := awscdk.NewStack(awscdk.NewStage(awscdk.Stage_Of(w.stack), &name, nil), new("shop"), nil)
		_, err := cdk.NewFunction(stack, "Report", &cdk.FunctionProps{Entry: entry, Timeout: spec.Timeout})
		return err
	}
	w := newWorld(t)
	if err := addStage(w, "test", "report"); err != nil {
		t.Fatal(err)
	}

	t.Setenv("PATH", "") // any further build fails
	if err := addStage(w, "prod", "./report/"); err != nil {
		t.Errorf("the second stage: %v", err)
	}

	x86 := cdk.FunctionProps{Entry: "report", Timeout: spec.Timeout, Hosting: cdk.Hosting{Architecture: awslambda.Architecture_X86_64()}}
	if _, err := cdk.NewFunction(w.stack, "Report", &x86); err == nil {
		t.Error("another architecture reused the build")
	}
	if err := addStage(w, "other", "broken"); err == nil {
		t.Error("another Entry reused the build")
	}
	if err := addStage(newWorld(t), "test", "report"); err == nil {
		t.Error("another app reused the build, although its source or cache directory can differ")
	}
}

func TestEntryBuildsForArchitectureOrARM(t *testing.T) {
	entryModule(t)
	_, x86 := synthesizeJob(t, cdk.SingletonJobProps{Entry: "report", Hosting: cdk.Hosting{Architecture: awslambda.Architecture_X86_64()}})

	// An earlier build in the working directory must not change the default.
	if err := os.Symlink(x86, "bootstrap"); err != nil {
		t.Fatal(err)
	}
	_, arm := synthesizeJob(t, cdk.SingletonJobProps{Entry: "report"})

	for path, want := range map[string]elf.Machine{x86: elf.EM_X86_64, arm: elf.EM_AARCH64} {
		file, err := elf.Open(path)
		if err != nil {
			t.Fatal(err)
		}
		if file.Machine != want {
			t.Errorf("built for %s, want %s", file.Machine, want)
		}
		file.Close()
	}
}

func TestConstructsRejectInvalidEntry(t *testing.T) {
	w := newWorld(t)
	entryModule(t)
	for _, c := range []struct {
		entry, code string
		memory      int
		retries     int
		maxAge      time.Duration
		want        string
	}{
		{entry: "text", want: "is not a main package"},
		{entry: "nowhere", want: "nowhere is not a directory"},
		{entry: "report/main.go", want: "main.go is not a directory"},
		{entry: "broken", want: "undefined: missing"},
		{entry: "report", code: w.code, want: "exactly one of Entry"},

		// The props are validated before the build.
		{entry: "broken", memory: 1, want: "MemoryMB"},
		{entry: "broken", retries: 3, want: "Retries"},
		{entry: "broken", maxAge: time.Second, want: "MaxAge"},
	} {
		s := spec
		s.MemoryMB = c.memory
		s.Retries = c.retries
		s.MaxAge = c.maxAge
		_, jobErr := cdk.NewSingletonJob(w.stack, "Job", &cdk.SingletonJobProps{Spec: s, Locks: w.locks, Entry: c.entry, Code: c.code})
		_, functionErr := cdk.NewFunction(w.stack, "Function", &cdk.FunctionProps{
			Timeout: time.Minute, MemoryMB: c.memory, Retries: c.retries, MaxAge: c.maxAge, Entry: c.entry, Code: c.code,
		})

		for _, err := range []error{jobErr, functionErr} {
			if !strings.Contains(fmt.Sprint(err), c.want) {
				t.Errorf("Entry %q: got %v, want %q in it", c.entry, err, c.want)
			}
		}
	}
}
