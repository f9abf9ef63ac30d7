package starter

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// Most services need the kind each, and a reader tries the first kind.
func TestEachIsListedFirst(t *testing.T) {
	firstKind := regexp.MustCompile("(?m)^(?:\\| `|  )(" + strings.Join(Kinds, "|") + ")(?:` \\||  )")
	for _, page := range []string{"postgres.md", "commands.md"} {
		text, err := os.ReadFile("../../../docs/" + page)
		if err != nil {
			t.Fatal(err)
		}
		if match := firstKind.FindStringSubmatch(string(text)); match == nil || match[1] != "each" {
			t.Errorf("the first kind in %s is %q, want each", page, match)
		}
	}
}

func TestEachJobIsWeekly(t *testing.T) {
	root := t.TempDir()
	mustNew(t, root, Job{Name: "digest", Kind: "each"})
	if settings := read(t, root)["digest/jobs/digest.go"]; !strings.Contains(settings, "cron(0 8 ? * MON *)") {
		t.Errorf("want a weekly schedule:\n%s", settings)
	}
}
