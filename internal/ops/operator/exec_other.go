//go:build !unix

package operator

import (
	"os"
	"os/exec"
)

// InForeground is always false here: a command gets no group of its own.
func InForeground() bool { return false }

func configure(*exec.Cmd, bool) {}

func endCommand(cmd *exec.Cmd, _, _ bool) error { return cmd.Process.Kill() }

func exitStatus(s *os.ProcessState) int { return s.ExitCode() }
