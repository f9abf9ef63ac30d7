package httpclient

import "context"

// ProxiedWrite describes a call of lockkit's Lease.Write on behalf of a client that can time out and
// retry. Canceling the call's context ends its waits and retries, but not a request in flight, because
// the client's retry needs that request's result.
//
// A ProxiedWrite travels in the context, so that it is not part of lockkit's API. Only one call may use
// it at a time.
type ProxiedWrite struct {
	// InFlight is the context of the call's requests to DynamoDB.
	InFlight context.Context
	// Unresolved is set by a call whose request may have been applied. If a call with the same items
	// receives the value, it resends that request, which DynamoDB applies at most once.
	Unresolved any
}

type proxiedKey struct{}

// WithProxiedWrite returns a context that carries w.
func WithProxiedWrite(ctx context.Context, w *ProxiedWrite) context.Context {
	return context.WithValue(ctx, proxiedKey{}, w)
}

// ProxiedWriteOf returns the value from [WithProxiedWrite], or nil.
func ProxiedWriteOf(ctx context.Context) *ProxiedWrite {
	w, _ := ctx.Value(proxiedKey{}).(*ProxiedWrite)
	return w
}

// InFlight returns the context for a request of the call that received ctx. It is ctx itself unless
// the call is a [ProxiedWrite].
func InFlight(ctx context.Context) context.Context {
	if w := ProxiedWriteOf(ctx); w != nil {
		return w.InFlight
	}
	return ctx
}
