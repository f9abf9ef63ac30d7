package readme

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

func TestTestingGuideShowsRealTest(t *testing.T) {
	const source = "integration/samples/expire/main_test.go"
	code, err := os.ReadFile("../../../" + source)
	if err != nil {
		t.Fatal(err)
	}

	if excerpt := Block(t, "../../../docs/testing.md", "excerpt: "+source); !strings.Contains(string(code), excerpt) {
		t.Errorf("%s does not contain the guide's code:\n%s", source, excerpt)
	}
}

// Without the Makefile's flags, a function is about twice as large.
func TestLambdaBuildsUseMakefileFlags(t *testing.T) {
	want := regexp.MustCompile(`FUNCTION := .*(go build .*)`).FindStringSubmatch(readAll(t, "Makefile"))
	if want == nil {
		t.Fatal("the Makefile does not define FUNCTION")
	}

	text := readAll(t, "README.md", "docs/*.md", "*/README.md", "infra/template/README.md", "internal/dev/starter/template/Makefile.tmpl")
	builds := regexp.MustCompile(`GOOS=linux.*go build.*|go build.*bootstrap.*`).FindAllString(text, -1)
	if len(builds) == 0 {
		t.Fatal("found no build command")
	}
	for _, build := range builds {
		if !strings.Contains(build, want[1]) {
			t.Errorf("got %s, want %s", build, want[1])
		}
	}
}
