//go:build !linux

package lambda_test

func debug() {} // used only on Linux
