//go:build starter

package starter

import (
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/base/shell"
	"github.com/solotick/solotick/internal/repo/readme"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

const testingGuide = "../../../docs/testing.md"

// This test follows the testing guide's steps for DynamoDB Local, with another server.
func TestLaterStepsIntegrationSuite(t *testing.T) {
	const handler = "functions/refill/main.go"
	u, _ := newDeveloper(t)
	db := dynamotest.New()
	commits := u.useExternalDynamoDB(db)

	u.sh("solotick new refill && cd refill")
	for _, path := range []string{"jobs/refill.go", handler, "tables.json"} {
		u.save(path, readme.Block(u, goGuide, "file: "+path)+"\n")
	}
	clone, err := filepath.Abs("../../..")
	u.must(err)
	copySample, suite, _ := strings.Cut(readme.Block(u, testingGuide, "commands: job on DynamoDB Local"), "\n")
	u.sh(strings.Replace(copySample, "CLONE", shell.Line(clone), 1))

	u.subtest("without up", (*user).checkSuiteNeedsUp)

	u.sh(suite + " -count=2")
	if got := commits.Load(); got != 4 {
		t.Errorf("the server got %d commits, want 4: two tests, twice", got)
	}

	u.subtest("crash", (*user).checkReadmeCrashCommand)

	u.replace(handler, `"context"`, `$0; "log"; "os"`)
	u.replace(handler, `return run\.Commit`, `if os.Getenv("BUG") == "fatal" { log.Fatal("no quota configured") }
		if since, tick, _ := run.Interval(); os.Getenv("BUG") == "idle" || tick.Sub(since).Hours() != 24 { return nil }
		$0`)
	u.subtest("handler uses its interval", func(u *user) { u.sh(suite + " -count=2") })

	u.subtest("handler does nothing", func(u *user) {
		u.save("solotick.flags", "--env BUG=idle\n")
		if out := u.wantFailure(suite, "want 100"); strings.Count(out, "want 100") != 2 {
			u.Errorf("want both tests to fail:\n%s", out)
		}
	})
	u.subtest("handler exits", func(u *user) {
		u.save("solotick.flags", "--env BUG=fatal\n")
		if out := u.wantFailure(suite, "no quota configured"); strings.Count(out, "0 of 1, invocations: 1\n") != 2 {
			u.Errorf("want both tests to fail without a retry or a timeout:\n%s", out)
		}
	})

	tables, err := db.Client().ListTables(t.Context(), &dynamodb.ListTablesInput{})
	u.must(err)
	if len(tables.TableNames) > 0 {
		t.Errorf("the server still has the tables %v", tables.TableNames)
	}
}

// checkSuiteNeedsUp runs the sample as an editor does, in a shell that can have real credentials.
func (u *user) checkSuiteNeedsUp() {
	const test = " go test -tags e2e -count=1 ./e2e"

	var requests atomic.Int64
	recorder := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		requests.Add(1)
		w.WriteHeader(http.StatusBadRequest) // the SDK does not retry this status
	}))
	defer recorder.Close()
	u.env = append(u.env, "AWS_ENDPOINT_URL="+recorder.URL, "DYNAMODB_ENDPOINT=")

	for _, variables := range []string{"AWS_SECRET_ACCESS_KEY=other", "AWS_SECRET_ACCESS_KEY=other SOLOTICK_STACK=local"} {
		u.wantFailure(variables+test, "solotick up")
		if got := requests.Swap(0); got != 0 {
			u.Errorf("%s: the tests sent %d requests, want 0", variables, got)
		}
	}

	u.wantFailure("AWS_SECRET_ACCESS_KEY=local"+test, "PutItem")
	if requests.Load() == 0 {
		u.Error("with the key of solotick up, no request reached the server, so this test proves nothing")
	}
}

// checkReadmeCrashCommand runs the generated README's command on a handler that writes.
func (u *user) checkReadmeCrashCommand() {
	command := regexp.MustCompile("solotick invoke [^`]*--crash").FindString(u.read("README.md"))
	if command == "" {
		u.Fatal("the README does not name --crash")
	}

	if out := u.sh("env -u DYNAMODB_ENDPOINT " + command + " --schema tables.json 2>&1"); !strings.Contains(out, "recovered") {
		u.Error("the job did not recover from a crash")
	}
}

// useExternalDynamoDB serves db at DYNAMODB_ENDPOINT, and counts the transactions that it receives.
func (u *user) useExternalDynamoDB(db http.Handler) *atomic.Int64 {
	var transactions atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.Header.Get("X-Amz-Target"), ".TransactWriteItems") {
			transactions.Add(1)
		}
		db.ServeHTTP(w, r)
	}))
	u.Cleanup(server.Close)

	u.env = append(u.env, "DYNAMODB_ENDPOINT="+server.URL)
	return &transactions
}
