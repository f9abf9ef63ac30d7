package main

import (
	"runtime/debug"
	"strconv"
)

// limitMemory derives Go's memory limit from the function's size, unless GOMEMLIMIT is set. Without a limit, the heap
// doubles between collections, even if Lambda then kills the process.
func limitMemory(getenv func(string) string) {
	sizeMiB, err := strconv.ParseInt(getenv("AWS_LAMBDA_FUNCTION_MEMORY_SIZE"), 10, 32)
	if err != nil || sizeMiB <= 0 || getenv("GOMEMLIMIT") != "" {
		return
	}

	// The limit is soft and excludes the executable, so it needs a margin.
	size := sizeMiB << 20
	debug.SetMemoryLimit(size * 5 / 8)
}
