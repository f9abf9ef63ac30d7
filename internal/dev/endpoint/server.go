package endpoint

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/solotick/solotick/internal/base/loopback"
)

// Server is an HTTP server on a loopback address.
type Server struct {
	URL string // without a path

	server  *http.Server
	serving sync.WaitGroup
}

// Serve starts a server. Its errors refer to the address as --listen.
func Serve(ctx context.Context, address string, handler http.Handler) (*Server, error) {
	if err := CheckAddress(address); err != nil {
		return nil, err
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if err != nil {
		return nil, fmt.Errorf("cannot listen on %s (--listen): %w; choose another port, or 0 for a free one", address, err)
	}
	s := &Server{URL: "http://" + listener.Addr().String(), server: &http.Server{Handler: handler, ReadHeaderTimeout: 10 * time.Second}}
	s.serving.Go(func() { _ = s.server.Serve(listener) }) // Close stops it
	return s, nil
}

// CheckAddress rejects a --listen value that is not a loopback address.
func CheckAddress(address string) error {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return fmt.Errorf("invalid --listen %q: must be a loopback address and port, such as 127.0.0.1:0", address)
	}
	if !loopback.Is(host) {
		return fmt.Errorf("invalid --listen %q: must be a loopback address, such as 127.0.0.1:0, because the server is only for local use", address)
	}
	return nil
}

// Close stops the server. Requests in flight get one second to finish.
func (s *Server) Close(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	err := s.server.Shutdown(ctx)
	if err != nil { // a request is still running
		err = s.server.Close()
	}
	s.serving.Wait()
	if errors.Is(err, http.ErrServerClosed) {
		return nil
	}
	return err
}
