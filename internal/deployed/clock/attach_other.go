//go:build !linux

package clock

// AllowDebugger does nothing here.
func AllowDebugger() {}
