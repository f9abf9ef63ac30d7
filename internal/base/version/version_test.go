package version

import (
	"runtime/debug"
	"testing"
)

func TestOf(t *testing.T) {
	dep := func(m debug.Module) *debug.BuildInfo {
		return &debug.BuildInfo{Main: debug.Module{Path: "shop"}, Deps: []*debug.Module{{Path: "other", Version: "v9.0.0"}, &m}}
	}
	for name, c := range map[string]struct {
		binary *debug.BuildInfo
		want   string
	}{
		"unknown":                 {nil, ""},
		"installed":               {&debug.BuildInfo{Main: debug.Module{Path: Module, Version: "v0.9.0", Sum: "h1:x"}}, "v0.9.0"},
		"built in a checkout":     {&debug.BuildInfo{Main: debug.Module{Path: Module, Version: "v0.9.1-0.20261220132837-b012a3ba5375"}}, ""},
		"without the module":      {dep(debug.Module{Path: Constructs, Version: "v0.9.0"}), ""},
		"with it":                 {dep(debug.Module{Path: Module, Version: "v0.9.0"}), "v0.9.0"},
		"replaced by a fork":      {dep(debug.Module{Path: Module, Version: "v0.9.0", Replace: &debug.Module{Path: "fork", Version: "v0.8.0"}}), "v0.8.0"},
		"replaced by a directory": {dep(debug.Module{Path: Module, Version: "v0.9.0", Replace: &debug.Module{Path: "../solotick"}}), ""},
	} {
		if got := Of(c.binary, Module); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestOlder(t *testing.T) {
	for _, c := range []struct {
		one, other string
		want       bool
	}{
		{"v0.8.3", "v0.9.0", true},
		{"v0.9.0", "v0.10.0", true},
		{"v0.9.0", "v0.8.3", false},
		{"v0.9.0", "v0.9.4", false},
		{"v0.9.4", "v1.0.0", true},
		{"v0.9.0", "v0.9.1-0.20261220132837-b012a3ba5375", false},
		{"v0.0.0-20261219000000-aaaaaaaaaaaa", "v0.0.0-20261220132837-b012a3ba5375", true},
		{"v0.0.0-20261220132837-b012a3ba5375", "v0.0.0-20261219000000-aaaaaaaaaaaa", false},
		{"v0.0.0-20261220132837-b012a3ba5375", "v0.1.0", true},
		{"", "v0.9.0", false},
		{"v0.9.0", "", false},
	} {
		if got := Older(c.one, c.other); got != c.want {
			t.Errorf("Older(%q, %q) is %v", c.one, c.other, got)
		}
	}
}
