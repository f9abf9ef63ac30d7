// Package sdkcheck finds the AWS SDK modules in a Go binary that do not work with solotick.
//
// Importing solotick raises the SDK's core module, but not the service modules that solotick does not
// require. Service modules from before 15 November 2023 compile with that core, and then fail every
// request; see https://github.com/aws/aws-sdk-go-v2/issues/2370.
//
// A function that does not import solotick can also have an older core. Its requests then work, but
// modules from before 1 November 2023 ignore AWS_ENDPOINT_URL, which local runs depend on.
package sdkcheck

import (
	"cmp"
	"fmt"
	"path"
	"runtime/debug"
	"slices"
	"strings"
)

const (
	version1      = "github.com/aws/aws-sdk-go"
	coreModule    = "github.com/aws/aws-sdk-go-v2"
	configModule  = "github.com/aws/aws-sdk-go-v2/config"
	servicePrefix = "github.com/aws/aws-sdk-go-v2/service/"
)

// Outdated returns a warning with the remedy if a binary has service modules whose requests fail.
// Otherwise it returns "". The build information may be nil.
func Outdated(binary *debug.BuildInfo) string {
	if binary == nil || hasOldCore(binary) {
		return ""
	}

	var names, upgrades []string
	for _, m := range binary.Deps {
		if isBefore(m, firstWorkingRelease(m)) {
			names = append(names, label(m))
			upgrades = append(upgrades, m.Path+"@latest")
		}
	}
	if names == nil {
		return ""
	}
	return fmt.Sprintf(`requests through the AWS SDK's %s fail with errors such as "not found: ComputePayloadHash", because the function has a newer SDK core. To upgrade, run: go get %s`,
		strings.Join(names, " and "), strings.Join(upgrades, " "))
}

// IgnoresEndpoint returns a warning with the remedy if a binary has modules of the SDK's version 2
// that ignore AWS_ENDPOINT_URL. Otherwise it returns "". The remedy also fixes what [Outdated] reports.
func IgnoresEndpoint(binary *debug.BuildInfo) string {
	oldCore := hasOldCore(binary)

	var names []string
	for _, m := range binary.Deps {
		oldConfig := m.Path == configModule && isBefore(m, numbers("v1.21.0"))

		// The variable came with a minor release of every service, two weeks before firstWorking. The few
		// services with another minor release in those weeks are reported too. With a newer core, an old
		// service sends no request.
		first := firstWorkingRelease(m)
		oldService := oldCore && first != nil && isBefore(m, first[:2])

		if oldConfig || oldService {
			names = append(names, label(m))
		}
	}
	if names == nil {
		return ""
	}
	return fmt.Sprintf("AWS SDK modules from before November 2023 ignore AWS_ENDPOINT_URL (found: %s), so the function may call AWS, with dummy credentials. To upgrade, run: go get %s/...",
		strings.Join(names, ", "), coreModule)
}

// hasOldCore reports whether a binary has a core module from before 15 November 2023.
func hasOldCore(binary *debug.BuildInfo) bool {
	return slices.ContainsFunc(binary.Deps, func(m *debug.Module) bool {
		return m.Path == coreModule && isBefore(m, numbers("v1.23.0"))
	})
}

// firstWorkingRelease returns a module's version in [firstWorking], or nil if it has no entry.
func firstWorkingRelease(m *debug.Module) []int {
	service, ok := strings.CutPrefix(m.Path, servicePrefix)
	if !ok {
		return nil
	}

	for entry := range strings.FieldsSeq(firstWorking) {
		if name, first, _ := strings.Cut(entry, "="); name == service {
			return numbers("v1." + first)
		}
	}
	return nil
}

// isBefore reports whether a module is known to be older than a release, which may be nil.
func isBefore(m *debug.Module, release []int) bool {
	used := cmp.Or(m.Replace, m)
	if used.Path != m.Path { // the version of a fork or a directory says nothing
		return false
	}

	version := numbers(used.Version)
	return version != nil && slices.Compare(version, release) < 0
}

// label returns a module's short name and version, such as "kms v1.26.1".
func label(m *debug.Module) string {
	return path.Base(m.Path) + " " + cmp.Or(m.Replace, m).Version
}

// numbers returns the three numbers of a version, or nil. It spares functions a semver library.
func numbers(version string) []int {
	n := make([]int, 3)
	if _, err := fmt.Sscanf(version, "v%d.%d.%d", &n[0], &n[1], &n[2]); err != nil {
		return nil
	}
	return n
}

// HasVersion1 reports whether a binary contains version 1 of the SDK, which ignores AWS_ENDPOINT_URL.
func HasVersion1(binary *debug.BuildInfo) bool {
	return slices.ContainsFunc(binary.Deps, func(m *debug.Module) bool { return m.Path == version1 })
}
