//go:build starter

package starter

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/solotick/solotick/internal/base/shell"
	"github.com/solotick/solotick/internal/repo/readme"
)

// followDailyRecipe builds the manual's daily report in a new project, and makes it miss three nights.
func (u *user) followDailyRecipe() {
	const page = "../../../docs/recipes.md"
	u.dir = u.TempDir()
	u.sh("solotick new report && cd report")

	u.replace("jobs/report.go", `var Report .*`, readme.Block(u, page, "file: jobs/report.go"))
	handler := readme.Block(u, page, "file: functions/report/main.go")
	u.save("functions/report/main.go", handler)

	out := u.sh(readme.Block(u, page, "commands: three missed nights") + " 2>&1")
	_, logs, _ := strings.Cut(out, "Job logs are in ")
	logs, _, _ = strings.Cut(logs, "\n")
	got := strings.Fields(u.sh(shell.Line("sed", "-n", `/"requestId"/s/.*"key":"\([^"]*\)".*/\1/p`, filepath.Join(logs, "report.log"))))
	if want := "report/2026-06-01 report/2026-06-02 report/2026-06-03 report/2026-06-04 report/2026-06-05"; strings.Join(got, " ") != want {
		u.Errorf("the JSON lines with a request ID report %v, want %s", got, want)
	}

	u.save("functions/report/main_test.go", readme.Block(u, page, "file: functions/report/main_test.go"))
	u.checkRecipeTest(handler)
}

// checkRecipeTest verifies that the recipe's test sends no real report, and that it finds bugs in the handler.
func (u *user) checkRecipeTest(handler string) {
	const file = "functions/report/main.go"
	if out := u.sh("go test -v ./..."); strings.Contains(out, "report sent") {
		u.Error("the test called sendReport")
	}

	for bug, send := range map[string]string{
		"a missing day":       `if run.Tick.Sub(day.End).Hours() > 24 { return nil }; $0`,
		"a key with the tick": `return r.send(ctx, day, "report/"+day.Key+run.Tick.String())`,
	} {
		u.save(file, handler)
		u.replace(file, `return r\.send.*`, send)
		if out := u.sh("go test ./... | grep ', want ' || true"); !strings.Contains(out, "sent [report/") {
			u.Errorf("the test did not find %s", bug)
		}
	}
}

// replace replaces the matches of a regular expression in a file of the project.
func (u *user) replace(path, pattern, replacement string) {
	u.Helper()
	text, err := os.ReadFile(filepath.Join(u.dir, path))
	if err != nil {
		u.Fatal(err)
	}
	u.save(path, regexp.MustCompile(pattern).ReplaceAllString(string(text), replacement))
}

func (u *user) save(path, text string) {
	u.Helper()
	if err := os.WriteFile(filepath.Join(u.dir, path), []byte(text), 0o600); err != nil {
		u.Fatal(err)
	}
}
