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
	"github.com/solotick/solotick/internal/repo/awsenv"
	"github.com/solotick/solotick/internal/repo/wrappertest"
)

// language describes how a managed runtime starts a handler and reports errors.
type language struct {
	command     []string // starts the runtime client
	dir         string   // directory with the handler's code
	handler     string
	missing     string // name of a nonexistent handler
	errorType   string // the type of the handler's error
	stack       string // expected part of the stack trace
	importError string // error type for a missing module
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
	if len(os.Args) == 2 && os.Args[1] == wrapArgument {
		serveWrapped()
	}
	awsenv.ClearLocal()
	os.Exit(run(m))
}

func run(m *testing.M) int {
	dir, err := os.MkdirTemp("", "runtimes")
	if err == nil {
		defer os.RemoveAll(dir)
		err = build(dir)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return m.Run()
}

// build compiles the binaries and reads the runtime commands set by .ci/with-runtimes.
func build(dir string) error {
	built.command, built.wrapper = filepath.Join(dir, "solotick"), filepath.Join(dir, "solotick-wrapper")
	if err := runCommand(exec.CommandContext(context.Background(), "go", "-C", "../..", "build", "-o", dir, "./cmd/solotick", "./cmd/solotick-wrapper")); err != nil {
		return err
	}
	built.languages = map[string]language{
		"Python": {
			dir: "functions", handler: "app.handler", missing: "nowhere.handler",
			command:   append(strings.Fields(os.Getenv("RUNTIME_PYTHON")), "app.handler"),
			errorType: "ValueError", stack: `app.py\", line `, importError: "Runtime.ImportModuleError",
		},
		"Node.js": {
			dir: "functions", handler: "app.handler", missing: "nowhere.handler",
			command:   append(strings.Fields(os.Getenv("RUNTIME_NODEJS")), "app.handler"),
			errorType: "TypeError", stack: "app.mjs:", importError: "Runtime.ImportModuleError",
		},
	}
	builtInClient, err := filepath.Abs("../../internal/dev/project/node/client.mjs")
	if err != nil {
		return err
	}
	own := built.languages["Node.js"]
	own.command = []string{os.Getenv("NODE"), builtInClient, "app.handler"}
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
	classes := filepath.Join(dir, "java")
	jars := command[slices.Index(command, "-cp")+1]
	if err := runCommand(exec.CommandContext(context.Background(), "javac", "-cp", jars, "-d", classes, "functions/java/Handler.java")); err != nil {
		return err
	}
	built.languages["Java"] = language{
		dir: classes, handler: "app.Handler", missing: "app.Nowhere", command: append(command, "app.Handler"),
		errorType: "java.lang.IllegalStateException", stack: "app.Handler.handleRequest", importError: "java.lang.ClassNotFoundException",
	}
	return nil
}

func runCommand(cmd *exec.Cmd) error {
	if output, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", cmd, err, output)
	}
	return nil
}

// jvmMu serializes JVM starts. The Java client unpacks itself to a fixed path in /tmp, which
// these tests share.
var jvmMu sync.Mutex

// languageTest is a test with one language.
type languageTest struct {
	*testing.T
	language
}

// forEachLanguage runs a test for each language.
func forEachLanguage(t *testing.T, test func(languageTest)) {
	t.Helper()
	t.Parallel()
	for _, name := range slices.Sorted(maps.Keys(built.languages)) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if name == "Java" {
				jvmMu.Lock()
				defer jvmMu.Unlock()
			}
			test(languageTest{t, built.languages[name]})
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
		Bootstrap: built.wrapper, Args: l.command, Root: l.dir, Handler: l.handler, Env: all, Timeout: timeout,
	})
}
