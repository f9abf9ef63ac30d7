//go:build !unix

// Package group ends a command together with all that it has started, where there are
// process groups. This system has none.
package group

import "os/exec"

// Own changes nothing.
func Own(*exec.Cmd) (end func()) { return func() {} }

// Gone always reports false.
func Gone(int) bool { return false }

// Guard does nothing.
func Guard(int) (dismiss func()) { return func() {} }
