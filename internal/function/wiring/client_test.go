package wiring

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge"

	"github.com/solotick/solotick/events"
)

// AWS can repeat all signed headers, including the session token, in a signature mismatch
// error.
func TestErrorOmitsSessionToken(t *testing.T) {
	sent := 0
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("X-Amz-Security-Token") == "hunter2" && strings.Contains(r.Header.Get("Authorization"), "Signature=") {
			sent++
		}
		w.Header().Set("X-Amzn-Errortype", "InvalidSignatureException")
		w.WriteHeader(http.StatusBadRequest)
		_ = json.NewEncoder(w).Encode(map[string]string{
			"__type": "InvalidSignatureException",
			"message": fmt.Sprintf("The request signature we calculated does not match the signature you provided.\n\nThe Canonical String for this request should have been\n'POST\n/\n\nauthorization:%s\nx-amz-security-token:%s\n'\n",
				r.Header.Get("Authorization"), r.Header.Get("X-Amz-Security-Token")),
		})
	}))
	defer server.Close()
	app, err := loadApp(map[string]string{"SOLOTICK_EVENT_BUS": "jobs", "AWS_ENDPOINT_URL": server.URL, "AWS_SESSION_TOKEN": "hunter2"})
	if err != nil {
		t.Fatal(err)
	}
	_, reading := app.Locks.State(t.Context(), "report")
	publishing := app.Bus.Publish(t.Context(), events.Gap{Header: events.Header{Job: "report", At: time.Now()}})
	for what, err := range map[string]error{"DynamoDB": reading, "EventBridge": publishing} {
		if err == nil || !strings.Contains(err.Error(), "signature we calculated does not match") || strings.Contains(err.Error(), "hunter2") || strings.Contains(err.Error(), "Signature=") {
			t.Errorf("%s: %v", what, err)
		}
	}
	if sent < 2 {
		t.Errorf("%d requests included the token", sent)
	}
}

// recorder is an HTTP client that records a request without sending it.
type recorder struct{ request *http.Request }

func (r *recorder) Do(request *http.Request) (*http.Response, error) {
	r.request = request
	return &http.Response{StatusCode: http.StatusOK, Header: http.Header{}, Body: http.NoBody}, nil
}

func TestClientsUseSDKSettings(t *testing.T) {
	const fips, dualStack = "AWS_USE_FIPS_ENDPOINT", "AWS_USE_DUALSTACK_ENDPOINT"
	profiles := filepath.Join(t.TempDir(), "config")
	const profile = "use_fips_endpoint=true\naws_access_key_id=PROFILE\naws_secret_access_key=profile\n"
	if err := os.WriteFile(profiles, []byte("[default]\n"+profile+"[profile prod]\n"+profile), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, test := range map[string]struct {
		env  map[string]string
		host string
	}{
		"default profile is ignored": {map[string]string{}, "SERVICE.us-east-1.amazonaws.com"},
		"named profile is ignored":   {map[string]string{"AWS_PROFILE": "prod"}, "SERVICE.us-east-1.amazonaws.com"},
		"FIPS":                       {map[string]string{fips: "true"}, "SERVICE-fips.us-east-1.amazonaws.com"},
		"FIPS with missing profile":  {map[string]string{fips: "true", "AWS_PROFILE": "missing"}, "SERVICE-fips.us-east-1.amazonaws.com"},
		"dual-stack":                 {map[string]string{dualStack: "true"}, "SERVICE.us-east-1.api.aws"},
		"custom endpoint overrides": {
			map[string]string{fips: "true", dualStack: "true", "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS": "true", "AWS_ENDPOINT_URL": "http://127.0.0.1:8000"}, "127.0.0.1:8000",
		},
	} {
		t.Run(name, func(t *testing.T) {
			env := map[string]string{"AWS_REGION": "us-east-1", "AWS_CONFIG_FILE": profiles, "AWS_PROFILE": "", fips: "", dualStack: ""}
			maps.Copy(env, test.env)
			for name, value := range env {
				t.Setenv(name, value)
			}
			var s settings
			if err := read(environment(env), s.connection()); err != nil {
				t.Fatal(err)
			}
			cfg, err := s.awsConfig()
			if err != nil {
				t.Fatal(err)
			}
			var table, bus recorder
			if _, err := (settings{}).client(environment(env)).ListTables(t.Context(), nil, func(o *dynamodb.Options) { o.HTTPClient = &table }); err != nil {
				t.Fatal(err)
			}
			if _, err := s.eventBridgeClient(cfg).ListRules(t.Context(), nil, func(o *eventbridge.Options) { o.HTTPClient = &bus }); err != nil {
				t.Fatal(err)
			}
			for service, r := range map[string]*http.Request{"dynamodb": table.request, "events": bus.request} {
				if want := strings.ReplaceAll(test.host, "SERVICE", service); r.URL.Host != want {
					t.Errorf("host = %s, want %s", r.URL.Host, want)
				}
				if signature := r.Header.Get("Authorization"); !strings.Contains(signature, "Credential=AKIDEXAMPLE/") {
					t.Errorf("%s is not signed with the environment's key: %s", service, signature)
				}
			}
		})
	}
}

func TestLoadRejectsInvalidSDKSetting(t *testing.T) {
	t.Setenv("AWS_USE_FIPS_ENDPOINT", "maybe")
	if _, err := loadApp(nil); err == nil || !strings.Contains(err.Error(), "AWS_USE_FIPS_ENDPOINT=maybe") {
		t.Errorf("got %v, want an error with the variable and its value", err)
	}
}
