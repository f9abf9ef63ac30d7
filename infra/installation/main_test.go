package main

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/aws/jsii-runtime-go"
)

func TestEmbeddedTemplatesAreCurrent(t *testing.T) {
	defer jsii.Close()
	dir := t.TempDir()
	if err := run([]string{dir}); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"solotick.template.json", "probe.template.json"} {
		want, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		got, err := os.ReadFile(filepath.Join("../../internal/ops/install/templates", name))
		if err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s is out of date: run make install-templates (%v)", name, err)
		}
		if len(want) > 50_000 || bytes.Contains(want, []byte("cdk-")) {
			t.Errorf("%s has %d bytes: it must fit in a request and must not need the CDK bootstrap", name, len(want))
		}
	}
}
