//go:build race

package readme

// flags matches the test binary's build flags, so that the examples reuse its build cache.
var flags = []string{"-race"}
