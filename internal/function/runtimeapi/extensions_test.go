package runtimeapi_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/solotick/solotick/internal/function/runtimeapi"
)

// The tests in integration/runtimes use AWS's emulator, which accepts every subscription.
func TestExtensionOutlivesRuntime(t *testing.T) {
	var initialized atomic.Bool
	polls, events := make(chan string), make(chan string)
	lambda := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		switch {
		case r.Method == http.MethodGet:
			polls <- r.Header.Get("Lambda-Extension-Identifier")
			_, _ = io.WriteString(w, <-events)
		case initialized.Load():
			w.WriteHeader(http.StatusForbidden)
		default:
			w.Header().Set("Lambda-Extension-Identifier", "id-"+r.Header.Get("Lambda-Extension-Name"))
			_, _ = w.Write(body)
		}
	}))
	defer lambda.Close()
	client := runtimeapi.NewClient(lambda.Listener.Addr().String())
	call := func(request, header, value, want string) {
		t.Helper()
		method, path, _ := strings.Cut(request, " ")
		r, w := httptest.NewRequestWithContext(t.Context(), method, path, strings.NewReader("settings")), httptest.NewRecorder()
		r.Header.Set("Lambda-Extension-"+header, value)
		runtimeapi.NewServer(client, 0).ServeHTTP(w, r)
		if got := fmt.Sprint(w.Code, " ", w.Header().Get("Lambda-Extension-Identifier"), " ", w.Body); got != want {
			t.Errorf("%s: got %q, want %q", request, got, want)
		}
	}
	const register, subscribe = "POST /2020-01-01/extension/register", "PUT /2022-07-01/telemetry"
	setUp := func() {
		call(register, "Name", "agent", "200 id-agent settings")
		call(subscribe, "Identifier", "id-agent", "200 id- settings")
	}
	setUp()
	initialized.Store(true)
	for _, event := range []string{"first", "second"} {
		client.RuntimeEnded()
		if id := <-polls; id != "id-agent" {
			t.Errorf("polled for %q", id)
		}
		events <- event
		setUp()
		call("GET /2020-01-01/extension/event/next", "Identifier", "id-agent", "200  "+event)
		call(register, "Name", "agent", "403  ")
		call(register, "Name", "other", "403  ")
	}
}
