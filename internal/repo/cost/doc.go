// Package cost holds the data behind docs/cost.md. Its tests calculate the page's tables from
// request counts and list prices, and fail if the page differs. Run `make docs` to update it.
//
// The overlap figures assume that the holder uses lockkit. If it uses another lock library, each
// waiting run needs one or two more reads.
//
// The tables assume a lock item under 1 KB. A stored error or a pause can exceed that size if the
// job's name is longer than 23 bytes, or 32 bytes without CatchUp and ExpectedInterval.
package cost
