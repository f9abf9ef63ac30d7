package project

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/describe"
)

// start is the source of a fake solotick package. Its Start function takes the job description
// as a string.
const start = `package start

import "os"

func Start(description string) { describe(description) }

func describe(description string) {
	if file := os.Getenv("SOLOTICK_DESCRIBE"); file != "" {
		if os.WriteFile(file, []byte(description), 0o600) == nil {
			os.Exit(0)
		}
	}
	os.Exit(1)
}

func Wrap() { describe("{\"version\": 1, \"adopted\": true, \"variables\": [{\"name\": \"TABLE\"}]}") }

func Table() string { return os.Getenv("TABLE") }
`

// mainSource returns a main package that calls Start immediately.
func mainSource(about, description string) string {
	return "// " + about + "\npackage main\n\nimport \"example.com/shop/start\"\n\nfunc main() { start.Start(`" + description + "`) }\n"
}

func jobJSON(job string, variables ...string) string {
	return `{"version":1,"job":{"Name":"` + job + `","Schedule":"rate(5 minutes)"},"variables":[` + strings.Join(variables, ",") + `]}`
}

func variable(name, kind, want string) string {
	return `{"name":"` + name + `","kind":"` + kind + `","want":"` + want + `"}`
}

// module creates the module example.com/shop and changes to its directory.
func module(t *testing.T, files map[string]string) (root string) {
	t.Helper()
	root = t.TempDir()
	write(t, root, map[string]string{"go.mod": "module example.com/shop\n\ngo 1.26\n", "start/start.go": start})
	write(t, root, files)
	for name, value := range map[string]string{"GOFLAGS": "", "GOPROXY": "off", "GOWORK": "off"} {
		t.Setenv(name, value)
	}
	t.Chdir(root)
	return root
}

func write(t *testing.T, root string, files map[string]string) {
	t.Helper()
	for name, text := range files {
		path := filepath.Join(root, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

const pollInterval = 10 * time.Millisecond

// load is like Load, but looks for jobs that import the fake solotick package.
func load(t *testing.T, o Options) (*Project, error) {
	t.Helper()
	if o.Cache == "" {
		o.Cache = t.TempDir()
	}
	l := loader{Options: o, startPackage: "example.com/shop/start", describeTimeout: time.Minute, pollInterval: pollInterval}
	p, err := l.load(t.Context())
	if err == nil {
		t.Cleanup(func() {
			if err := p.Close(); err != nil {
				t.Error(err)
			}
		})
	}
	return p, err
}

func parseDescription(t *testing.T, text string) *describe.Program {
	t.Helper()
	var description describe.Program
	if err := json.Unmarshal([]byte(text), &description); err != nil {
		t.Fatal(err)
	}
	return &description
}
