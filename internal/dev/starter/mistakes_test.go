//go:build starter

package starter

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/solotick/solotick/internal/base/shell"
	"github.com/solotick/solotick/internal/repo/readme"
)

// variantTests is a variant's copy of main_test.go, which another package can import.
const variantTests = "crash.go"

// A variant is a copy of a job in the guide's project, with one edit.
type variant struct {
	name, job, file      string
	pattern, replacement string
	symptom              string // of the crash test's failure, or empty if the test must pass
}

// Each handler's own mistakes are here. The tests of postgres.Outbox cover those that it rules out.
func variants() []variant {
	const (
		work      = "work.go"
		yesterday = "time.Now().Truncate(24*time.Hour).AddDate(0, 0, -1), time.Now().Truncate(24*time.Hour)"
	)
	return []variant{
		{"unchanged totals", "totals", "", "", "", ""},
		{"locked rows omitted", "shop", work, `deleted == 0`, "false", "could still hold a lock"},
		{"deleted early", "shop", work, `now := time\.Now\(\)`, "${0}.Add(12*time.Hour)", "0 expired and 0 live"},
		{"the database's clock", "shop", work, `expires <= \$1`, "expires <= greatest($$1, now())", "uses now()"},
		{"only two pages", "shop", work, `(?s) SKIP LOCKED(.*)deleted > 0`, "${1}page < 1", "1 expired and 1 live"},
		{"never marked", "remind", work, `sent_at = @now`, "sent_at = NULL", "did not mark the row"},
		{"wrong column marked", "remind", work, `sent_at = @now`, "due = due + interval '1 year'", "0 rows are marked"},
		{"only the last hour", "remind", work, `sent_at IS NULL`, "${0} AND due > @now::timestamptz - interval '1 hour'", "sent map[remind/1/"},
		{"missing grant", "remind", "grants.sql", `, UPDATE`, "", "add the grant to grants.sql"},
		{"error of send ignored", "report", work, `return (send\(.*)`, "_ = ${1}\nreturn nil", "sent map[report/2001-01-01:"},
		{"report's day from the clock", "report", work, `(?s)"fmt"(.*)day\.Start, day\.End`, `"fmt"; "time"${1}` + yesterday, "2000-12-31: 1 orders"},
		{"total's day from the clock", "totals", work, `days\[i\]\.Start, days\[i\]\.End`, yesterday, "the total is 1010, want 1111"},
	}
}

func (u *user) plantMistakes() {
	u.addTotals()
	u.testVariants("shop", variants())
}

var testName = regexp.MustCompile(`(?m)^func (Test\w+)\(`)

// linkVariants returns one test binary for all variants, because a link takes longer than most of these tests.
// The TestName of variants[2] is called Test2_TestName there.
func (u *user) linkVariants(module string, variants []variant) (binary string) {
	u.Cleanup(func() { u.removeAll("variants") })

	var imports, tests strings.Builder
	for i, v := range variants {
		fmt.Fprintf(&imports, "import v%d %q\n", i, module+"/"+u.copyJob(i, v))
		for _, name := range testName.FindAllStringSubmatch(u.read(v.dir(i)+"/"+variantTests), -1) {
			fmt.Fprintf(&tests, "func Test%[1]d_%[2]s(t *testing.T) { v%[1]d.%[2]s(t) }\n", i, name[1])
		}
	}
	u.save("variants/all_test.go", "package variants\nimport \"testing\"\n"+imports.String()+tests.String())
	binary = filepath.Join(u.TempDir(), "variants.test")
	u.sh(shell.Line("go", "test", "-c", "-vet=off", "-ldflags=-s -w", "-o", binary, "./variants"))
	return binary
}

// testVariants runs the generated tests of each variant.
func (u *user) testVariants(module string, variants []variant, flags ...string) {
	binary := u.linkVariants(module, variants)
	for i, v := range variants {
		u.subtest(v.name, func(u *user) {
			u.Parallel()
			u.dir = filepath.Join(u.dir, v.dir(i))
			test := shell.Line(append([]string{binary, "-test.v", fmt.Sprintf("-test.run=^Test%d_", i)}, flags...)...)

			if v.symptom != "" {
				u.wantFailure(test, v.symptom)
			} else if !strings.Contains(u.sh(test), "--- PASS") {
				u.Error("no test ran")
			}
		})
	}
}

func (v variant) dir(number int) string {
	return fmt.Sprintf("variants/v%d/functions/%s", number, v.job)
}

// copyJob creates a variant's package, beside any SQL files that its test reads. It returns the package's directory.
func (u *user) copyJob(number int, v variant) string {
	u.Helper()
	copies := map[string]string{}
	for name, text := range read(u.T, filepath.Join(u.dir, "functions", v.job)) {
		importable := strings.Replace(name, "main_test.go", variantTests, 1)
		copies[importable] = strings.Replace(text, "package main\n", "package variant\n", 1)
	}
	if existing(u.dir).has(roleFile) {
		for name, text := range read(u.T, filepath.Join(u.dir, schemaDir)) {
			copies["../../"+schemaDir+"/"+name] = text
		}
		for _, name := range []string{flagsFile, roleFile} {
			copies["../../"+name] = u.read(name)
		}
	}

	dir := v.dir(number)
	u.must(write(filepath.Join(u.dir, dir), copies))
	if v.file != "" {
		u.mustReplace(dir+"/"+v.file, v.pattern, v.replacement)
	}
	return dir
}

// addTotals follows the guide's steps for writes that must not repeat.
func (u *user) addTotals() {
	const dir, tables = "functions/totals/", schemaDir + "/totals.sql"
	u.sh("solotick new totals --postgres cleanup")
	u.Cleanup(func() { u.removeAll(dir, tables, "jobs/totals.go", "jobs/totals_test.go") })

	u.mustReplace("jobs/totals.go", `rate\(5 minutes\)`, "cron(0 4 * * ? *)")
	u.save(tables, "CREATE TABLE totals (orders bigint); CREATE TABLE added_days (start timestamptz PRIMARY KEY);")
	u.save(dir+"grants.sql", "GRANT INSERT ON added_days TO jobs; GRANT SELECT ON sample_orders TO jobs; GRANT SELECT, UPDATE ON totals TO jobs;")

	for file, block := range map[string]string{"work.go": "excerpt: integration/samples/increments.go", "main_test.go": "edit: test of totals"} {
		header, _, _ := strings.Cut(u.read(dir+file), "\n)\n")
		u.save(dir+file, header+"\n)\n\n"+readme.Block(u, postgresPage, block)+"\n")
	}
	u.mustReplace(dir+"main.go", `\(Work\)`, "(AddDays)")

	// An editor would correct the imports. Only the mistake uses package time.
	u.mustReplace(dir+"work.go", `\t"errors"\n`, "")
	u.mustReplace(dir+"work.go", `"time"\n(?s)(.*?\n\)\n)`, `"time"; "github.com/solotick/solotick/lockkit/singleton/period"`+"\n${1}var _ time.Time\n")
}
