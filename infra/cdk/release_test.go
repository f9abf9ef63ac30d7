package cdk_test

import (
	"strings"
	"testing"

	"github.com/solotick/solotick/infra/cdk"
)

func TestReleaseMismatches(t *testing.T) {
	for _, c := range []struct{ function, module, constructs, want string }{
		{"v0.9.0", "v0.9.2", "v0.9.1", ""},
		{"", "v0.9.0", "v0.9.0", ""},
		{"v0.9.0", "", "", ""},
		{"v0.8.0", "v0.9.0", "v0.9.0", "go get github.com/solotick/solotick@v0.9.0 in the function's module"},
		{"v0.9.0", "v0.8.0", "v0.8.0", "go get github.com/solotick/solotick/infra@v0.9.0 in the module of the CDK app"},
		{"v0.9.0", "v0.9.0", "v0.8.0", "go get github.com/solotick/solotick/infra@v0.9.0 in the module of the CDK app"}, // one go.mod
	} {
		got := strings.Join(cdk.ReleaseMismatches(c.function, c.module, c.constructs), "\n")
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%+v: %q", c, got)
		}
	}
}
