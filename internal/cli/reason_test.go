package cli

import (
	"testing"

	"github.com/spf13/cobra"
)

func TestEveryCommandRejectsPlaceholderReason(t *testing.T) {
	inVirtualTime(t, testEveryCommandRejectsPlaceholderReason)
}

func testEveryCommandRejectsPlaceholderReason(t *testing.T) {
	w := newWorld(t)
	var commands []*cobra.Command
	for _, cmd := range newRoot(Console{Getenv: w.getenv}).Commands() {
		if cmd.Flags().Lookup("reason") != nil {
			commands = append(commands, cmd)
		}
	}
	if len(commands) < 5 {
		t.Fatalf("only %d commands have --reason", len(commands))
	}

	for _, cmd := range commands {
		for _, reason := range []string{"...", "…", "-", ""} {
			w.want(exitCannotRun, cmd.Name()+" report --reason="+reason, "letter or digit")
		}
	}
	w.want(exitOK, "pause report --reason 維護")
	w.want(exitOK, "resume report --reason 維護")

	w.stdin = "...\n"
	w.want(exitCannotRun, "progress report --close", "letter or digit")
}
