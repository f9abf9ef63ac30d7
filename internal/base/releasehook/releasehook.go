// Package releasehook lets lockotel update its count of active leases before Release returns. The
// public Tracer interface cannot do that, because a release that sends no request is not traced.
package releasehook

import "context"

// Parent is an argument for Lease.Context that registers a hook. Contexts derived from it register none.
type Parent struct {
	context.Context

	// Hook runs at the end of every Release call that leaves the lease ended.
	Hook func()
}
