package observer

import (
	"runtime/debug"
	"testing"
)

// The SDK allocates much for each request, but little stays in use. A larger heap saves collections.
func TestMain(m *testing.M) {
	debug.SetGCPercent(800)
	debug.SetMemoryLimit(1 << 30)
	m.Run()
}
