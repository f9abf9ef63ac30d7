// Asmacos writes a build overlay with which Linux compiles the source files for macOS. The overlay
// also selects the runtime.GOOS branches for macOS, and hides /proc. It is derived from the build
// constraints, so a new file needs no entry here.
//
// It also writes time zone files whose names have the wrong case, because macOS ignores case in file names.
//
// Run it in the module's root:
//
//	go run ./internal/repo/asmacos DIR
//	ZONEINFO=$PWD/DIR/zoneinfo go test -count=1 -overlay DIR/overlay.json ./...
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"go/build"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// needLinux lists the files that must see the real system.
var needLinux = []string{
	"internal/dev/lambda/function.go",      // the tests start Linux executables
	"internal/toolkit/group/group_unix.go", // unlike macOS, a container may not reap orphans
}

var (
	constraint = regexp.MustCompile(`(?m)^//go:build .*`)
	comparison = regexp.MustCompile(`runtime\.GOOS [!=]= "\w+"`)
	swapSystem = strings.NewReplacer(`"linux"`, `"darwin"`, `"darwin"`, `"linux"`)
	// The number is the FIONREAD ioctl of macOS, which Linux would reject.
	swapKernel = strings.NewReplacer(`"/proc`, `"/noproc`, "0x4004667f", "syscall.TIOCINQ")
)

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: asmacos DIR")
		os.Exit(2)
	}

	dir := os.Args[1]
	if err := errors.Join(write(dir), writeZones(filepath.Join(dir, "zoneinfo"))); err != nil {
		fmt.Fprintln(os.Stderr, "asmacos:", err)
		os.Exit(1)
	}
}

// overlay is the format of the go command's -overlay flag.
type overlay struct {
	Replace map[string]string // an empty value hides the file
	dir     string
}

// write stores overlay.json and its files in dir.
func write(dir string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}

	o := overlay{Replace: map[string]string{}, dir: dir}
	err := filepath.WalkDir(".", func(path string, _ fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case filepath.Ext(path) != ".go", filepath.Base(filepath.Dir(path)) == "asmacos", slices.Contains(needLinux, path):
			return nil
		case strings.HasPrefix(path, "."), strings.Contains(path, "node_modules/"), strings.Contains(path, "testdata/"):
			return nil
		}
		return o.add(path)
	})
	if err != nil {
		return err
	}

	text, err := json.Marshal(o)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, "overlay.json"), text, 0o644)
}

// add hides, adds or rewrites a source file, if macOS would treat it differently.
func (o overlay) add(path string) error {
	onLinux, linuxErr := compiledOn("linux", path)
	onMacOS, macErr := compiledOn("darwin", path)
	source, readErr := os.ReadFile(path)
	if err := errors.Join(linuxErr, macErr, readErr); err != nil {
		return err
	}

	text := swapKernel.Replace(string(source))
	text = comparison.ReplaceAllStringFunc(text, swapSystem.Replace)

	switch {
	case onLinux && !onMacOS:
		o.Replace[path] = ""
	case onMacOS && !onLinux:
		name := strings.ReplaceAll(path, "_darwin", "_macos") // the suffix is also a constraint
		return o.put(name, constraint.ReplaceAllString(text, ""))
	case onMacOS && text != string(source):
		return o.put(path, text)
	}
	return nil
}

func (o overlay) put(path, text string) error {
	file := filepath.Join(o.dir, fmt.Sprintf("%d.txt", len(o.Replace))) // ./... would match a .go file
	o.Replace[path] = file
	return os.WriteFile(file, []byte(text), 0o644)
}

func compiledOn(system, path string) (bool, error) {
	target := build.Default
	target.GOOS = system
	return target.MatchFile(filepath.Split(path))
}
