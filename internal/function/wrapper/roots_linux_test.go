package wrapper_test

import (
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

// The certificate file is a named pipe, so that the test sees when the wrapper reads it.
func TestWrapperLoadsRootCertificatesBeforeFirstEvent(t *testing.T) {
	t.Parallel()
	pipe := filepath.Join(t.TempDir(), "roots.pem")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	var read atomic.Bool
	go func() {
		writer, err := os.OpenFile(pipe, os.O_WRONLY, 0) // waits for a reader
		read.Store(err == nil)
		writer.Close()
	}()
	f := adopted(t, time.Minute, "SSL_CERT_FILE="+pipe, "DYNAMODB_ENDPOINT=https://127.0.0.1:1")
	mustEcho(t, f, `{"version": "2.0", "routeKey": "GET /", "requestContext": {"http": {"method": "GET"}}}`)
	if !read.Load() {
		t.Error("the wrapper served an event before it loaded the root certificates")
	}
}
