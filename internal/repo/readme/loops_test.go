package readme

import (
	"regexp"
	"testing"
)

// Users add code after a sample's loop, so a sample must check the result even if no code follows.
func TestNoSampleDropsLoopResult(t *testing.T) {
	samples := readAll(t, "README.md", "docs/*.md", "clients/node/index.js", "clients/python/solotick/__init__.py",
		"examples/*/*.py", "examples/*/*.mjs", "functions/*/*.py", "functions/*/*.mjs")
	dropped := regexp.MustCompile(`(?m)^[ /]*(await )?(\w+|solotick\.current\(\)|\(await current\(\)\))\.(items|pages|each)\(.*`)
	for _, line := range dropped.FindAllString(samples, -1) {
		t.Errorf("a sample drops the result of its loop: %s", line)
	}
}
