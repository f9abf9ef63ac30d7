package runapi

import (
	"context"
	"crypto/sha256"
	"fmt"
	"sync"

	"github.com/solotick/solotick/internal/base/proxied"
)

// invocationIDHeader identifies one call of an AWS SDK. The call's retries have the same ID.
const invocationIDHeader = "Amz-Sdk-Invocation-Id"

// retries deduplicates an SDK's attempts at a PutItem, UpdateItem or DeleteItem, which have no request
// token. A lease sends one write at a time, so a write is often in flight just as its client times out.
type retries struct {
	applied tokens // a separate cache, so that single writes do not evict the tokens of transactions
	// unresolved holds each request that DynamoDB did not respond to, until the next attempt resends it.
	unresolved sync.Map
}

// retryKey identifies the attempts of one call. It returns "" if the client sent no invocation ID.
func retryKey(invocationID, operation string, body []byte) string {
	if invocationID == "" {
		return ""
	}
	return fmt.Sprintf("%s %s %x", invocationID, operation, sha256.Sum256(body))
}

// once calls write, unless an attempt with the same key has succeeded. It first waits for any such
// attempt in progress. The context must carry a [proxied.Write].
func (r *retries) once(ctx context.Context, key string, write func(context.Context) error) error {
	if key == "" {
		return write(ctx)
	}

	for {
		attempted := false
		err := r.applied.once(key, nil, func() error {
			attempted = true
			return r.attempt(ctx, key, write)
		})
		if err == nil || attempted {
			return err
		}
		// The error belongs to another attempt, which may have failed only because its client disconnected.
	}
}

// attempt calls write, and passes an unresolved request from one attempt to the next.
func (r *retries) attempt(ctx context.Context, key string, write func(context.Context) error) error {
	call := proxied.From(ctx)
	call.Unresolved, _ = r.unresolved.LoadAndDelete(key)

	err := write(ctx)
	if err != nil && call.Unresolved != nil {
		r.unresolved.Store(key, call.Unresolved)
	}
	return err
}
