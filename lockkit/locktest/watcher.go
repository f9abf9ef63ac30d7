package locktest

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/lockkit"
)

// lockPrefix comes before a lock's name in its partition key.
const lockPrefix = "LOCK#"

// Watcher wraps a client for [lockkit.New] and reports when a contender finds a lock held. Use
// a separate Watcher for each contender. A Watcher forwards every call unchanged, starts no
// goroutines and is safe for concurrent use.
type Watcher struct {
	client lockkit.Client

	mu      sync.Mutex
	waiting map[string][]chan struct{} // by lock name
	// sent holds the owner IDs of acquire requests that are not yet known to have succeeded. If a
	// lock item has one of these IDs, the request succeeded but its response was lost.
	sent map[string]struct{}
}

var _ lockkit.Client = (*Watcher)(nil)

// NewWatcher returns a Watcher that wraps client.
func NewWatcher(client lockkit.Client) *Watcher {
	return &Watcher{client: client, waiting: map[string][]chan struct{}{}, sent: map[string]struct{}{}}
}

// WaitForRefusal returns a channel that is closed the next time the contender finds the lock
// held by another owner. TryAcquire and each poll by Acquire or RunAsLeader can close the
// channel. Renewals and releases never do. Call WaitForRefusal before starting the contender,
// so that you do not miss the first attempt.
//
// The channel is closed when the response arrives, possibly before the contender has processed
// it. In a synctest bubble, call synctest.Wait to let the contender catch up.
//
// The Watcher cannot distinguish a call to [lockkit.LockTable.State] from a poll, so State can
// also close the channel. To read the state, use a LockTable with the unwrapped client.
func (w *Watcher) WaitForRefusal(name string) (rejected <-chan struct{}) {
	c := make(chan struct{})
	w.mu.Lock()
	defer w.mu.Unlock()
	w.waiting[name] = append(w.waiting[name], c)
	return c
}

// UpdateItem forwards the request and watches for rejected acquisitions.
func (w *Watcher) UpdateItem(ctx context.Context, in *dynamodb.UpdateItemInput, opts ...func(*dynamodb.Options)) (*dynamodb.UpdateItemOutput, error) {
	owner, acquire := acquirer(in)
	if acquire {
		w.mu.Lock()
		w.sent[owner] = struct{}{}
		w.mu.Unlock()
	}
	out, err := w.client.UpdateItem(ctx, in, opts...)
	if !acquire {
		return out, err
	}
	if err == nil {
		w.succeeded(owner)
	} else if rejected, ok := errors.AsType[*types.ConditionalCheckFailedException](err); ok {
		w.sawItem(in.Key, rejected.Item)
	}
	return out, err
}

// GetItem forwards the request and watches for locks held by another owner.
func (w *Watcher) GetItem(ctx context.Context, in *dynamodb.GetItemInput, opts ...func(*dynamodb.Options)) (*dynamodb.GetItemOutput, error) {
	out, err := w.client.GetItem(ctx, in, opts...)
	if err == nil {
		w.sawItem(in.Key, out.Item)
	}
	return out, err
}

// TransactWriteItems forwards the request.
func (w *Watcher) TransactWriteItems(ctx context.Context, in *dynamodb.TransactWriteItemsInput, opts ...func(*dynamodb.Options)) (*dynamodb.TransactWriteItemsOutput, error) {
	return w.client.TransactWriteItems(ctx, in, opts...)
}

// succeeded removes an owner ID from w.sent, because its acquire has succeeded. It reports whether
// the ID was in w.sent.
func (w *Watcher) succeeded(owner string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	_, own := w.sent[owner]
	delete(w.sent, owner)
	return own
}

// sawItem closes the lock's WaitForRefusal channels if the item shows that another owner holds the
// lock.
func (w *Watcher) sawItem(key, item lockkit.Item) {
	owner, _ := attribute.Text(item[lockitem.AttrOwner])
	if owner == "" || w.succeeded(owner) {
		return // the lock is free, or our earlier attempt acquired it
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, v := range key {
		text, _ := attribute.Text(v)
		name, ok := strings.CutPrefix(text, lockPrefix)
		if !ok {
			continue
		}
		for _, c := range w.waiting[name] {
			close(c)
		}
		delete(w.waiting, name)
	}
}

// acquirer returns the owner ID if the write is an acquisition. Only acquisitions set
// lockitem.AttrType. The owner ID comes from the {owner, ms} timestamp that every acquisition
// writes.
func acquirer(in *dynamodb.UpdateItemInput) (owner string, ok bool) {
	if !slices.Contains(slices.Collect(maps.Values(in.ExpressionAttributeNames)), lockitem.AttrType) {
		return "", false
	}
	for _, v := range in.ExpressionAttributeValues {
		m, isMap := v.(*types.AttributeValueMemberM)
		if !isMap || m.Value["ms"] == nil {
			continue
		}
		owner, _ = attribute.Text(m.Value["owner"])
		if owner != "" {
			return owner, true
		}
	}
	return "", false
}
