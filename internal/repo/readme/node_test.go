package readme

import (
	"encoding/json"
	"regexp"
	"testing"
)

// The minimum is the oldest version that the CDK supports. Lambda's runtimes and the Node.js client
// have their own versions, which this test ignores.
func TestMinimumNodeVersionsAgree(t *testing.T) {
	var manifest struct {
		Engines struct {
			Node string `json:"node"`
		} `json:"engines"`
	}
	if err := json.Unmarshal([]byte(readAll(t, "package.json")), &manifest); err != nil {
		t.Fatal(err)
	}

	minimum := regexp.MustCompile(`Node(?:\.js)? (\d+) or (?:later|newer)`)
	for _, pattern := range []string{
		"README.md", "CONTRIBUTING.md", "docs/*.md", "Makefile", "infra/cdk/doc.go",
		"internal/dev/project/*.go", "internal/dev/starter/template/README.md.tmpl",
	} {
		statements := minimum.FindAllStringSubmatch(readAll(t, pattern), -1)
		if len(statements) == 0 {
			t.Errorf("%s names no minimum version of Node.js", pattern)
		}
		for _, statement := range statements {
			if ">="+statement[1] != manifest.Engines.Node {
				t.Errorf("%s requires %s, but package.json requires %s", pattern, statement[0], manifest.Engines.Node)
			}
		}
	}
}
