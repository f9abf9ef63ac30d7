package loopback

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

// statuses returns the responses of Guard and GuardAPI to a request.
func statuses(t *testing.T, method, host string, header http.Header) (all [2]int) {
	t.Helper()
	for i, guard := range []func(http.Handler) http.Handler{Guard, GuardAPI} {
		r, w := httptest.NewRequestWithContext(t.Context(), method, "/", nil), httptest.NewRecorder()
		r.Host, r.Header = host, header
		called := false
		guard(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { called = true })).ServeHTTP(w, r)
		if all[i] = w.Code; called != (w.Code == http.StatusOK) {
			t.Errorf("status %d, but handler called: %t", w.Code, called)
		}
	}
	return all
}

func TestGuardsCheckHost(t *testing.T) {
	for want, hosts := range map[int][]string{
		http.StatusOK:                 {"127.0.0.1:7070", "localhost:7070", "localhost", "[::1]:7070", "[::1]", "127.0.0.2", ""},
		http.StatusMisdirectedRequest: {"example.com", "localhost.example.com:7070", "127.0.0.1.example.com", "192.168.0.1:7070", "0.0.0.0:7070", ":7070"},
	} {
		for _, host := range hosts {
			if got := statuses(t, http.MethodGet, host, nil); got != [2]int{want, want} {
				t.Errorf("Host %q: got %v, want %d", host, got, want)
			}
		}
	}
}

func TestGuardsCheckOrigin(t *testing.T) {
	const ok, forbidden = http.StatusOK, http.StatusForbidden
	for _, c := range []struct {
		method, header, value string
		want                  [2]int
	}{
		{http.MethodGet, "Sec-Fetch-Site", "cross-site", [2]int{ok, forbidden}},
		{http.MethodGet, "Origin", "http://example.com", [2]int{ok, forbidden}},
		{http.MethodPost, "Sec-Fetch-Site", "same-origin", [2]int{ok, forbidden}},
		{http.MethodPost, "Sec-Fetch-Site", "same-site", [2]int{forbidden, forbidden}},
		{http.MethodPost, "Origin", "http://example.com", [2]int{forbidden, forbidden}},
		{http.MethodPost, "Sec-Fetch-Mode", "cors", [2]int{ok, ok}}, // Node.js's fetch sends this header
	} {
		if got := statuses(t, c.method, "127.0.0.1:7070", http.Header{c.header: {c.value}}); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
