// Package sdkcheck finds the AWS SDK modules in a Go binary that do not work with solotick.
//
// Importing solotick raises the SDK's core module, but not the service modules that solotick does not
// require. Service modules from before 15 November 2023 compile with that core, and then fail every
// request; see https://github.com/aws/aws-sdk-go-v2/issues/2370.
package sdkcheck

import (
	"cmp"
	"fmt"
	"runtime/debug"
	"slices"
	"strings"
)

const (
	version1      = "github.com/aws/aws-sdk-go"
	configModule  = "github.com/aws/aws-sdk-go-v2/config"
	servicePrefix = "github.com/aws/aws-sdk-go-v2/service/"
)

// Outdated returns a warning with the remedy if a binary that imports solotick has service modules
// whose requests fail. Otherwise it returns "". The build information may be nil.
func Outdated(binary *debug.BuildInfo) string {
	if binary == nil {
		return ""
	}
	var names, upgrades []string
	for _, m := range binary.Deps {
		used := cmp.Or(m.Replace, m) // the version of a fork or a directory says nothing
		if service, ok := strings.CutPrefix(m.Path, servicePrefix); ok && used.Path == m.Path && isOutdated(service, used.Version) {
			names, upgrades = append(names, service+" "+used.Version), append(upgrades, m.Path+"@latest")
		}
	}
	if names == nil {
		return ""
	}
	return fmt.Sprintf(`requests through the AWS SDK's %s fail with errors such as "not found: ComputePayloadHash", because solotick needs a newer SDK core. To upgrade, run: go get %s`,
		strings.Join(names, " and "), strings.Join(upgrades, " "))
}

func isOutdated(service, version string) bool {
	for entry := range strings.FieldsSeq(firstWorking) {
		if name, first, _ := strings.Cut(entry, "="); name == service {
			used := numbers(version)
			return used != nil && slices.Compare(used, numbers("v1."+first)) < 0
		}
	}
	return false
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

// HasOldConfig reports whether a binary contains a version 2 of the SDK that ignores AWS_ENDPOINT_URL.
// A binary that imports solotick never does.
func HasOldConfig(binary *debug.BuildInfo) bool {
	return slices.ContainsFunc(binary.Deps, func(m *debug.Module) bool {
		return m.Path == configModule && m.Replace == nil && slices.Compare(numbers(m.Version), numbers("v1.21.0")) < 0
	})
}
