package lockkit_test

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/solotick/solotick/internal/repo/golden"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
)

// injectFault injects a fault into transactions.
func (w *world) injectFault(kind locktest.FaultKind, count int, wait time.Duration) (removeFault func()) {
	return w.db.Inject(locktest.Fault{Operation: "TransactWriteItems", Kind: kind, Count: count, Wait: wait})
}

func (w *world) injectError(code string, count int) (removeFault func()) {
	return w.db.Inject(locktest.Fault{Operation: "TransactWriteItems", Kind: locktest.FaultError, Code: code, Count: count})
}

func TestGuaranteeWriteIsAppliedOnce(t *testing.T) {
	for _, c := range []struct {
		name   string
		inject func(*world)
	}{
		{"nothing", func(*world) {}},
		{"a lost response", func(w *world) { w.injectFault(locktest.FaultDropAnswer, 1, 0) }},
		{"lost responses", func(w *world) { w.injectFault(locktest.FaultDropAnswer, 5, 0) }},
		{"failed before", func(w *world) { w.injectFault(locktest.FaultFailBefore, 3, 0) }},
		{"conflicts", func(w *world) { w.injectFault(locktest.FaultConflict, 4, 0) }},
		{"conflicts after a lost response", func(w *world) {
			w.injectFault(locktest.FaultDropAnswer, 1, 0)
			w.injectFault(locktest.FaultConflict, 2, 0)
		}},
		{"a conflict while the first attempt is in flight", func(w *world) {
			w.injectFault(locktest.FaultLate, 1, 75*time.Millisecond)
			w.injectFault(locktest.FaultConflict, 1, 0)
		}},
		{"throttled", func(w *world) { w.injectFault(locktest.FaultThrottle, 3, 0) }},
		{"in progress", func(w *world) { w.injectError("TransactionInProgressException", 3) }},
		{"a black hole", func(w *world) { w.injectFault(locktest.FaultBlackHole, 1, 0) }},
		{"a slow response", func(w *world) { w.injectFault(locktest.FaultDelayAnswer, 1, 20*time.Second) }},
		{"late by a second", func(w *world) { w.injectFault(locktest.FaultLate, 1, time.Second) }},
		{"late by two leases", func(w *world) { w.injectFault(locktest.FaultLate, 1, 2*lease) }},
	} {
		t.Run(c.name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				t := w.t
				l := w.acquire(w.process())
				time.Sleep(lease/3 - time.Second) // a renewal comes due during the write
				c.inject(w)
				// This condition fails after the write is applied. A retry can then succeed only if
				// DynamoDB recognizes its request token.
				once := increment()
				once.Update.ConditionExpression = aws.String("attribute_not_exists(#n)")
				if err := l.Write(t.Context(), once); err != nil {
					t.Fatal(err)
				}
				time.Sleep(3*lease + time.Second)
				if got := w.counter(); got != "1" || l.Err() != nil {
					t.Errorf("applied %s times, lease %v; want 1 and a live lease", got, l.Err())
				}
				w.release(l)
			})
		})
	}
}

// An emulator may ignore request tokens. If a retry then finds the lease lost, the first
// attempt may still have succeeded.
func TestWriteReportsUnknownOutcomeAfterLeaseLoss(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		l := w.acquire(w.processWithTransact(func(ctx context.Context, in *dynamodb.TransactWriteItemsInput, o ...func(*dynamodb.Options)) (*dynamodb.TransactWriteItemsOutput, error) {
			withoutToken := *in
			withoutToken.ClientRequestToken = aws.String(rand.Text())
			out, err := w.client.TransactWriteItems(ctx, &withoutToken, o...)
			w.putItem(heldItem("other", "v", "99"))
			return out, err
		}))
		w.injectFault(locktest.FaultDropAnswer, 1, 0)
		err := l.Write(t.Context(), increment())
		if !errors.Is(err, lockkit.ErrUnknownOutcome) || !errors.Is(err, lockkit.ErrLeaseLost) || w.counter() != "1" {
			t.Errorf("got %v, counter %s; want ErrUnknownOutcome, ErrLeaseLost and 1", err, w.counter())
		}
	})
}

func TestWriteEndsWithTheLease(t *testing.T) {
	for _, c := range []struct {
		kind    locktest.FaultKind
		unknown bool
		counter string
	}{
		{locktest.FaultDropAnswer, true, "1"},
		{locktest.FaultBlackHole, true, "0"},
		{locktest.FaultFailBefore, true, "0"},
		{locktest.FaultConflict, false, "0"},
		{locktest.FaultThrottle, false, "0"},
	} {
		t.Run(c.kind.String(), func(t *testing.T) {
			inWorld(t, func(w *world) {
				t := w.t
				l := w.acquire(w.process())
				w.crash(l)
				w.injectFault(c.kind, -1, 0)
				var err error
				waited := elapsed(func() { err = l.Write(t.Context(), increment()) })
				if errors.Is(err, lockkit.ErrUnknownOutcome) != c.unknown || !errors.Is(err, lockkit.ErrLeaseLost) || waited > lease || waited < lease*8/10 {
					t.Errorf("got %v after %s, want unknown %v at the lease's end", err, waited, c.unknown)
				}
				if got := w.counter(); got != c.counter {
					t.Errorf("applied %s times, want %s", got, c.counter)
				}
			})
		})
	}
}

var errStop = errors.New("an operator stopped it")

func TestWriteCanceled(t *testing.T) {
	for _, c := range []struct {
		name    string
		inject  func(*world)
		after   time.Duration
		unknown bool
		counter string
		why     lockkit.Cancellation
	}{
		{"between tries", func(w *world) { w.injectFault(locktest.FaultDropAnswer, -1, 0) }, 10 * time.Millisecond, true, "1", lockkit.NotCancelled},
		{"during a retry", func(w *world) {
			w.injectFault(locktest.FaultDropAnswer, 1, 0)
			w.injectFault(locktest.FaultBlackHole, -1, 0)
		}, 60 * time.Millisecond, true, "1", lockkit.NotCancelled},
		{"during the first attempt", func(w *world) { w.injectFault(locktest.FaultDelayAnswer, -1, lease) }, 2 * time.Second, true, "1", lockkit.NotCancelled},
		{"amid conflicts", func(w *world) { w.injectFault(locktest.FaultConflict, -1, 0) }, 2 * time.Second, false, "0", lockkit.CancelledByConflict},
		{"amid conflicts after a lost response", func(w *world) {
			w.injectFault(locktest.FaultDropAnswer, 1, 0)
			w.injectFault(locktest.FaultConflict, -1, 0)
		}, 2 * time.Second, true, "1", lockkit.CancelledByConflict},
		{"while throttled", func(w *world) { w.injectFault(locktest.FaultThrottle, -1, 0) }, 2 * time.Second, false, "0", lockkit.NotCancelled},
		{"before it began", func(*world) {}, 0, false, "0", lockkit.NotCancelled},
	} {
		t.Run(c.name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				t := w.t
				l := w.acquire(w.process())
				w.db.ResetRequests()
				c.inject(w)
				ctx, cancel := context.WithTimeoutCause(t.Context(), c.after, errStop)
				defer cancel()
				var err error
				waited := elapsed(func() { err = l.Write(ctx, increment()) })
				if errors.Is(err, lockkit.ErrUnknownOutcome) != c.unknown || !errors.Is(err, context.DeadlineExceeded) || !errors.Is(err, errStop) || waited != c.after {
					t.Errorf("got %v after %s, want unknown %v after %s", err, waited, c.unknown, c.after)
				}
				if got := lockkit.WhyCancelled(err, 0); got != c.why || w.counter() != c.counter || l.Err() != nil {
					t.Errorf("%s, counter %s, lease %v; want %s, %s and a live lease", got, w.counter(), l.Err(), c.why, c.counter)
				}
				if c.after == 0 && len(w.db.Requests()) != 0 {
					t.Error("a request was sent")
				}
				w.release(l)
			})
		})
	}
}

func TestQueuedWriteHonorsContext(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		l := w.acquire(w.process())
		w.injectFault(locktest.FaultDelayAnswer, 1, 3*time.Second)
		wait := background(func() { _ = l.Write(t.Context(), increment()) })
		time.Sleep(time.Millisecond)
		for range 2 { // both writes time out while queued behind the slow write
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			if err := l.Write(ctx, increment()); !errors.Is(err, context.DeadlineExceeded) || errors.Is(err, lockkit.ErrUnknownOutcome) {
				t.Errorf("got %v, want DeadlineExceeded and a known outcome", err)
			}
			cancel()
		}
		wait()
		if w.counter() != "1" {
			t.Errorf("counter %s, want 1", w.counter())
		}
		w.release(l)
	})
}

// DynamoDB forgets a request token after ten minutes. A later retry would write the items
// again.
func TestWriteStopsBeforeRequestTokenExpires(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		l, err := w.process().Acquire(t.Context(), name, time.Hour)
		if err != nil {
			t.Fatal(err)
		}
		removeFault := w.injectFault(locktest.FaultDropAnswer, -1, 0)
		waited := elapsed(func() { err = l.Write(t.Context(), increment()) })
		if !errors.Is(err, lockkit.ErrUnknownOutcome) || waited < 8*time.Minute || waited > 10*time.Minute || l.Err() != nil || w.counter() != "1" {
			t.Errorf("got %v after %s, counter %s, lease %v; want ErrUnknownOutcome after 8m to 10m, 1 and a live lease", err, waited, w.counter(), l.Err())
		}
		removeFault()
		// If no response was lost, retries have no time limit.
		w.injectFault(locktest.FaultConflict, 700, 0)
		waited = elapsed(func() { err = l.Write(t.Context(), increment()) })
		if err != nil || waited < 10*time.Minute || w.counter() != "2" {
			t.Errorf("got %v after %s, counter %s; want nil after at least 10m, and 2", err, waited, w.counter())
		}
		w.release(l)
	})
}

func TestWriteDoesNotRetryPermanentErrors(t *testing.T) {
	for _, code := range []string{"IdempotentParameterMismatchException", "AccessDeniedException", "ValidationException"} {
		for _, lost := range []bool{false, true} {
			inWorld(t, func(w *world) {
				t := w.t
				l := w.acquire(w.process())
				w.db.ResetRequests()
				requests := 1
				if lost {
					w.injectFault(locktest.FaultDropAnswer, 1, 0)
					requests = 2
				}
				w.injectError(code, -1)
				err := l.Write(t.Context(), increment())
				if err == nil || !strings.Contains(err.Error(), code) || errors.Is(err, lockkit.ErrUnknownOutcome) != lost || len(w.db.Requests()) != requests || l.Err() != nil {
					t.Errorf("%s, response lost before %v: got %v after %d requests, lease %v; want that error code after %d requests, and a live lease", code, lost, err, len(w.db.Requests()), l.Err(), requests)
				}
				w.release(l)
			})
		}
	}
}

// truncatingClient applies transactions and then truncates their responses.
type truncatingClient struct {
	db   *locktest.DB
	left int
}

func (g *truncatingClient) Do(r *http.Request) (*http.Response, error) {
	res, err := g.db.Do(r)
	if err == nil && g.left > 0 && strings.HasSuffix(r.Header.Get("X-Amz-Target"), "TransactWriteItems") {
		g.left--
		res.Body = io.NopCloser(strings.NewReader(`{"Consumed`))
		res.Header.Del("X-Amz-Crc32")
	}
	return res, err
}

// An unreadable response is treated as lost, because the write may have been applied.
func TestWriteWithUnreadableResponse(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		g := &truncatingClient{db: w.db, left: 2}
		locks, err := lockkit.New(w.db.Client(func(o *dynamodb.Options) { o.HTTPClient = g }), table)
		if err != nil {
			t.Fatal(err)
		}
		l := w.acquire(locks)
		if err := l.Write(t.Context(), increment()); err != nil || w.counter() != "1" || g.left != 0 {
			t.Errorf("got %v, counter %s, %d left; want nil, 1 and 0", err, w.counter(), g.left)
		}
		g.left = 1000
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := l.Write(ctx, increment()); !errors.Is(err, lockkit.ErrUnknownOutcome) || w.counter() != "2" {
			t.Errorf("got %v, counter %s; want ErrUnknownOutcome and 2", err, w.counter())
		}
		w.release(l)
	})
}

// If the request was never sent, nothing was written, so Write must not return ErrUnknownOutcome.
func TestUnsentWriteHasKnownOutcome(t *testing.T) {
	errNone := errors.New("no credentials")
	inWorld(t, func(w *world) {
		t := w.t
		locks, err := lockkit.New(transactClient{w.client, w.db.Client(func(o *dynamodb.Options) {
			o.Credentials = aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) { return aws.Credentials{}, errNone })
		}).TransactWriteItems}, table)
		if err != nil {
			t.Fatal(err)
		}
		l := w.acquire(locks)
		if err := l.Write(t.Context(), increment()); !errors.Is(err, errNone) || errors.Is(err, lockkit.ErrUnknownOutcome) {
			t.Errorf("got %v, want %v and a known outcome", err, errNone)
		}
		if err := l.Write(t.Context(), types.TransactWriteItem{Put: &types.Put{}}); err == nil || errors.Is(err, lockkit.ErrUnknownOutcome) {
			t.Errorf("an incomplete item: got %v, want an error with a known outcome", err)
		}
		dials := 0
		unreachable, err := lockkit.New(transactClient{w.client, w.db.Client(func(o *dynamodb.Options) {
			o.HTTPClient = smithyhttp.ClientDoFunc(func(*http.Request) (*http.Response, error) {
				dials++
				return nil, &net.OpError{Op: "dial", Net: "tcp", Err: syscall.ECONNREFUSED}
			})
		}).TransactWriteItems}, table)
		if err != nil {
			t.Fatal(err)
		}
		other, err := unreachable.Acquire(t.Context(), "other", lease)
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := other.Write(ctx, increment()); !errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, lockkit.ErrUnknownOutcome) || dials < 2 {
			t.Errorf("without a connection: got %d dials, error %v; want at least 2, ECONNREFUSED and a known outcome", dials, err)
		}
		w.release(other)
		w.release(l)
	})
}

// A custom error from a client wrapper does not show whether the write was applied, so Write
// treats it as a lost response.
func TestWriteRetriesCustomClientError(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		attempts := 0
		l := w.acquire(w.processWithTransact(func(ctx context.Context, in *dynamodb.TransactWriteItemsInput, o ...func(*dynamodb.Options)) (*dynamodb.TransactWriteItemsOutput, error) {
			if attempts++; attempts < 4 {
				return nil, errStop
			}
			return w.client.TransactWriteItems(ctx, in, o...)
		}))
		if err := l.Write(t.Context(), increment()); err != nil || attempts != 4 || w.counter() != "1" {
			t.Errorf("got %v after %d attempts, counter %s; want nil, 4 and 1", err, attempts, w.counter())
		}
		w.release(l)
	})
}

func TestWriteReportsLastErrorAfterLeaseEnds(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		l := w.acquire(w.process())
		w.crash(l)
		w.db.Inject(locktest.Fault{Operation: "TransactWriteItems", Count: -1, Kind: locktest.FaultError, Code: "ThrottlingException"})
		err := l.Write(t.Context(), increment())
		if !errors.Is(err, lockkit.ErrLeaseLost) || !strings.Contains(err.Error(), "ThrottlingException") {
			t.Errorf("got %v, want ErrLeaseLost with the ThrottlingException", err)
		}
		golden.Error(t, err)
	})
}
