// Package version detects version mismatches between the CLI, the library, the CDK constructs
// and a deployed stack.
package version

import (
	"runtime/debug"

	"golang.org/x/mod/semver"
)

// The modules of this repository, which are released together.
const (
	Module     = "github.com/solotick/solotick"
	Constructs = Module + "/infra"
)

// Of returns the version of a module in a binary. It returns "" if the module is absent or was
// built from a local directory.
func Of(binary *debug.BuildInfo, module string) string {
	if binary == nil {
		return ""
	}
	if binary.Main.Path == module {
		if binary.Main.Sum == "" { // Go derived this version from the checkout's last commit.
			return ""
		}
		return binary.Main.Version
	}
	for _, m := range binary.Deps {
		if m.Path != module {
			continue
		}
		if m.Replace != nil {
			m = m.Replace
		}
		if semver.IsValid(m.Version) {
			return m.Version
		}
	}
	return ""
}

// release is set by the linker; see .goreleaser.yaml.
var release string

// Release returns the version of a release binary, or "" for any other build.
func Release() string { return release }

// Own returns the version of a module in the running binary.
func Own(module string) string {
	if release != "" {
		return release
	}
	info, _ := debug.ReadBuildInfo()
	return Of(info, module)
}

// Older reports whether the first version is an earlier release than the second. It ignores
// patch differences and reports false if either version is empty.
func Older(one, other string) bool {
	if one == "" || other == "" {
		return false
	}
	if a, b := semver.MajorMinor(one), semver.MajorMinor(other); a != b || a != "v0.0" {
		return semver.Compare(a, b) < 0
	}
	return semver.Compare(one, other) < 0 // pseudo-versions of commits before the first release
}
