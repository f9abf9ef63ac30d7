//go:build adoption

package adoption

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/repo/readme"
)

// The command needs the Git history, which the quick suite may lack.
func TestChangelogFindsRemovedPages(t *testing.T) {
	command := readme.Block(t, "../../CHANGELOG.md", "commands: earlier steps")
	out, err := exec.CommandContext(t.Context(), "sh", "-c", command).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", command, err, out)
	}
	if want := "These steps upgrade from commit `87882620`"; !strings.Contains(string(out), want) {
		t.Errorf("%s does not print %q", command, want)
	}
}
