//go:build adoption

package adoption

import (
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/solotick/solotick/lockkit/dynamotest"
)

// borrowBoto3 lets pytest import boto3 from the functions' Python.
const borrowBoto3 = `export PYTHONPATH=$(python3 -c 'import site; print(site.getsitepackages()[0])')` + "\n"

func TestManualPytestSample(t *testing.T) {
	a := newReader(t)
	a.useLocalEmulator()
	a.writeFile("template.yaml", `Transform: AWS::Serverless-2016-10-31
Resources:
  Reports: {Type: AWS::Serverless::SimpleTable, Properties: {TableName: reports}}
  Report:
    Type: AWS::Serverless::Function
    Properties:
      FunctionName: nightly-report
      Runtime: python3.13
      CodeUri: src/
      Handler: app.handler
      Timeout: 60
      Events:
        Nightly: {Type: Schedule, Properties: {Schedule: "cron(0 2 * * ? *)"}}`)
	a.writeFile("test_report.py", a.sample("testing.md", "file: test_report.py"))

	const report = `boto3.resource("dynamodb").Table("reports").put_item(Item={"id": event["time"]})`
	a.wantPytest(report, "pytest", "2 passed", "exit code 0")

	external := httptest.NewServer(dynamotest.New()) // the account's emulator rejects the dummy key of local runs
	defer external.Close()
	a.Setenv("DYNAMODB_ENDPOINT", external.URL)

	a.wantPytest(report, "pytest && pytest", "2 passed", "exit code 0")
	a.wantPytest("pass", "pytest", "2 failed", "AssertionError", "exit code 1")
	a.wantPytest(`print("no recipients", flush=True); os._exit(1)`, "pytest", "2 failed", "no recipients", "returned non-zero exit status 1", "exit code 1")
}

// wantPytest runs a script under solotick up, for a handler with the given body, and checks the output.
func (a account) wantPytest(body, script string, wants ...string) {
	a.Helper()
	a.writeFile("src/app.py", "import os\nimport boto3\n\ndef handler(event: dict, context: object) -> None:\n    "+body)

	out := a.shell(borrowBoto3 + `set +e
solotick up --listen 127.0.0.1:0 --off all -- sh -c '` + script + `'
echo "exit code $?"`)
	for _, want := range wants {
		if !strings.Contains(out, want) {
			a.Errorf("handler %s: the output lacks %q", body, want)
		}
	}
}

// A plain pytest collects both of the guide's tests, in a shell that can have real credentials.
func TestManualPytestSendsNoRequestWithoutUp(t *testing.T) {
	a := newReader(t)
	_, job, _ := strings.Cut(read(t, "../../docs", "long-jobs.md"), "```python\n")
	job, _, _ = strings.Cut(job, "```")
	a.writeFile("app.py", job)
	a.writeFile("reports.py", "def publish_report(tick): pass")
	for _, name := range []string{"test_app.py", "test_report.py"} {
		a.writeFile(name, a.sample("testing.md", "file: "+name))
	}

	var requests atomic.Int64
	recorder := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		requests.Add(1)
		w.WriteHeader(http.StatusBadRequest) // the SDK does not retry this status
	}))
	defer recorder.Close()
	t.Setenv("AWS_ENDPOINT_URL", recorder.URL)

	client, err := filepath.Abs("../../clients/python")
	a.check(err)
	t.Setenv("CLIENT", client)
	pytest := func(variables string) string {
		return a.shell(borrowBoto3 + `PYTHONPATH=$PYTHONPATH:$CLIENT PYTHONDONTWRITEBYTECODE=1 ` + variables + " pytest --quiet --tb=line || true")
	}

	for _, variables := range []string{"AWS_SECRET_ACCESS_KEY=other", "AWS_SECRET_ACCESS_KEY=other SOLOTICK_STACK=local"} {
		if out := pytest(variables); !strings.Contains(out, "1 passed, 2 skipped") {
			t.Errorf("%s: want the unit test to pass, and the other tests to be skipped", variables)
		}
		if got := requests.Swap(0); got != 0 {
			t.Errorf("%s: the tests sent %d requests, want 0", variables, got)
		}
	}

	pytest("AWS_SECRET_ACCESS_KEY=local")
	if requests.Load() == 0 {
		t.Error("with the key of solotick up, no request reached the server, so this test proves nothing")
	}
}
