package lockkit

import (
	"context"
	"errors"
	"fmt"
	"net/http/httptrace"
	"strings"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/deployed/clock"
	"github.com/solotick/solotick/internal/deployed/httpclient"
)

// readTimeout is how long a single read may take where no lease sets a shorter
// limit, and the most that any single request of ours may take.
const readTimeout = 5 * time.Second

// errTimeout is the cause of a request that this package gave up on.
var errTimeout = errors.New("no answer in time")

// errNothing is for clients that are wrapped, or made for a test.
var errNothing = errors.New("the client returned neither an output nor an error: return what DynamoDB answered")

// update sends one UpdateItem once. The end of timeout looks
// like any other transient failure, and the write may still be applied.
func (t *LockTable) update(ctx context.Context, in *dynamodb.UpdateItemInput, timeout time.Duration, requests *atomic.Int64) (*dynamodb.UpdateItemOutput, error) {
	ctx, connecting, cancel := t.limit(ctx, timeout)
	defer cancel()
	count(requests)
	out, err := t.client.UpdateItem(ctx, in, httpclient.Once)
	if err == nil && out == nil {
		err = errNothing
	}
	return out, t.explain(t.timedOut(ctx, connecting, err))
}

// get reads a lock's item once, strongly consistent.
func (t *LockTable) get(ctx context.Context, name string, timeout time.Duration, requests *atomic.Int64) (*dynamodb.GetItemOutput, error) {
	in := &dynamodb.GetItemInput{TableName: &t.table, Key: t.key(name), ConsistentRead: aws.Bool(true)}
	ctx, connecting, cancel := t.limit(ctx, timeout)
	defer cancel()
	count(requests)
	out, err := t.client.GetItem(ctx, in, httpclient.Once)
	if err == nil && out == nil {
		err = errNothing
	}
	return out, t.explain(t.timedOut(ctx, connecting, err))
}

// read reads a lock's item, nil when there is none, and tries again what may pass.
func (t *LockTable) read(ctx context.Context, name string, timeout time.Duration, requests *atomic.Int64) (Item, error) {
	var retrier retrier
	for {
		out, err := t.get(ctx, name, timeout, requests)
		if err == nil {
			return out.Item, nil
		}
		if !retrier.retry(ctx, t.clock, err) {
			return nil, err
		}
	}
}

func count(requests *atomic.Int64) {
	if requests != nil {
		requests.Add(1)
	}
}

// retrier counts the attempts of one request.
type retrier struct {
	attempts int
	delay    backoff
}

// retry reports whether to resend a request that failed with err, and waits for the backoff if
// so. A transient error gets four attempts. A conflict gets eight, because it only means that
// another transaction touched the item.
func (r *retrier) retry(ctx context.Context, c clock.Clock, err error) bool {
	r.attempts++
	return ctx.Err() == nil && transient(err) && (r.attempts < 4 || r.attempts < 8 && conflict(err)) &&
		r.delay.wait(ctx, c, 200*time.Millisecond)
}

// backoff is the delay between attempts. It starts at 50 ms and doubles.
type backoff time.Duration

// wait sleeps for the next delay, up to limit. It reports false if ctx is canceled first.
func (b *backoff) wait(ctx context.Context, c clock.Clock, limit time.Duration) bool {
	*b = min(max(*b*2, backoff(50*time.Millisecond)), backoff(limit))
	return c.Sleep(ctx, time.Duration(*b))
}

// connecting tells whether a request waits for others to give a connection back. A
// nil one tells nothing.
type connecting struct{ waits atomic.Bool }

func (c *connecting) stuck() bool { return c != nil && c.waits.Load() }

// limit bounds one request. Once a request has had no answer in time, those that
// follow are watched: it would cost the others a little, and each lease has time for
// more than one try.
func (t *LockTable) limit(ctx context.Context, timeout time.Duration) (context.Context, *connecting, context.CancelFunc) {
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, errTimeout)
	if !t.late.Load() {
		return ctx, nil, cancel
	}
	c := &connecting{}
	return httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GetConn:      func(string) { c.waits.Store(true) },
		GotConn:      func(httptrace.GotConnInfo) { c.waits.Store(false) },
		DNSStart:     func(httptrace.DNSStartInfo) { c.waits.Store(false) },
		ConnectStart: func(string, string) { c.waits.Store(false) },
	}), c, cancel
}

// timedOut puts our own time limit in the place of the SDK's "canceled", and names a
// request that was never sent. An answer that arrived together with the limit stays
// what it is.
func (t *LockTable) timedOut(ctx context.Context, c *connecting, err error) error {
	if !canceled(err) {
		return err
	}
	t.late.Store(true)
	if c.stuck() {
		err = &unsentError{err}
	}
	if errors.Is(context.Cause(ctx), errTimeout) {
		return &timeoutError{err}
	}
	return err
}

// explain says what is to be done about a table that is not as expected.
func (t *LockTable) explain(err error) error {
	if noTable(err) {
		return fmt.Errorf("table %q does not exist in this account and Region: create it, or correct its name: %w", t.table, err)
	}
	if api := apiError(err); api != nil && api.ErrorCode() == "ValidationException" && strings.Contains(api.ErrorMessage(), "key") {
		keys := fmt.Sprintf("the string keys %q and %q", t.cfg.partitionKey, t.cfg.sortKey)
		if t.cfg.sortKey == "" {
			keys = fmt.Sprintf("the string key %q and no sort key", t.cfg.partitionKey)
		}
		return fmt.Errorf("table %q is expected to have %s: if its keys have other names, pass them to WithKeys: %w", t.table, keys, err)
	}
	return err
}

// canceled tells a request that the end of its context cut off.
func canceled(err error) bool {
	return errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded)
}

// errNoConnection is why a request never left this process, which looks like a
// DynamoDB that does not answer.
var errNoConnection = errors.New("it was not sent, because no connection of the HTTP client was free: other requests of this process use all that it may have (MaxConnsPerHost); give the lock a client with an HTTP client of its own")

// unsentError is errNoConnection for a request that the end of its context cut off.
type unsentError struct{ err error }

func (e *unsentError) Error() string   { return errNoConnection.Error() }
func (e *unsentError) Unwrap() []error { return []error{errNoConnection, e.err} }

// ctxError is why ctx ended: its error, and its cause where that says more.
func ctxError(ctx context.Context) error {
	err, cause := ctx.Err(), context.Cause(ctx)
	if err == nil || errors.Is(cause, err) {
		return err
	}
	return fmt.Errorf("%w: %w", err, cause)
}

// timeoutError is errTimeout with what the SDK says.
type timeoutError struct{ err error }

func (e *timeoutError) Error() string { return errTimeout.Error() + ": " + e.err.Error() }
func (e *timeoutError) Unwrap() error { return errTimeout }

// Timeout reports true, as for other errors of this kind.
func (e *timeoutError) Timeout() bool { return true }
