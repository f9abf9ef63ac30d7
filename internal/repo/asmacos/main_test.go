package main

import (
	"encoding/json"
	"maps"
	"os"
	"testing"
)

func TestOverlaySelectsMacOSSources(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{
		"common.go":   "package p",
		"a_linux.go":  "package p",
		"a_darwin.go": "package p",
		"other.go":    "//go:build !linux\n\npackage p",
		"neither.go":  "//go:build !unix\n\npackage p",
		"branch.go":   `package p; var a, b = runtime.GOOS != "linux", "/proc/1"`,
	} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	read := func(path string) []byte {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return text
	}

	if err := write("out"); err != nil {
		t.Fatal(err)
	}
	var got overlay
	if err := json.Unmarshal(read("out/overlay.json"), &got); err != nil {
		t.Fatal(err)
	}
	for path, file := range got.Replace {
		if file != "" {
			got.Replace[path] = string(read(file))
		}
	}

	want := map[string]string{
		"a_linux.go": "",
		"a_macos.go": "package p",
		"other.go":   "\n\npackage p",
		"branch.go":  `package p; var a, b = runtime.GOOS != "darwin", "/noproc/1"`,
	}
	if !maps.Equal(got.Replace, want) {
		t.Errorf("got %q, want %q", got.Replace, want)
	}
}
