package wiring

import (
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/repo/golden"
)

func environment(changes map[string]string) func(string) (string, bool) {
	values := map[string]string{
		"SOLOTICK_LOCK_TABLE":        "locks",
		"AWS_REGION":                 "eu-central-1",
		"AWS_ACCESS_KEY_ID":          "AKIDEXAMPLE",
		"AWS_SECRET_ACCESS_KEY":      "secret",
		"AWS_SESSION_TOKEN":          "session",
		"AWS_LAMBDA_FUNCTION_NAME":   "order-sweeper",
		"AWS_LAMBDA_LOG_STREAM_NAME": "2026/12/01/solotick-prod-nightlyreportFunction9B57F97F-A1B2C3D4E5F6[$LATEST]58419525dade4d17a495dceeeed44708",
	}
	maps.Copy(values, changes)
	return func(name string) (string, bool) {
		value, ok := values[name]
		return value, ok
	}
}

// loadApp loads an App from the test environment with the given changes.
func loadApp(changes map[string]string, own ...Variable) (*App, error) {
	lookup := environment(changes)
	return settings{}.load(lookup, settings{}.client(lookup), own)
}

func TestLoadBuildsApp(t *testing.T) {
	var orders string
	_, err := loadApp(nil, Table("ORDERS", "with the orders", &orders))
	if err == nil || !strings.Contains(err.Error(), "ORDERS is not set") {
		t.Errorf("got %v, want an error about the missing variable ORDERS", err)
	}
	app, err := loadApp(map[string]string{"ORDERS": "orders"}, Table("ORDERS", "with the orders", &orders))
	if err != nil {
		t.Fatal(err)
	}
	if orders != "orders" || app.Locks.Table() != "locks" || app.Logger == nil {
		t.Errorf("orders %q, app %+v", orders, app)
	}
	if got := app.Locks.HolderLabel(); got != "2026/12/01/solotick-prod-nightlyreportFunction9B57F97F-A1B2C3D4E5F6[$LATEST]58419525dade4d17a495dceeeed44708" {
		t.Errorf("holder label = %q, want the log stream name", got)
	}
}

func TestEventsGoToTheBus(t *testing.T) {
	var requests []string
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		requests = append(requests, r.Header.Get("X-Amz-Target")+" "+string(body)+" "+r.UserAgent())
		io.WriteString(w, `{"FailedEntryCount":0,"Entries":[{"EventId":"1"}]}`)
	}))
	defer server.Close()
	app, err := loadApp(map[string]string{"SOLOTICK_EVENT_BUS": "jobs", "AWS_ENDPOINT_URL_EVENTBRIDGE": server.URL})
	if err != nil || len(app.Options()) != 2 {
		t.Fatalf("%d options, %v", len(app.Options()), err)
	}
	if err := app.Bus.Publish(t.Context(), events.Gap{Header: events.Header{Job: "report", At: time.Now()}}); err != nil {
		t.Fatal(err)
	}
	if len(requests) != 1 || !strings.HasPrefix(requests[0], "AWSEvents.PutEvents ") || !strings.Contains(requests[0], `"EventBusName":"jobs"`) || !strings.Contains(requests[0], "app/solotick-58419525dade4d17a495dceeeed44708") {
		t.Errorf("requests: %q", requests)
	}
	if app, err = loadApp(nil); err != nil || app.Bus != nil || len(app.Options()) != 1 {
		t.Errorf("without a bus: %+v, %v", app, err)
	}
}

func TestLoadReportsAllInvalidVariables(t *testing.T) {
	_, err := loadApp(map[string]string{
		"SOLOTICK_LOCK_TABLE":         "",
		"SOLOTICK_LOCK_PARTITION_KEY": "with space",
		"AWS_REGION":                  "Frankfurt",
		"AWS_SECRET_ACCESS_KEY":       "",
		"DYNAMODB_ENDPOINT":           "localhost:8000",
	})
	if err == nil {
		t.Fatal("no error")
	}
	golden.Error(t, err)
}

func TestLoadRejectsInvalidValue(t *testing.T) {
	for _, test := range []struct{ name, value string }{
		{"AWS_LAMBDA_LOG_LEVEL", "LOUD"},
		{"AWS_LAMBDA_LOG_LEVEL", "debug"},
		{"AWS_LAMBDA_LOG_FORMAT", "XML"},
		{"AWS_LAMBDA_LOG_FORMAT", "json"},
		{"DYNAMODB_ENDPOINT", "http://a:1/?x=y"},
		{"DYNAMODB_ENDPOINT", "http://a:1?"},
		{"AWS_ENDPOINT_URL_DYNAMODB", "http://a:1/#x"},
		{"AWS_ENDPOINT_URL", "http://user:hunter2@a:1"},
		{"DYNAMODB_ENDPOINT", "http://user:hunter2%@a:1"},
		{"DYNAMODB_ENDPOINT", "http://:8000"},
	} {
		_, err := loadApp(map[string]string{test.name: test.value})
		golden.Error(t, err, test.name, test.value)
		if err != nil && strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: the error exposes the password: %v", test.name, err)
		}
	}
}

func TestLoadAcceptsLambdaLogSettings(t *testing.T) {
	for name, values := range map[string][]string{
		"AWS_LAMBDA_LOG_LEVEL":  {"", "TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL"},
		"AWS_LAMBDA_LOG_FORMAT": {"", "JSON", "Text", "TEXT"},
	} {
		for _, value := range values {
			if _, err := loadApp(map[string]string{name: value}); err != nil {
				t.Errorf("%s=%s: %v", name, value, err)
			}
		}
	}
}

func TestErrorOmitsSecret(t *testing.T) {
	invalid := Variable{Name: "SECRET", Want: "another", Fix: "change it", Secret: true, Set: func(string) error { return io.EOF }}
	_, err := loadApp(map[string]string{"SECRET": "hunter2"}, invalid)
	if err == nil || strings.Contains(err.Error(), "hunter2") || !strings.Contains(err.Error(), "SECRET (7 bytes") {
		t.Errorf("got %v", err)
	}
}

func TestLoadAppliesLockVariables(t *testing.T) {
	const table = "arn:aws:dynamodb:eu-central-1:123456789012:table/locks"
	app, err := loadApp(map[string]string{
		"SOLOTICK_LOCK_TABLE": table, "SOLOTICK_LOCK_PARTITION_KEY": "id", "SOLOTICK_LOCK_SORT_KEY": "none",
		"SOLOTICK_LOCK_TTL_ATTRIBUTE": "ttl", "AWS_LAMBDA_LOG_STREAM_NAME": "",
	})
	if err != nil {
		t.Fatal(err)
	}

	got := [...]string{app.Locks.Table(), app.PartitionKey, app.SortKey, app.Locks.TTLAttribute(), app.Locks.HolderLabel()}
	if want := [...]string{table, "id", "", "ttl", "order-sweeper"}; got != want {
		t.Errorf("table, keys, TTL attribute and label = %q, want %q", got, want)
	}
}

func TestSettings(t *testing.T) {
	tests := map[string]struct {
		changes map[string]string
		check   func(s settings) bool
	}{
		"no endpoint":            {nil, func(s settings) bool { return s.dynamoDB == "" && s.eventBridge == "" }},
		"endpoint precedence":    {map[string]string{"AWS_ENDPOINT_URL": "http://a:1", "AWS_ENDPOINT_URL_DYNAMODB": "http://b:2/", "DYNAMODB_ENDPOINT": "http://c:3"}, func(s settings) bool { return s.dynamoDB == "http://c:3" && s.eventBridge == "http://a:1" }},
		"the service's endpoint": {map[string]string{"AWS_ENDPOINT_URL": "http://a:1", "AWS_ENDPOINT_URL_DYNAMODB": "http://b:2/"}, func(s settings) bool { return s.dynamoDB == "http://b:2" }},
		"the general endpoint":   {map[string]string{"AWS_ENDPOINT_URL": "http://a:1"}, func(s settings) bool { return s.dynamoDB == "http://a:1" && s.eventBridge == "http://a:1" }},
		"the bus's endpoint":     {map[string]string{"AWS_ENDPOINT_URL_EVENTBRIDGE": "http://b:2/"}, func(s settings) bool { return s.dynamoDB == "" && s.eventBridge == "http://b:2" }},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			var s settings
			if err := read(environment(test.changes), s.variables()); err != nil {
				t.Fatal(err)
			}
			if !test.check(s) {
				t.Errorf("got %+v", s)
			}
		})
	}
}

func TestURLVariable(t *testing.T) {
	for value, want := range map[string]string{
		"https://example.com/document?key=x": "",
		"http://127.0.0.1:8000":              "",
		"example.com":                        "not a URL",
		"ftp://example.com":                  "not a URL",
		"https://example.com:port/":          "not a URL",
		"https://:8000/":                     "not a URL",
		"https://user:hunter2@example.com":   "contains credentials",
		"https://example.com/#part":          "contains a fragment",
	} {
		var got string
		_, err := loadApp(map[string]string{"SOURCE": value}, URL("SOURCE", "to read from", &got))
		if want == "" {
			if err != nil || got != value {
				t.Errorf("%s: %q, %v", value, got, err)
			}
			continue
		}
		if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "must be the URL to read from") || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: got %v, want %s", value, err, want)
		}
	}
}

func TestUserAgentIdentifiesEnvironment(t *testing.T) {
	var agent string
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { agent = r.UserAgent() }))
	defer server.Close()

	app, err := loadApp(map[string]string{"DYNAMODB_ENDPOINT": server.URL})
	if err != nil {
		t.Fatal(err)
	}
	app.Locks.State(t.Context(), "any")
	if want := "app/solotick-58419525dade4d17a495dceeeed44708"; !strings.Contains(agent, want) {
		t.Errorf("user agent = %q, want it to contain %q", agent, want)
	}
}

// A mistyped endpoint must not fall back to AWS.
func TestMisconfiguredClientSendsNothing(t *testing.T) {
	requests := 0
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { requests++ }))
	defer server.Close()
	lookup := environment(map[string]string{"DYNAMODB_ENDPOINT": server.URL, "AWS_ENDPOINT_URL": "127.0.0.1:8000"})
	_, err := settings{}.client(lookup).ListTables(t.Context(), nil)
	if err == nil || !strings.Contains(err.Error(), `invalid AWS_ENDPOINT_URL "127.0.0.1:8000"`) || requests > 0 {
		t.Errorf("%d requests, %v", requests, err)
	}
	// A missing variable that the client does not need, such as the lock table, must not block
	// requests. Load reports such variables.
	lookup = environment(map[string]string{"DYNAMODB_ENDPOINT": server.URL, "SOLOTICK_LOCK_TABLE": ""})
	if _, _ = (settings{}).client(lookup).ListTables(t.Context(), nil); requests == 0 {
		t.Error("a missing lock table blocked the request")
	}
}
