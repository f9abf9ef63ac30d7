package endpoint

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/solotick/solotick/lockkit/fence"
)

// startRelay returns the URL of a relay to a service, and channels with its calls and errors.
func startRelay(t *testing.T, service *httptest.Server) (string, <-chan Call, <-chan error) {
	t.Helper()
	origin, err := url.Parse(service.URL)
	if err != nil {
		t.Fatal(err)
	}

	calls, failures := make(chan Call, 10), make(chan error, 10)
	relay := httptest.NewServer(New(nil, "locks", func(c Call) { calls <- c }).Relay(Relay{
		Origin:      origin,
		Sender:      func(token int64) string { return fmt.Sprint("run-", token) },
		Unreachable: func(err error) { failures <- err },
	}))
	t.Cleanup(relay.Close)
	return relay.URL, calls, failures
}

func sendFenced(t *testing.T, method, address string, token int64) (response string, err error) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, address, strings.NewReader("body"))
	if err != nil {
		t.Fatal(err)
	}
	fence.SetToken(r, token)

	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	return string(body), err
}

func TestRelayReportsOnlyFencedWrites(t *testing.T) {
	service := httptest.NewServer(fence.Handler(&fence.MemoryStore{}, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // the handler has buffered it
		fmt.Fprintf(w, "http://%s%s %s", r.Host, r.URL, body)
	})))
	defer service.Close()
	relay, calls, _ := startRelay(t, service)

	for _, method := range []string{http.MethodGet, http.MethodPut} {
		got, err := sendFenced(t, method, relay+"/a?b=c", 7)
		if want := relay + "/a?b=c body"; err != nil || got != want {
			t.Errorf("%s: the service got %q, %v; want %q", method, got, err, want)
		}
	}
	if _, err := sendFenced(t, http.MethodPut, relay+"/a", 6); err != nil {
		t.Fatal(err)
	}

	if len(calls) != 2 {
		t.Fatalf("%d calls, want the two writes", len(calls))
	}
	if c := <-calls; c.Caller != "run-7" || c.ErrorCode != "" || c.Stale {
		t.Errorf("accepted write = %+v", c)
	}
	if c := <-calls; c.Caller != "run-6" || !c.Stale {
		t.Errorf("stale write = %+v", c)
	}
}

func TestRelayInventsNoResponse(t *testing.T) {
	service := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	defer service.Close()
	relay, calls, failures := startRelay(t, service)

	if got, err := sendFenced(t, http.MethodPut, relay, 7); err == nil {
		t.Errorf("got the response %q, want an error", got)
	}
	if len(failures) != 1 || len(calls) != 0 {
		t.Errorf("%d failures and %d calls, want only one failure", len(failures), len(calls))
	}
}

// A signature can cover the host, the query and any header.
func TestRelayKeepsSignedParts(t *testing.T) {
	signedParts := func(r *http.Request) string {
		return fmt.Sprint(r.Host, r.URL.RequestURI(), r.Header["X-Forwarded-For"], r.Header["Forwarded"])
	}
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, signedParts(r)) }))
	defer service.Close()
	relay, _, _ := startRelay(t, service)

	r, err := http.NewRequestWithContext(t.Context(), http.MethodPut, relay+"//a%2Fb?z=1;y=2&a=100%", http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("X-Forwarded-For", "192.0.2.1")
	r.Header.Set("Forwarded", "for=192.0.2.1")
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()

	if got, err := io.ReadAll(resp.Body); err != nil || string(got) != signedParts(r) {
		t.Errorf("the service got %q, %v; want %q", got, err, signedParts(r))
	}
}
