//go:build !linux

package lambda_test

func debug() {} // nothing here asks for it
