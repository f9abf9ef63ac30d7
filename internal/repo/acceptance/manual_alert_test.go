package acceptance

import (
	"errors"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/readme"
	"github.com/solotick/solotick/internal/repo/simulation"
)

// varyingText matches the parts of a message that depend on timing: a log stream's ID, the time left, and any number.
var varyingText = regexp.MustCompile(`[0-9a-f]{32}|(\d+[ms] )+left|\d+`)

// The example has the kind of job that the Go guides create: a long job in a project stack.
func TestManualShowsRealAlertAndWhy(t *testing.T) {
	t.Parallel()
	options := simulation.Options{CLI: simulatedCLI, Stack: true, Start: time.Date(2026, 12, 26, 1, 45, 0, 0, time.UTC)}

	simulation.Run(t, options, func(s *simulation.Installation) {
		report := s.Deploy(&simulation.Function{
			Name: "report", Runtime: simulation.GoStack, Schedule: simulation.Nightly, Spec: `{"finishWithin":"1h"}`,
		})
		report.Fails = true
		report.Err = errors.New("the ledger is closed")
		s.Pass(30 * time.Minute)

		alert := s.WantMessages("report is failing")
		_, command, _ := strings.Cut(alert, "Run: ")
		command, _, _ = strings.Cut(command, "\n")
		why := s.Want(exitFailed, command).Stdout

		asInManual := strings.NewReplacer("--stack solotick", "--stack shop", " --endpoint-url http://127.0.0.1", "")
		for name, printed := range map[string]string{"alert": alert, "why": why} {
			got := asInManual.Replace(strings.TrimSpace(printed))
			want := readme.Block(t, "../../../docs/operations.md", "output: "+name)
			if varyingText.ReplaceAllString(got, "") != varyingText.ReplaceAllString(want, "") {
				t.Errorf("replace the on-call guide's %s output with:\n%s", name, got)
			}
		}
	})
}
