//go:build bench && !unix

package bench

import "time"

var start = time.Now()

// cpu approximates CPU time with elapsed time on non-Unix systems. Measure on an idle machine.
func cpu() time.Duration { return time.Since(start) }
