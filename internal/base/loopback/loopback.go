// Package loopback recognizes loopback addresses and protects the servers that listen on them.
//
// Browsers let any website send requests to a loopback address, either directly or through a
// host name that resolves to that address (DNS rebinding). [Guard] and [GuardAPI] reject such
// requests. They do not authenticate clients: any local process can still connect.
package loopback

import (
	"net"
	"net/http"
	"strings"
)

// Is reports whether host, given without a port, is a loopback address.
func Is(host string) bool {
	return host == "localhost" || net.ParseIP(host).IsLoopback()
}

// Guard rejects requests for a host that is not a loopback address, and cross-origin requests
// that can change state. It accepts any GET request, so that links to a web page work.
func Guard(next http.Handler) http.Handler {
	return checkHost(http.NewCrossOriginProtection().Handler(next))
}

// GuardAPI is like [Guard], but rejects every request from a browser. Use it if GET requests
// change state, as in Lambda's Runtime API.
func GuardAPI(next http.Handler) http.Handler {
	return checkHost(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Sec-Fetch-Site") != "" || r.Header.Get("Origin") != "" {
			http.Error(w, "this port does not accept requests from a browser", http.StatusForbidden)
			return
		}
		next.ServeHTTP(w, r)
	}))
}

func checkHost(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		name, _, err := net.SplitHostPort(r.Host)
		if err != nil {
			name = strings.Trim(r.Host, "[]")
		}
		// A browser always sends the header, but an HTTP/1.0 client may omit it.
		if r.Host != "" && !Is(name) {
			http.Error(w, "invalid Host header: must be localhost, 127.0.0.1 or [::1]", http.StatusMisdirectedRequest)
			return
		}
		next.ServeHTTP(w, r)
	})
}
