//go:build adoption

package adoption

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/repo/readme"
)

// The commands need the Git history, which the quick suite may lack.
func TestChangelogFindsRemovedPages(t *testing.T) {
	headings := map[string]string{"earlier notes": "# Upgrade notes", "template migration": "## Migrate to the installation"}
	for name, heading := range headings {
		command := readme.Block(t, "../../CHANGELOG.md", "commands: "+name)
		out, err := exec.CommandContext(t.Context(), "sh", "-c", command).CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", command, err, out)
		}
		if !strings.Contains(string(out), heading+"\n") {
			t.Errorf("%s does not print %q", command, heading)
		}
	}
}
