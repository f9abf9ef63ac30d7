//go:build !linux

package wrapper

import "syscall"

func diesWithThread() *syscall.SysProcAttr { return nil }

// tree is empty, because finding the runtime's descendants requires Linux's /proc.
type tree struct{}

func newTree(int, string) tree { return tree{} }

func (tree) kill() {}
