package cli

import (
	"io"
	"strings"
	"testing"
)

func TestInvalidFlagValueGetsNoHintAboutDashes(t *testing.T) {
	for line, want := range map[string]string{
		"up --lease 3":                  `"3"`,
		"up --lease":                    "--lease",
		"pause report --for soon":       `"soon"`,
		"exec report --lease 3 -- true": `"3"`,
	} {
		var stderr strings.Builder
		console := Console{Getenv: func(string) string { return "" }, Out: io.Discard, Err: &stderr}
		if code := Run(t.Context(), strings.Fields(line), console); code != exitCannotRun {
			t.Errorf("%s: got the exit code %d, want %d", line, code, exitCannotRun)
		}

		message := stderr.String()
		if !strings.Contains(message, want) {
			t.Errorf("%s: the error lacks %s: %s", line, want, message)
		}
		if strings.Contains(message, "dashes") || strings.Contains(message, " -- ") {
			t.Errorf("%s: got a hint about dashes: %s", line, message)
		}
	}
}
