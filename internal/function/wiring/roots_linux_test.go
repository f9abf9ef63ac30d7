package wiring

import (
	"crypto/x509"
	"encoding/pem"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// Go reads the root certificates once per process, so the test runs in a child process.
func TestClientLoadsRootCertificatesDuringInit(t *testing.T) {
	file := os.Getenv("TEST_ROOTS")
	if file == "" {
		dir := t.TempDir()
		file = filepath.Join(dir, "roots.pem")
		child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
		child.Env = append(os.Environ(), "TEST_ROOTS="+file, "SSL_CERT_FILE="+file, "SSL_CERT_DIR="+dir)
		if out, err := child.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		return
	}
	server := httptest.NewTLSServer(nil)
	defer server.Close()
	if err := os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, value := range map[string]string{
		"AWS_REGION":                "eu-central-1",
		"AWS_ACCESS_KEY_ID":         "test",
		"AWS_SECRET_ACCESS_KEY":     "test",
		"AWS_ENDPOINT_URL_DYNAMODB": server.URL,
	} {
		t.Setenv(name, value)
	}
	Client()
	if err := os.Remove(file); err != nil {
		t.Fatal(err)
	}
	if _, err := server.Certificate().Verify(x509.VerifyOptions{}); err != nil {
		t.Errorf("the roots were not loaded during init: %v", err)
	}
}
