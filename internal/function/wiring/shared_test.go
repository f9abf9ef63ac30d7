package wiring

import (
	"encoding/pem"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/smithy-go/logging"

	"github.com/solotick/solotick/internal/base/httpclient"
)

func TestWithoutForeignIgnoresOnlyValuesThatCannotWork(t *testing.T) {
	const name, standard = "DYNAMODB_ENDPOINT", "AWS_ENDPOINT_URL"
	for _, c := range []struct {
		name, value             string
		adopted, onLambda, kept bool
	}{
		{name, "undefined", true, false, false},
		{name, "localhost:8000", true, true, false},
		{name, "http://localhost:8000", true, true, false},
		{name, "http://127.0.0.2", true, true, false},
		{name, "http://[::1]:8000", true, true, false},
		{name, "http://0.0.0.0:8000", true, true, false},
		{name, "http://localhost:8000", true, false, true},
		{name, "https://vpce.example", true, true, true},
		{name, "http://localhost:8000", false, true, true},
		{name, "undefined", false, true, true},
		{standard, "undefined", true, true, false},
		{standard, "undefined", true, false, true},
		{standard, "http://localhost:8000", true, true, true},
	} {
		own, warnings := WithoutForeign(map[string]string{c.name: c.value}, c.adopted, c.onLambda)
		if kept := own[c.name] == c.value; kept != c.kept || (len(warnings) > 0) != (kept && c.adopted && c.value != "undefined") {
			t.Errorf("%+v: kept %t, warnings %q", c, kept, warnings)
		}
	}
	for value, want := range map[string]string{"info": "", "WARNING": "", "ERROR": "ERROR"} {
		if own, _ := WithoutForeign(map[string]string{"AWS_LAMBDA_LOG_LEVEL": value}, false, true); own["AWS_LAMBDA_LOG_LEVEL"] != want {
			t.Errorf("%s: got %v", value, own)
		}
	}
}

// sharedClient returns the client of a function whose application has the given variables.
func sharedClient(t *testing.T, variables map[string]string) *dynamodb.Client {
	t.Helper()
	own := map[string]string{"AWS_REGION": "us-east-1", "AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "secret", "AWS_EC2_METADATA_DISABLED": "true"}
	maps.Copy(own, variables)
	for name, value := range own {
		t.Setenv(name, value)
	}
	before := os.Environ()
	client := ClientFrom(own)
	if !slices.Equal(os.Environ(), before) {
		t.Error("the application's environment changed")
	}
	return client
}

func TestClientFromKeepsEndpointDespiteForeignVariable(t *testing.T) {
	for name, value := range map[string]string{
		"AWS_RETRY_MODE": "legacy", "AWS_DEFAULTS_MODE": "fast", "AWS_MAX_ATTEMPTS": "many", "AWS_CA_BUNDLE": "/nowhere.pem",
		"AWS_PROFILE": "absent", "AWS_ACCOUNT_ID_ENDPOINT_MODE": "required",
	} {
		for setting, want := range map[string]string{
			"AWS_USE_FIPS_ENDPOINT":      "dynamodb-fips.us-east-1.amazonaws.com",
			"AWS_USE_DUALSTACK_ENDPOINT": "dynamodb.us-east-1.api.aws",
		} {
			t.Run(name+"/"+setting, func(t *testing.T) {
				var sent recorder
				client := sharedClient(t, map[string]string{name: value, setting: "true"})
				if _, err := client.ListTables(t.Context(), nil, func(o *dynamodb.Options) { o.HTTPClient = &sent }); err != nil {
					t.Fatal(err)
				}
				if got := sent.request.URL.Host; got != want {
					t.Errorf("host = %s, want %s", got, want)
				}
			})
		}
	}
}

func TestClientFromKeepsCABundleDespiteForeignVariable(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "{}") }))
	defer server.Close()
	bundle := filepath.Join(t.TempDir(), "bundle.pem")
	if err := os.WriteFile(bundle, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, value := range map[string]string{"AWS_RETRY_MODE": "legacy", "AWS_PROFILE": "absent"} {
		t.Run(name, func(t *testing.T) {
			client := sharedClient(t, map[string]string{name: value, "AWS_CA_BUNDLE": bundle, "AWS_ENDPOINT_URL": server.URL})
			if _, err := client.ListTables(t.Context(), nil, httpclient.Once); err != nil {
				t.Error(err)
			}
		})
	}
}

// DynamoDB Local sends errors without the header X-Amz-Crc32.
func TestErrorWithoutChecksumLogsNothing(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusBadRequest)
		_, _ = io.WriteString(w, `{"__type": "com.amazonaws.dynamodb.v20120810#ConditionalCheckFailedException"}`)
	}))
	defer server.Close()
	_, err := settings{}.client(environment(map[string]string{"DYNAMODB_ENDPOINT": server.URL})).ListTables(t.Context(), nil, func(o *dynamodb.Options) {
		o.Logger = logging.LoggerFunc(func(_ logging.Classification, format string, args ...any) { t.Errorf(format, args...) })
	})
	if err == nil {
		t.Error("the request succeeded")
	}
}
