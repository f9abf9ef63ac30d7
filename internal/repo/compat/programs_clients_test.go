//go:build compat

package compat

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"regexp"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/solotick/solotick/lockkit/dynamotest"
)

// A clientSample is a Python or Node.js handler, and the number of effects that one tick must have.
type clientSample struct {
	file     string
	settings string // further fields of SOLOTICK_SPEC
	adopted  bool   // the handler reads the schedule's event
	effects  int    // requests to the mail API, or the rows of a table
	dynamoDB string // the table, if it is in DynamoDB
	postgres string // the table, if it is in PostgreSQL
}

const (
	longJob     = `, "finishWithin": "6h"`
	partitioned = longJob + `, "partitions": 2`
)

// Each list of users, customers and products has two entries. The tick's interval has the end of one day and one month.
var clientSamples = []clientSample{
	{file: "asynchronous.py", effects: 2},
	{file: "concurrent.mjs", effects: 2},
	{file: "daily.py", settings: longJob, effects: 1},
	{file: "daily.mjs", settings: longJob, effects: 1},
	{file: "monthly.py", settings: longJob, effects: 2, dynamoDB: "fees"},
	{file: "postgres.py", effects: 2, postgres: "statements"},
	{file: "postgres.mjs", effects: 2, postgres: "statements"},
	{file: "scan.py", settings: partitioned, effects: 2},
	{file: "scan.mjs", settings: partitioned, effects: 2},
	{file: "staging.py", effects: 2, postgres: "prices"},
	{file: "tenants.py", effects: 4},
	{file: "tenants.mjs", effects: 4},
	{file: "tokens.py", effects: 2},
	{file: "tokens.mjs", effects: 2},
	{file: "image.py", adopted: true},
	{file: "first_function.py", adopted: true},
	{file: "first_long_job.py", settings: longJob, effects: 1, dynamoDB: "statements"},
	{file: "app.py", effects: 2, dynamoDB: "statements"},
	{file: "reminders.mjs", effects: 2},
}

var handler = regexp.MustCompile(`(def|function) handler\(`)

// clientProject returns the release's Python and Node.js samples in one directory.
func clientProject(t *testing.T) tree {
	t.Helper()
	release := upgradedRelease(t)
	files := tree{
		"image.py":          release["examples/image/app.py"],
		"first_function.py": release.block(t, "docs/first-function.md", "<!-- file: src/app.py -->"),
		"first_long_job.py": release.block(t, "docs/first-function.md", "<!-- file: long job/src/app.py -->"),
		"app.py":            release.block(t, "docs/long-jobs.md", "```python"),
		"reminders.mjs":     release.block(t, "docs/jobs.md", "```js"),

		// The manual leaves these modules to its reader.
		"reports.py": "def publish_report(tick: object) -> None: ...\n",
		"shop.mjs": `export const listCustomers = () => [[{ id: "1" }, { id: "2" }], null];
			export const sendReminder = () => fetch(process.env.MAIL_URL ?? "", { method: "POST" });`,
	}
	files.save(t, release, "docs/testing.md", "test_app.py")
	for _, dir := range []string{"examples/python", "examples/node", "functions/mail-digest", "functions/orders-export"} {
		maps.Copy(files, release.under(dir))
	}
	return files
}

// toolVariable returns a variable that the scripts in .ci set.
func toolVariable(t *testing.T, name string) string {
	t.Helper()
	value := os.Getenv(name)
	if value == "" {
		t.Fatalf("%s is not set: run this test with make compat", name)
	}
	return value
}

func link(t *testing.T, target, name string) {
	t.Helper()
	if err := os.Symlink(target, name); err != nil {
		t.Fatal(err)
	}
}

func TestReleasedClientSamplesWork(t *testing.T) {
	t.Parallel()
	files := clientProject(t)
	for _, sample := range clientSamples {
		files[sample.file+".json"] = `{"name": "sample", "schedule": "cron(0 12 * * ? *)"` + sample.settings + "}"
	}
	for name, text := range files {
		hasOwnTests := name == "digest.py" || name == "export.mjs"
		if handler.MatchString(text) && files[name+".json"] == "" && !hasOwnTests {
			t.Errorf("add %s to clientSamples", name)
		}
	}

	// These functions declare no variables, and get the whole file.
	files[".env"] = "USERS=a,b\nUSER_POOL=a_1\nUSER_POOLS=a_1,b_1\nFIRST_DAY=2026-05-31\nFIRST_MONTH=2026-05\n"
	dir := files.write(t)
	link(t, toolVariable(t, "RUNTIME_LIBRARIES")+"/node_modules", dir+"/node_modules")
	cli := build(t)

	for _, sample := range clientSamples {
		t.Run(sample.file, func(t *testing.T) {
			t.Parallel()
			if got := sample.run(t, cli, dir); got != sample.effects {
				t.Errorf("got %d effects, want %d", got, sample.effects)
			}
		})
	}
}

// run delivers a tick to the sample on Lambda's runtime client, and returns the number of effects.
func (s clientSample) run(t *testing.T, cli, dir string) int {
	t.Helper()
	var mails atomic.Int32
	api := httptest.NewServer(fakeAPI(&mails))
	defer api.Close()
	db := shopTables(t)
	tables := httptest.NewServer(db)
	defer tables.Close()

	const tick = "2026-06-01T12:00:00Z"
	module, language, _ := strings.Cut(s.file, ".")
	runtime := toolVariable(t, map[string]string{"py": "RUNTIME_PYTHON", "mjs": "RUNTIME_NODEJS"}[language])
	args := []string{"sample", "--command", s.file + ".json=" + runtime + " " + module + ".handler", "--from", tick, "--to", tick}
	if s.adopted {
		args = append(args, "--keep-event")
	}

	database := ""
	if strings.Contains(string(readFile(t, dir, s.file)), "DATABASE_URL") {
		database = shopDatabase(t)
	}

	for _, variable := range []string{
		"PYTHONPATH=" + pythonLibraries(t), "DATABASE_URL=" + database, "TABLE=statements",
		"MAIL_URL=" + api.URL + "/mail", "SUPPLIER_URL=" + api.URL, "AWS_ENDPOINT_URL_COGNITO_IDENTITY_PROVIDER=" + api.URL,
		"SOLOTICK_PARTITIONED=" + strconv.FormatBool(s.settings == partitioned),
	} {
		args = append(args, "--env", variable)
	}
	invoke(t, cli, dir, []string{"DYNAMODB_ENDPOINT=" + tables.URL}, args...)

	switch {
	case s.dynamoDB != "":
		return len(scan(t, db, s.dynamoDB))
	case s.postgres != "":
		return query[int](t, database, "SELECT count(*) FROM "+s.postgres)[0]
	default:
		return int(mails.Load())
	}
}

// fakeAPI counts mails. Any other request gets a response that suits both Cognito's ListUsers and the supplier.
func fakeAPI(mails *atomic.Int32) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if path.Base(r.URL.Path) == "mail" {
			mails.Add(1)
		}
		_, _ = io.WriteString(w, `{"Users": [{"Username": "a"}, {"Username": "b"}],
			"products": [{"id": "a", "cents": 1}, {"id": "b", "cents": 2}], "more": false}`)
	}
}

func shopTables(t *testing.T) *dynamotest.DB {
	t.Helper()
	db := dynamotest.New()
	for table, sortKey := range map[string]string{"users": "", "customers": "", "statements": "", "fees": "month"} {
		if err := dynamotest.CreateTable(t.Context(), db.Client(), table, "id", sortKey); err != nil {
			t.Fatal(err)
		}
	}

	const person = `{"id": {"S": "%d"}, "optIn": {"BOOL": true}, "balance": {"N": "5"}, "price": {"N": "9"}, "firstMonth": {"S": "2026-01"}}`
	people := []json.RawMessage{fmt.Appendf(nil, person, 1), fmt.Appendf(nil, person, 2)}
	put(t, db, "users", people)
	put(t, db, "customers", people)
	return db
}

// shopDatabase creates a PostgreSQL schema with the samples' tables, and returns its URL.
func shopDatabase(t *testing.T) string {
	t.Helper()
	return newSchema(t, `
		CREATE TABLE customers AS SELECT id::bigint, 100 AS balance FROM generate_series(1, 2) id;
		CREATE TABLE statements (customer_id bigint, tick timestamptz, balance bigint, UNIQUE (customer_id, tick));
		CREATE TABLE staged_prices (tick timestamptz, part int, product text, cents bigint, PRIMARY KEY (tick, part, product));
		CREATE TABLE prices (tick timestamptz, product text, cents bigint, PRIMARY KEY (tick, product))`)
}

func pythonLibraries(t *testing.T) string {
	t.Helper()
	return toolVariable(t, "RUNTIME_LIBRARIES") + "/python"
}

func TestReleasedSAMAppWorks(t *testing.T) {
	t.Parallel()
	files := tree{".env": "UNDECLARED=1\n"}
	files.save(t, upgradedRelease(t), "docs/first-function.md", "src/app.py", "template.yaml")
	dir := files.write(t)
	link(t, path.Dir(path.Dir(toolVariable(t, "PYTHON"))), dir+"/.venv")

	invoke(t, build(t), dir, nil, "export")
}

// These tests run the handlers of mail-digest, orders-export and the manual on the clients' FakeRun.
func TestReleasedClientTestsPass(t *testing.T) {
	t.Parallel()
	files := tree{}
	for name, text := range clientProject(t) {
		files["project/"+name] = text
	}
	dir := files.write(t)

	// Node.js finds the client in the project, and the AWS SDK in the project's parent.
	link(t, path.Dir(path.Dir(strings.Fields(toolVariable(t, "RUNTIME_NODEJS"))[1])), dir+"/node_modules")
	if err := os.CopyFS(dir+"/project/node_modules/solotick", os.DirFS(repository+"/clients/node")); err != nil {
		t.Fatal(err)
	}

	output(t, dir+"/project", "env", "PYTHONPATH="+checkout(t)+"/clients/python", "AWS_DEFAULT_REGION=us-east-1",
		"AWS_ACCESS_KEY_ID=local", "AWS_SECRET_ACCESS_KEY=local", "sh", "-ec", `
		"$PYTHON" -B -m unittest test_digest
		"$PYTHON" -B -c 'import test_app; test_app.test_reports_once_after_last_page()'
		"$NODE" --test export.test.mjs`)
}
