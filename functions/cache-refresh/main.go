// Command cache-refresh is a sample job that copies a document from one HTTP service to
// another. Each request to the target carries the run's fencing token.
//
// Set SOLOTICK_CACHE_SOURCE and SOLOTICK_CACHE_TARGET to the two URLs.
package main

import (
	"github.com/solotick/solotick"
	"github.com/solotick/solotick/functions"
)

// These environment variables hold the two URLs. Request errors name the variable to check.
const (
	sourceVariable = "SOLOTICK_CACHE_SOURCE"
	targetVariable = "SOLOTICK_CACHE_TARGET"
)

func main() {
	r := &refresher{
		source: source{client: newClient(), url: solotick.URL(sourceVariable, "to get the document from")},
		target: newFencedTarget(newClient(), solotick.URL(targetVariable, "to put the document to")),
		logger: solotick.Logger(),
	}
	solotick.Start(functions.CacheRefresh, r.work)
}
