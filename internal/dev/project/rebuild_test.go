package project

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/contract/describe"
	"github.com/solotick/solotick/internal/repo/slow"
)

// awaitRebuild waits for a rebuild and returns the change and its job names.
func awaitRebuild(t *testing.T, p *Project) (c Change, jobs string) {
	t.Helper()
	c, err := p.Rebuild(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, f := range c.Functions {
		names = append(names, f.Spec.Name)
	}
	return c, strings.Join(names, " ")
}

// A valid edit replaces the binary. An invalid edit keeps the previous binary.
func TestRebuildInstallsOnlyValidVersions(t *testing.T) {
	slow.SkipIfShort(t)
	root := module(t, map[string]string{"a/main.go": mainSource("", jobJSON("a")), "b/main.go": mainSource("", jobJSON("b"))})
	p, err := load(t, Options{})
	if err != nil || len(p.Functions) != 2 {
		t.Fatalf("%+v, %v", p, err)
	}
	program := p.Functions[0].Bootstrap
	for name, c := range map[string]struct{ source, want string }{
		"does not compile":     {"package main\n\nfunc main() { nonsense() }\n", "undefined: nonsense"},
		"cannot be read":       {"package", "a/main.go:1:8: expected 'IDENT'"},
		"is not complete":      {"", "a/main.go:1:1: expected 'package'"},
		"panics before Start":  {strings.Replace(mainSource("", jobJSON("a")), "{ start", "{ var m map[int]int; m[1]++; start", 1), "assignment to entry in nil map"},
		"is not valid":         {mainSource("", `{"version":1,"job":{"Name":"a","Schedule":"daily"}}`), `Schedule is "daily"`},
		"lacks a variable":     {mainSource("", jobJSON("a", variable("SENDER", "text", "who sends"))), "SENDER"},
		"has a duplicate name": {mainSource("", jobJSON("b")), `"b" is already used by example.com/shop/b`},
	} {
		write(t, root, map[string]string{"a/main.go": c.source})
		change, jobs := awaitRebuild(t, p)
		if invalid := strings.Join(change.Problems, "\n"); jobs != "a b" || change.Renewed != nil || !strings.Contains(invalid, c.want) {
			t.Errorf("a program that %s: jobs %s, renewed %v, problems %s\nwant %s", name, jobs, change.Renewed, invalid, c.want)
		}
		if description := describeBinary(t, program); !strings.Contains(description, `"Name":"a"`) || strings.Contains(description, "SENDER") {
			t.Errorf("after a version that %s, the description is %s", name, description)
		}
	}
	write(t, root, map[string]string{"a/main.go": mainSource("", strings.Replace(jobJSON("a"), "5 minutes", "7 minutes", 1))})
	change, jobs := awaitRebuild(t, p)
	if jobs != "a b" || !slices.Equal(change.Renewed, []string{"a"}) || change.Problems != nil || change.Functions[0].Spec.Schedule != "rate(7 minutes)" || change.Functions[0].Bootstrap != program {
		t.Errorf("%+v", change)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 2*pollInterval+10*settleTime)
	defer cancel()
	if c, err := p.Rebuild(ctx); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("Rebuild without a change: %v, %v", c, err)
	}
}

func TestRebuildAddsRenamesAndRemovesJobs(t *testing.T) {
	slow.SkipIfShort(t)
	broken := "package main\n\nimport \"example.com/shop/start\"\n\nfunc main() { start.Start(1) }\n"
	root := module(t, map[string]string{"a/daily/main.go": mainSource("", jobJSON("a")), "b/daily/main.go": broken})
	p, err := load(t, Options{})
	if err != nil || len(p.Functions) != 1 {
		t.Fatalf("%+v, %v", p, err)
	}
	// Fix the broken job, copy a job's directory, and add a program that is not a job.
	write(t, root, map[string]string{"b/daily/main.go": mainSource("", jobJSON("b")), "0/daily/main.go": mainSource("", jobJSON("a")), "cmd/main.go": "package main\n\nfunc main() {}\n"})
	change, jobs := awaitRebuild(t, p)
	if jobs != "a b" || change.Renewed != nil || len(change.Problems) != 1 || !strings.HasPrefix(change.Problems[0], `example.com/shop/0/daily is skipped: job name "a"`) {
		t.Errorf("%s: %+v", jobs, change)
	}
	write(t, root, map[string]string{"0/daily/main.go": mainSource("", jobJSON("zero")), "a/daily/main.go": mainSource("", jobJSON("one"))})
	if change, jobs = awaitRebuild(t, p); jobs != "zero one b" || change.Problems != nil {
		t.Errorf("%s: %+v", jobs, change)
	}
	for _, f := range change.Functions {
		if description := describeBinary(t, f.Bootstrap); !strings.Contains(description, `"Name":"`+f.Spec.Name+`"`) {
			t.Errorf("the program of %s is %s", f.Spec.Name, description)
		}
	}
	for _, step := range [][2]string{{"a", "zero b"}, {"b", "zero"}, {"0", ""}} {
		if err := os.RemoveAll(step[0]); err != nil {
			t.Fatal(err)
		}
		if change, jobs = awaitRebuild(t, p); jobs != step[1] || (change.Problems != nil) != (jobs == "") {
			t.Errorf("without %s: %s, %+v", step[0], jobs, change)
		}
	}
	write(t, root, map[string]string{"a/daily/main.go": mainSource("", jobJSON("a"))})
	if change, jobs = awaitRebuild(t, p); jobs != "a" || change.Problems != nil {
		t.Errorf("%s: %+v", jobs, change)
	}
}

// Edits to input files, such as environment files, apply to the next run. Changes to flags or
// to the definition of an existing table require a restart.
func TestRebuildRereadsInput(t *testing.T) {
	slow.SkipIfShort(t)
	root := module(t, map[string]string{
		"a/main.go": mainSource("", jobJSON("a", variable("SENDER", "text", "who sends"))), "local.env": "SENDER=me\n", "tables.json": stock, "items.json": `{"stock": [{"sku": "A1"}]}`, "flags": "--x\n",
	})
	p, err := load(t, Options{EnvFiles: []string{"local.env"}, Schemas: []string{"tables.json"}, Items: []string{"items.json"}, Flags: "flags"})
	if err != nil {
		t.Fatal(err)
	}
	write(t, root, map[string]string{"local.env": "SENDER=you\n"})
	if c, _ := awaitRebuild(t, p); c.Functions[0].Env["SENDER"] != "you" || c.Problems != nil || c.Notes != nil || c.Renewed != nil {
		t.Errorf("%+v", c)
	}
	for _, invalid := range [][2]string{{"OTHER=1\n", "SENDER="}, {"nonsense\n", "local.env"}} {
		write(t, root, map[string]string{"local.env": invalid[0]})
		if c, _ := awaitRebuild(t, p); c.Functions[0].Env["SENDER"] != "you" || len(c.Problems) != 1 || !strings.Contains(c.Problems[0], invalid[1]) {
			t.Errorf("%s: %+v", invalid[0], c)
		}
	}
	write(t, root, map[string]string{"local.env": "SENDER=you\n", "items.json": `{"shop-orders": [{"id": "1"}]}`})
	if c, _ := awaitRebuild(t, p); len(c.Problems) != 1 || !strings.Contains(c.Problems[0], `items.json: unknown table "shop-orders"`) {
		t.Errorf("%+v", c)
	}
	write(t, root, map[string]string{"tables.json": strings.Replace(stock, `"S"`, `"N"`, 1) + orders, "flags": "--y \n"})
	c, _ := awaitRebuild(t, p)
	if len(c.Tables) != 1 || len(c.Items["shop-orders"]) != 1 || *c.Tables[0].TableName != "shop-orders" || len(c.Notes) != 2 || !strings.HasPrefix(c.Notes[0], "flags changed") || !strings.HasPrefix(c.Notes[1], "table stock has different keys") {
		t.Errorf("%+v", c)
	}
}

func TestRebuildWatchesEmbedsAndLocalModules(t *testing.T) {
	slow.SkipIfShort(t)
	other := t.TempDir()
	write(t, other, map[string]string{"go.mod": "module example.com/other\n\ngo 1.26\n", "other.go": "package other\n\nconst Text = `one`\n"})
	source := strings.Replace(mainSource("", jobJSON("a")), "import \"example.com/shop/start\"", "import (\n\t_ \"embed\"\n\t\"example.com/other\"\n\t\"example.com/shop/start\"\n)\n\n//go:embed mail.txt\nvar mail string", 1)
	root := module(t, map[string]string{
		"a/main.go": strings.Replace(source, "{ start", "{ println(mail, other.Text); start", 1), "a/mail.txt": "Dear Ann\n",
		"go.mod": "module example.com/shop\n\ngo 1.26\n\nrequire example.com/other v0.0.0\n\nreplace example.com/other => " + other + "\n",
	})
	p, err := load(t, Options{})
	if err != nil {
		t.Fatal(err)
	}
	p.loader.watchDependencies(t.Context())
	write(t, root, map[string]string{"a/mail.txt": "Dear Bob\n"})
	if c, _ := awaitRebuild(t, p); !slices.Equal(c.Renewed, []string{"a"}) {
		t.Errorf("an embedded file: %+v", c)
	}
	write(t, other, map[string]string{"other.go": "package other\n\nconst Text = `two`\n"})
	if c, _ := awaitRebuild(t, p); !slices.Equal(c.Renewed, []string{"a"}) {
		t.Errorf("another module: %+v", c)
	}
}

// describeBinary runs a binary and returns its job description.
func describeBinary(t *testing.T, program string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "description")
	cmd := exec.CommandContext(t.Context(), program)
	cmd.Env = []string{describe.File + "=" + file}
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
	text, err := os.ReadFile(file)
	if err != nil {
		t.Error(err)
	}
	return string(text)
}
