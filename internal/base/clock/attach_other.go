//go:build !linux

package clock

// AllowDebugger does nothing on this system.
func AllowDebugger() {}
