package runapi

import (
	"bufio"
	"errors"
	"net"
	"net/http"
	"os"
	"testing"
	"time"
)

func TestConnectionsAboveTheLimitWaitAndAreServed(t *testing.T) {
	const limit = 4
	w := newFixture(t, func(c *Config) { c.MaxConnections = limit })
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, w.server.url+"/run", nil)
	if err != nil {
		t.Fatal(err)
	}
	conns := make([]net.Conn, 3*limit)
	for i := range conns {
		if conns[i], err = new(net.Dialer).DialContext(t.Context(), "tcp", req.Host); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = conns[i].Close() })
	}
	get := func(conn net.Conn, timeout time.Duration) error {
		if err := errors.Join(conn.SetReadDeadline(time.Now().Add(timeout)), req.Write(conn)); err != nil {
			return err
		}
		res, err := http.ReadResponse(bufio.NewReader(conn), req)
		if err != nil {
			return err
		}
		return res.Body.Close()
	}
	last := len(conns) - 1
	if err := get(conns[last], 50*time.Millisecond); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatalf("a connection above the limit did not wait: %v", err)
	}
	for i, conn := range conns[:last] { // the client keeps them all open
		if err := get(conn, time.Minute); err != nil {
			t.Fatalf("connection %d: %v", i, err)
		}
	}
}
