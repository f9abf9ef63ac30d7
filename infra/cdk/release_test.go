package cdk_test

import (
	"strings"
	"testing"

	"github.com/solotick/solotick/infra/cdk"
	"github.com/solotick/solotick/internal/repo/golden"
)

func TestReleaseMismatches(t *testing.T) {
	for _, c := range []struct {
		function, module, constructs string
		mismatch                     bool
	}{
		{"v0.9.0", "v0.9.2", "v0.9.1", false},
		{"", "v0.9.0", "v0.9.0", false},
		{"v0.9.0", "", "", false},
		{"v0.8.0", "v0.9.0", "v0.9.0", true},
		{"v0.9.0", "v0.8.0", "v0.8.0", true},
		{"v0.9.0", "v0.9.0", "v0.8.0", true}, // the function and the CDK app are in the same module
	} {
		got := strings.Join(cdk.ReleaseMismatches(c.function, c.module, c.constructs), "\n")
		if c.mismatch {
			golden.Text(t, got, c.function, c.module, c.constructs)
		}
		if (got != "") != c.mismatch {
			t.Errorf("%+v: %q", c, got)
		}
	}
}
