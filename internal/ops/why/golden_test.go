package why_test

import (
	"flag"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "rewrite "+goldenFile)

// goldenFile has one section per test case: a "== name" line, then the printed answer.
const goldenFile = "testdata/answers.golden"

func readGolden(t *testing.T) map[string]string {
	t.Helper()
	data, err := os.ReadFile(goldenFile)
	if err != nil {
		t.Fatal(err)
	}
	answers := map[string]string{}
	for section := range strings.SplitSeq(string(data), "\n== ") {
		name, answer, _ := strings.Cut(section, "\n")
		answers[name] = answer
	}
	return answers
}

func writeGolden(t *testing.T, answers map[string]string) {
	t.Helper()
	var b strings.Builder
	for _, name := range slices.Sorted(maps.Keys(answers)) {
		b.WriteString("\n== " + name + "\n" + answers[name])
	}
	if err := os.WriteFile(goldenFile, []byte(b.String()), 0o600); err != nil {
		t.Fatal(err)
	}
}
