package main

import (
	"runtime/debug"
	"testing"
)

func TestMemoryLimitFollowsFunctionSize(t *testing.T) {
	unchanged := debug.SetMemoryLimit(-1)
	for _, c := range []struct {
		size, override string
		want           int64
	}{
		{"256", "", 160 << 20},
		{"10240", "", 6400 << 20},
		{"256", "200MiB", unchanged},
		{"256", "off", unchanged},
		{"", "", unchanged},
		{"0", "", unchanged},
		{"256 MB", "", unchanged},
	} {
		env := map[string]string{"AWS_LAMBDA_FUNCTION_MEMORY_SIZE": c.size, "GOMEMLIMIT": c.override}
		limitMemory(func(name string) string { return env[name] })

		got := debug.SetMemoryLimit(unchanged)
		if got != c.want {
			t.Errorf("%v: got the limit %d, want %d", env, got, c.want)
		}
	}
}
