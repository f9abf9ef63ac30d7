package main

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/dev/playground"
	"github.com/solotick/solotick/lockkit/singleton"
)

func TestInvokeGivesADeployedFunctionItsEvent(t *testing.T) {
	w := newWorld(t)
	deployed := "--stack " + testStack + " invoke report"
	w.want(exitOK, deployed, `"outcome":"completed"`, `"tick_source":"schedule"`, "START\n", `\x1binput {"attempt":"1",`)
	if !strings.HasPrefix(w.out, "{") || strings.Count(w.out, "\n") != 1 {
		t.Errorf("want only the response on standard output: %s", w.out)
	}
	w.want(exitOK, deployed+" {}", `"tick_source":"manual"`, "input {}")
	w.want(exitCannot, deployed+" {", "not valid JSON")
	w.want(exitCannot, "--stack "+testStack+" invoke missing", `no job "missing"`)
	w.Works("report", func(context.Context, *singleton.Run) error { return errors.New("disk full\u009b") })
	w.want(exitFailed, deployed+" {}", `"errorMessage":`, `disk full\u009b`)
	t.Chdir(t.TempDir())
	w.wantGolden("outside a module", exitCannot, "invoke report") // invoke ignores SOLOTICK_STACK.
}

func TestInvokeValidatesFlagsBeforeBuilding(t *testing.T) {
	w := newWorld(t)
	t.Chdir(t.TempDir())
	for command, want := range map[string]string{
		"--to 2026-01-01":                   "--to needs --from",
		"--from 2026-02-30":                 `invalid time "2026-02-30"`,
		"--from 2026-01-01 --to x":          `invalid time "x"`,
		"--from 2199-01-01":                 "--from 2199-01-01",
		"{} --from 2026-01-01":              "event ({})",
		"--from 2026-01-01 --profile dev":   playground.ErrDatesWithProfile.Error(),
		"--stack x --from 2026-01-01":       "`solotick run report --from`",
		"--crash --from 2026-01-01":         "--crash and --from",
		"--crash --stack x":                 "--crash and --stack",
		"--from 2026-01-01 --to 2199-01-01": "not in a Go module", // These flags are valid.
	} {
		w.want(exitCannot, "invoke report "+command, want)
	}
}
