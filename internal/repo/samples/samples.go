// Package samples lists solotick's own code in the directory functions. Users can add functions to
// that directory and edit functions.Jobs, so tests use this package to find the samples.
//
// The repository's rules ignore a sample that is not listed here. `make compat` reports such a sample.
package samples

import (
	"slices"
	"strings"

	"github.com/solotick/solotick/functions"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// Jobs returns the settings of the sample jobs that are written in Go.
func Jobs() []job.Spec {
	return []job.Spec{functions.OrderSweeper, functions.NightlyReport, functions.CacheRefresh}
}

// directories lists the subdirectories of functions that belong to solotick.
var directories = []string{
	"cache-refresh", "history", "mail-digest", "manifest", "nightly-report",
	"order-snapshot", "order-sweeper", "orders", "orders-export", "shop",
}

// AddedByUser reports whether a path is inside a directory that a user added to functions. The
// path starts at the repository's root. The path of a directory must end with a slash.
func AddedByUser(path string) bool {
	parts := strings.Split(path, "/")
	return len(parts) > 2 && parts[0] == "functions" && !slices.Contains(directories, parts[1])
}
