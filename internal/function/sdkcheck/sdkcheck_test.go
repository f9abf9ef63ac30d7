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
		if service, _, _ := strings.Cut(entry, "="); firstWorkingRelease(&debug.Module{Path: servicePrefix + service}) == nil {
			t.Errorf("invalid entry %q", entry)
		}
	}
}

func TestWarningsDependOnCoreConfigAndService(t *testing.T) {
	for _, test := range []struct {
		core, config, dynamodb string
		ignores, fails         bool
	}{
		{"v1.11.2", "v1.11.0", "v1.10.0", true, false},
		{"v1.22.1", "v1.20.0", "v1.25.0", true, false},
		{"v1.22.1", "v1.21.0", "v1.24.0", true, false},
		{"v1.22.1", "v1.21.0", "v1.25.0", false, false},
		{"v1.23.0", "v1.25.1", "v1.25.0", false, true},
		{"v1.48.0", "v1.11.0", "v1.68.0", true, false},
		{"v1.48.0", "v1.33.19", "v1.10.0", false, true},
		{"v1.48.0", "v1.100.0", "v1.68.0", false, false},
		{"(devel)", "(devel)", "(devel)", false, false},
	} {
		binary := &debug.BuildInfo{Deps: []*debug.Module{
			{Path: coreModule, Version: test.core},
			{Path: configModule, Version: test.config},
			{Path: servicePrefix + "dynamodb", Version: test.dynamodb},
		}}

		if got := IgnoresEndpoint(binary); (got != "") != test.ignores {
			t.Errorf("%+v: IgnoresEndpoint returned %q", test, got)
		}
		if got := Outdated(binary); (got != "") != test.fails {
			t.Errorf("%+v: Outdated returned %q", test, got)
		}
	}
}
