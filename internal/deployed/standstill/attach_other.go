//go:build !linux

package standstill

// AllowDebugger does nothing here.
func AllowDebugger() {}
