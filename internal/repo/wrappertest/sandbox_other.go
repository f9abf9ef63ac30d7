//go:build !linux

package wrappertest

func restrict() error { return nil }
