//go:build runtimes

package runtimes

import (
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/repo/wrappertest"
)

// language describes how a managed runtime starts a handler and reports errors.
type language struct {
	command   []string // starts the runtime client
	folder    string   // directory with the handler's code
	handler   string
	missing   string // name of a nonexistent handler
	raises    string // the type of the handler's error
	stack     string // expected part of the stack trace
	notLoaded string // error type for a missing module
}

// built holds the binaries and languages shared by all tests.
var built struct {
	command   string // path of the solotick CLI
	wrapper   string
	languages map[string]language
}

func TestMain(m *testing.M) {
	if err := wrappertest.ExecSandboxed(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	if len(os.Args) == 3 && os.Args[1] == "marks" {
		mark(os.Args[2])
	}
	os.Exit(run(m))
}

func run(m *testing.M) int {
	folder, err := os.MkdirTemp("", "runtimes")
	if err == nil {
		defer os.RemoveAll(folder)
		err = build(folder)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return m.Run()
}

// build compiles the binaries and reads the runtime commands set by .ci/with-runtimes.
func build(folder string) error {
	built.command, built.wrapper = filepath.Join(folder, "solotick"), filepath.Join(folder, "solotick-wrapper")
	if err := succeed(exec.CommandContext(context.Background(), "go", "-C", "../..", "build", "-o", folder, "./cmd/solotick", "./cmd/solotick-wrapper")); err != nil {
		return err
	}
	built.languages = map[string]language{
		"Python": {
			folder: "functions", handler: "app.handler", missing: "nowhere.handler",
			command: append(strings.Fields(os.Getenv("RUNTIME_PYTHON")), "app.handler"),
			raises:  "ValueError", stack: `app.py\", line `, notLoaded: "Runtime.ImportModuleError",
		},
		"Node.js": {
			folder: "functions", handler: "app.handler", missing: "nowhere.handler",
			command: append(strings.Fields(os.Getenv("RUNTIME_NODEJS")), "app.handler"),
			raises:  "TypeError", stack: "app.mjs:", notLoaded: "Runtime.ImportModuleError",
		},
	}
	standIn, err := filepath.Abs("../../internal/dev/project/node/client.mjs")
	if err != nil {
		return err
	}
	own := built.languages["Node.js"]
	own.command = []string{os.Getenv("NODE"), standIn, "app.handler"}
	built.languages["Node.js without AWS's client"] = own
	for name, l := range built.languages {
		if len(l.command) == 1 {
			return fmt.Errorf("no runtime client for %s: run `make test-runtimes`", name)
		}
	}
	command := strings.Fields(os.Getenv("RUNTIME_JAVA"))
	if len(command) == 0 {
		fmt.Println("Java: not tested, because its runtime client is not installed")
		return nil
	}
	classes := filepath.Join(folder, "java")
	jars := command[slices.Index(command, "-cp")+1]
	if err := succeed(exec.CommandContext(context.Background(), "javac", "-cp", jars, "-d", classes, "functions/java/Handler.java")); err != nil {
		return err
	}
	built.languages["Java"] = language{
		folder: classes, handler: "app.Handler", missing: "app.Nowhere", command: append(command, "app.Handler"),
		raises: "java.lang.IllegalStateException", stack: "app.Handler.handleRequest", notLoaded: "java.lang.ClassNotFoundException",
	}
	return nil
}

func succeed(cmd *exec.Cmd) error {
	if said, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", cmd, err, said)
	}
	return nil
}

// jvmMu serializes JVM starts. The Java client unpacks itself to a fixed path in /tmp, which
// these tests share.
var jvmMu sync.Mutex

// scene is a test with one language.
type scene struct {
	*testing.T
	language
}

// each runs a test for each language.
func each(t *testing.T, test func(scene)) {
	t.Helper()
	t.Parallel()
	for _, name := range slices.Sorted(maps.Keys(built.languages)) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if name == "Java" {
				jvmMu.Lock()
				defer jvmMu.Unlock()
			}
			test(scene{t, built.languages[name]})
		})
	}
}

// function wraps the language's handler as the job mail-digest.
func function(t *testing.T, l language, timeout time.Duration, env ...string) *wrappertest.Function {
	t.Helper()
	all := map[string]string{"SOLOTICK_SPEC": `{"name": "mail-digest", "schedule": "rate(1 hour)", "lease": "2s"}`}
	for _, variable := range env {
		name, value, _ := strings.Cut(variable, "=")
		all[name] = value
	}
	return wrappertest.NewSandboxed(t, lambda.Function{
		Bootstrap: built.wrapper, Args: l.command, Root: l.folder, Handler: l.handler, Env: all, Timeout: timeout,
	})
}
