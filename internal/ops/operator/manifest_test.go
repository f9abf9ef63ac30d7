package operator_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/ops/connect"
	"github.com/solotick/solotick/internal/ops/operator"
)

func TestOpenStackWithoutManifestNamesFix(t *testing.T) {
	parameterStore := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		io.WriteString(w, `{"Parameters": []}`)
	}))
	defer parameterStore.Close()
	isolateConfig(t, parameterStore.URL)

	for stack, fixes := range map[string][]string{
		"shop":            {"--stack", "cdk.NewManifest", "--table"},
		installation.Name: {" install`"},
	} {
		_, err := operator.OpenStack(t.Context(), connect.Access{Endpoint: parameterStore.URL}, stack, "jane")
		if err == nil {
			t.Fatalf("%s: got no error", stack)
		}
		for _, fix := range fixes {
			if !strings.Contains(err.Error(), fix) {
				t.Errorf("the error lacks %s: %v", fix, err)
			}
		}
	}
}

func TestMissingInstallationNamesProjectStacksFirst(t *testing.T) {
	parameterStore := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if request, _ := io.ReadAll(r.Body); strings.Contains(string(request), `"`+manifest.Root+`"`) {
			io.WriteString(w, `{"Parameters": [{"Name": "`+manifest.Root+`/shop/jobs/refill"}]}`)
			return
		}
		io.WriteString(w, `{"Parameters": []}`)
	}))
	defer parameterStore.Close()
	isolateConfig(t, parameterStore.URL)

	_, err := operator.OpenStack(t.Context(), connect.Access{Endpoint: parameterStore.URL}, installation.Name, "operator")
	if err == nil || !regexp.MustCompile("shop.*--stack.*--region.* install`").MatchString(err.Error()) {
		t.Errorf("got %v, want the stack's name and then the advice to install", err)
	}
}
