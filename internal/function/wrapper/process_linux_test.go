package wrapper_test

import (
	"os"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/repo/wrappertest"
)

// This runtime leaves the process group that the emulator kills, so only Pdeathsig can end it.
func TestRuntimeDiesWithWrapperOutsideSandbox(t *testing.T) {
	t.Parallel()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}

	setup := lambda.Function{
		Bootstrap: self,
		Args:      []string{"wrapper", self, "detached runtime"},
		Env:       map[string]string{"SOLOTICK_SPEC": job},
		Timeout:   time.Minute,
	}
	withoutLogStream(&setup)

	checkRuntimeDiesWithWrapper(t, wrappertest.New(t, setup))
}
