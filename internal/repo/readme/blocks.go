package readme

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// Block returns the code block that follows the comment <!-- LABEL --> in a Markdown file,
// without its last newline. Labels have the forms "commands: NAME", "file: PATH",
// "edit: NAME" and "output: NAME". Block fails the test if the file has no such block.
func Block(tb testing.TB, file, label string) string {
	tb.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		tb.Fatal(err)
	}
	found := regexp.MustCompile("(?s)<!-- " + regexp.QuoteMeta(label) + " -->\n```\\w*\n(.*?)\n```\n").FindSubmatch(text)
	if found == nil {
		tb.Fatalf("%s has no block %q", file, label)
	}
	return string(found[1])
}

// Commands returns the lines of the block "commands: NAME", without their comments.
func Commands(tb testing.TB, file, name string) (commands []string) {
	tb.Helper()
	for line := range strings.Lines(Block(tb, file, "commands: "+name)) {
		command, _, _ := strings.Cut(line, " #")
		commands = append(commands, strings.TrimSpace(command))
	}
	return commands
}

// Build compiles a program in the module at the given directory, and returns the executable's
// path. A build overlay adds the program to the module without changing the source tree.
func Build(tb testing.TB, module, program string) string {
	tb.Helper()
	module, err := filepath.Abs(module)
	if err != nil {
		tb.Fatal(err)
	}
	dir := tb.TempDir()
	source := filepath.Join(dir, "main.go")
	overlay := filepath.Join(dir, "overlay.json")
	replace, err := json.Marshal(map[string]any{"Replace": map[string]string{filepath.Join(module, "sample", "main.go"): source}})
	if err != nil {
		tb.Fatal(err)
	}
	for path, content := range map[string][]byte{source: []byte(program), overlay: replace} {
		if err := os.WriteFile(path, content, 0o600); err != nil {
			tb.Fatal(err)
		}
	}
	executable := filepath.Join(dir, "sample")
	build := exec.CommandContext(tb.Context(), "go", "build", "-overlay", overlay, "-ldflags=-s -w", "-o", executable, "./sample")
	build.Dir = module
	if out, err := build.CombinedOutput(); err != nil {
		tb.Fatalf("%v\n%s", err, out)
	}
	return executable
}
