package solotick_test

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/describe"
)

const tick = "2026-12-01T01:00:00Z"

// ServeHTTP notes who comes.
func (f *function) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	f.mu.Lock()
	f.peers[r.RemoteAddr] = true
	f.mu.Unlock()
	f.db.ServeHTTP(w, r)
}

func TestOneCallMakesAFunction(t *testing.T) {
	f := deploy(t, "with a table", map[string]string{"STOCK_TABLE": "stock"})
	answer, said := f.invoke(tick)
	if answer.FunctionError != "" || !strings.Contains(string(answer.Payload), `"outcome":"completed"`) {
		t.Fatalf("%s %s\n%s", answer.Payload, answer.ErrorMessage, strings.Join(said, "\n"))
	}
	counted := f.db.Item("stock", map[string]types.AttributeValue{"id": &types.AttributeValueMemberS{Value: "runs"}})
	if runs, is := counted["runs"].(*types.AttributeValueMemberN); !is || runs.Value != "1" {
		t.Errorf("the work has written %v", counted)
	}
	if len(f.peers) != 1 {
		t.Errorf("the lock and the work have %d connections, expected that they share one", len(f.peers))
	}
}

// The line that metrics are made of is the same whatever the function and its work log.
func TestTheLineOfARunDependsOnNoLogger(t *testing.T) {
	for _, env := range []map[string]string{
		{"AWS_LAMBDA_LOG_FORMAT": "Text"},
		{"AWS_LAMBDA_LOG_FORMAT": "JSON", "AWS_LAMBDA_LOG_LEVEL": "ERROR"},
	} {
		answer, said := deploy(t, "with a logger of its own", env).invoke(tick)
		if !strings.Contains(answer.ErrorMessage, "no ladder") {
			t.Fatalf("%+v", answer)
		}
		found := 0
		for _, raw := range said {
			var line map[string]any
			if json.Unmarshal([]byte(raw), &line) == nil && line["message"] == "run ended" {
				found++
				if line["outcome"] != "failed" || line["job"] != "stock-count" || line["requestId"] != answer.RequestID || line["level"] == nil {
					t.Errorf("%v: %s", env, raw)
				}
			}
		}
		text := strings.Join(said, "\n")
		has(t, text, "msg=counting")
		if found != 1 || strings.Contains(text, "shelf counted") != (env["AWS_LAMBDA_LOG_LEVEL"] == "") {
			t.Errorf("%v: %d lines of the run in:\n%s", env, found, text)
		}
	}
}

func TestStartNamesEverythingThatIsWrong(t *testing.T) {
	answer, said := deploy(t, "with mistakes", map[string]string{
		"SOLOTICK_LOCK_TABLE": "", "SUPPLIER_URL": "supplier.example", "SOLOTICK_SPEC": `{"Leas": 1}`,
	}).invoke(tick)
	if answer.FunctionError == "" {
		t.Errorf("it runs: %+v", answer)
	}
	has(t, strings.Join(said, "\n"), `the function of job "stock-count" cannot start`,
		`Schedule is "daily"`, "the work is nil", "SOLOTICK_LOCK_TABLE is not set",
		`SUPPLIER_URL is "supplier.example" (not a URL with http or https and a host): expected the URL of the supplier's prices`,
		`SOLOTICK_SPEC is "{\"Leas\": 1}"`, `unknown field "Leas"`)
}

func TestNumbersCanBeReplaced(t *testing.T) {
	long := deploy(t, "with a table", map[string]string{"STOCK_TABLE": "stock", "SOLOTICK_SPEC": `{"Lease": 50000000000}`})
	if answer, _ := long.invoke(tick); !strings.Contains(answer.ErrorMessage, "lease 50s") {
		t.Errorf("a lease of 50 s in a function with a minute: %+v", answer)
	}
	for text, want := range map[string]string{
		`{"lease": "5 s"}`: "expected a duration", `{"lease": "1ns"}`: "Lease is 1ns", `{}x`: "or remove it to run with the job's own numbers",
	} {
		code, said := started(t, "with a table", "SOLOTICK_SPEC="+text)
		if code != 1 {
			t.Errorf("%s: exit code %d", text, code)
		}
		has(t, said, want)
	}
}

func TestOutsideLambdaItSaysWhatItIs(t *testing.T) {
	code, said := started(t, "with a table")
	if code != 1 {
		t.Errorf("exit code %d", code)
	}
	has(t, said, "the Lambda function of the job stock-count, cron(0 2 * * ? *) Europe/Berlin", "solotick up", "solotick invoke stock-count")
	code, said = started(t, "with mistakes")
	if code != 1 || strings.Contains(said, "solotick up") {
		t.Errorf("exit code %d", code)
	}
	has(t, said, `Schedule is "daily"`, "the work is nil")
}

func TestAToolIsToldWhatItIs(t *testing.T) {
	file := filepath.Join(t.TempDir(), "description.json")
	code, said := started(t, "with everything", describe.File+"="+file)
	if code != 0 || said != "" {
		t.Fatalf("exit code %d: %s", code, said)
	}
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var got describe.Program
	if err := json.Unmarshal(text, &got); err != nil {
		t.Fatal(err)
	}
	want := describe.Program{Version: 1, Job: stockCount, Variables: []describe.Variable{
		{Name: "STOCK_TABLE", Kind: describe.Table, Want: "the name or ARN of the table with the stock"},
		{Name: "SUPPLIER_URL", Kind: describe.URL, Want: "the URL of the supplier's prices, with http or https and without a user or a fragment"},
		{Name: "SENDER", Kind: describe.Text, Want: "the sender of the reminders"},
	}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got\n%+v, expected\n%+v", got, want)
	}

	code, said = started(t, "with everything", describe.File+"="+filepath.Join(file, "nowhere"))
	if code != 1 {
		t.Errorf("exit code %d", code)
	}
	has(t, said, "cannot be described in the file of SOLOTICK_DESCRIBE", "nowhere")
	broken := filepath.Join(t.TempDir(), "broken.json")
	code, said = started(t, "with mistakes", describe.File+"="+broken)
	if _, err := os.Stat(broken); code != 1 || !os.IsNotExist(err) {
		t.Errorf("a job that is not valid is described: exit code %d, %v", code, err)
	}
	has(t, said, `Schedule is "daily"`)
}

// A program that is asked what it is has no credentials. One that connects all the same
// hears it at once.
func TestWhoConnectsBeforeTheCallHearsWhatIsMissing(t *testing.T) {
	begin := time.Now()
	code, said := started(t, "connects too early")
	if code != 3 || time.Since(begin) > 5*time.Second {
		t.Errorf("exit code %d after %s", code, time.Since(begin))
	}
	has(t, said, "AWS_ACCESS_KEY_ID is not set", "AWS_REGION is not set")
}
