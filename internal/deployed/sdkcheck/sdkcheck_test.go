package sdkcheck

import (
	"runtime/debug"
	"strings"
	"testing"
)

func TestOutdatedComparesWithEachServicesFirstWorkingRelease(t *testing.T) {
	for module, want := range map[string]bool{
		"kms v1.26.1": true, "kms v1.26.2": false, "kms v1.9.9": true, "kms v1.100.0": false, "kms v0.31.0": true,
		"ec2 v1.99.0": true, "lambda v1.46.0": true, "lambda v1.47.0": false, "kms (devel)": false,
		"signin v1.0.0": false, "internal/s3shared v1.0.0": false, "ms v1.0.0": false,
	} {
		service, version, _ := strings.Cut(module, " ")
		got := Outdated(&debug.BuildInfo{Deps: []*debug.Module{{Path: servicePrefix + service, Version: version}}})
		if (got != "") != want {
			t.Errorf("%s: got %q, want a warning: %v", module, got, want)
		}
	}
}

func TestOutdatedGivesOneCommandAndFollowsReplacements(t *testing.T) {
	got := Outdated(&debug.BuildInfo{Deps: []*debug.Module{
		{Path: servicePrefix + "ec2", Version: "v1.0.0", Replace: &debug.Module{Path: "../ec2", Version: "(devel)"}},
		{Path: servicePrefix + "ecs", Version: "v1.0.0", Replace: &debug.Module{Path: servicePrefix + "ecs", Version: "v1.50.0"}},
		{Path: servicePrefix + "kms", Version: "v1.26.1"},
		{Path: servicePrefix + "ses", Version: "v1.16.0"},
	}})
	if want := "go get " + servicePrefix + "kms@latest " + servicePrefix + "ses@latest"; !strings.HasSuffix(got, want) {
		t.Errorf("got %q, want it to end with %q", got, want)
	}
	if got := Outdated(nil); got != "" {
		t.Errorf("without build information: got %q", got)
	}
}

func TestEveryEntryHasVersion(t *testing.T) {
	for entry := range strings.FieldsSeq(firstWorking) {
		if service, _, _ := strings.Cut(entry, "="); !isOutdated(service, "v0.1.0") || isOutdated(service, "v1.999.0") {
			t.Errorf("invalid entry %q", entry)
		}
	}
}

func TestHasOldConfig(t *testing.T) {
	for version, want := range map[string]bool{"v1.9.0": true, "v1.20.0": true, "v1.21.0": false, "v1.100.0": false} {
		if got := HasOldConfig(&debug.BuildInfo{Deps: []*debug.Module{{Path: configModule, Version: version}}}); got != want {
			t.Errorf("%s: got %v, want %v", version, got, want)
		}
	}
}
