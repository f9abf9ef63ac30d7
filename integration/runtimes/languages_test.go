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

// language is how a managed runtime starts a handler, and what it says of an error.
type language struct {
	command   []string // of the runtime
	folder    string   // with the code
	handler   string
	missing   string // the name of a handler that is not there
	raises    string // the type of the handler's error
	stack     string // in its report
	notLoaded string // the type of the error of a module that is missing
}

// built is what the tests share.
var built struct {
	command   string // solotick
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

// build builds our programs, and finds the languages in the variables of .ci/with-runtimes.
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
			return fmt.Errorf("the runtime client for %s is not known: start the tests by `make test-runtimes`", name)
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

// aJVM is held by who starts one. Java's client unpacks itself to a fixed path in /tmp, which
// in Lambda each process has to itself.
var aJVM sync.Mutex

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
				aJVM.Lock()
				defer aJVM.Unlock()
			}
			test(scene{t, built.languages[name]})
		})
	}
}

// function is the existing function in a language, as the job mail-digest.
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
