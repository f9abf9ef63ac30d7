//go:build !unix

// Package group terminates a command and its descendants. It does nothing on this system,
// which has no process groups.
package group

import "os/exec"

// Own does nothing.
func Own(*exec.Cmd) (end func()) { return func() {} }

// Gone always reports false.
func Gone(int) bool { return false }

// Guard does nothing.
func Guard(int) (dismiss func()) { return func() {} }
