package lockkit_test

import (
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/smithy-go"

	"github.com/solotick/solotick/internal/base/lockhook"
	"github.com/solotick/solotick/internal/repo/golden"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
)

// duplicatingClient sends each write twice and returns the second response, like a client with hidden
// retries. It ignores request tokens.
type duplicatingClient struct{ *dynamodb.Client }

func (c duplicatingClient) UpdateItem(ctx context.Context, in *dynamodb.UpdateItemInput, o ...func(*dynamodb.Options)) (*dynamodb.UpdateItemOutput, error) {
	_, _ = c.Client.UpdateItem(ctx, in, o...)
	return c.Client.UpdateItem(ctx, in, o...)
}

func (c duplicatingClient) TransactWriteItems(ctx context.Context, in *dynamodb.TransactWriteItemsInput, o ...func(*dynamodb.Options)) (*dynamodb.TransactWriteItemsOutput, error) {
	_, _ = c.Client.TransactWriteItems(ctx, in, o...)
	again := *in
	again.ClientRequestToken = aws.String(rand.Text())
	return c.Client.TransactWriteItems(ctx, &again, o...)
}

func TestDuplicatedWritesSucceed(t *testing.T) {
	for _, opts := range [][]lockkit.AcquireOption{nil, {lockhook.Extend(lockhook.NoExtension{})}} {
		inWorld(t, func(w *world) {
			t := w.t
			locks, err := lockkit.New(duplicatingClient{w.client}, table)
			if err != nil {
				t.Fatal(err)
			}
			l := w.acquire(locks, opts...)
			if err := l.Renew(t.Context()); err != nil {
				t.Errorf("renew: %v", err)
			}
			if err := l.Transact(t.Context(), increment()); err != nil || w.counter() != "1" {
				t.Errorf("transact: got %v, counter %s; want nil and 1", err, w.counter())
			}
			time.Sleep(2 * lease) // also exercise the heartbeat
			if err := l.Err(); err != nil {
				t.Errorf("lost: %v", err)
			}
			w.release(l)
			if st, err := locks.State(t.Context(), name); err != nil || st.Held || st.Token != l.Token() {
				t.Errorf("after the release: got %+v, %v; want a free lock with the same token", st, err)
			}
		})
	}
}

// rejectingExtension is an extension whose renewal condition always fails.
type rejectingExtension struct {
	lockhook.NoExtension
	err error
}

func (rejectingExtension) Add(w lockhook.Write) lockhook.Addition {
	if w.Verb != lockhook.VerbRenew && w.Verb != lockhook.VerbTransact {
		return lockhook.Addition{}
	}
	return lockhook.Addition{Condition: "attribute_exists(#g)", Names: map[string]string{"#g": "guarded"}}
}

func (g rejectingExtension) Refuse(w lockhook.Write, _ lockkit.Item) error {
	if w.Verb == lockhook.VerbAcquire {
		return nil
	}
	return g.err
}

// The renewal returns the extension's error, and the lease continues.
func TestRenewalRejectedByExtension(t *testing.T) {
	for _, strip := range []bool{false, true} {
		inWorld(t, func(w *world) {
			t := w.t
			locks := w.process()
			if strip {
				locks = w.processWithoutItems()
			}
			l := w.acquire(locks, lockhook.Extend(rejectingExtension{err: errDone}))
			if err := l.Renew(t.Context()); !errors.Is(err, errDone) || l.Err() != nil {
				t.Errorf("renew: got %v, lease %v; want errDone and a live lease", err, l.Err())
			}
			if err := l.Transact(t.Context(), increment()); !errors.Is(err, errDone) || errors.Is(err, lockkit.ErrUnknownOutcome) || l.Err() != nil || w.counter() != "0" {
				t.Errorf("transact: got %v, lease %v, counter %s; want errDone, a live lease and 0", err, l.Err(), w.counter())
			}
			w.release(l)
			l = w.acquire(locks, lockhook.Extend(rejectingExtension{})) // Refuse returns nil
			if err := l.Renew(t.Context()); !errors.Is(err, lockkit.ErrStillHeld) || l.Err() != nil {
				t.Errorf("renew: got %v, lease %v; want errStillHeld and a live lease", err, l.Err())
			}
			w.release(l)
		})
	}
}

// If the item has a record version that the lease never sent, another writer changed the item. The
// lease must end even if the owner and token still match.
func TestUnknownVersionEndsLease(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		l := w.acquire(w.process())
		w.putItem(with(w.item(), "rvn", s("unknown")))
		err := l.Renew(t.Context())
		if !errors.Is(err, lockkit.ErrLeaseLost) {
			t.Errorf("got %v, want ErrLeaseLost", err)
		}
		golden.Error(t, err, "changed version")
	})
	inWorld(t, func(w *world) {
		t := w.t
		l := w.acquire(w.process())
		w.putItem(with(w.item(), "_type", s("ORDER")))
		w.putItem(with(w.item(), "rvn", s("unknown")))
		err := l.Renew(t.Context())
		if !errors.Is(err, lockkit.ErrLeaseLost) {
			t.Errorf("got %v, want ErrLeaseLost", err)
		}
		golden.Error(t, err, "changed type")
	})
}

// If DynamoDB rejects a renewal and the lock item cannot be read, the holder cannot tell whether
// it lost the lock. The heartbeat must keep retrying.
func TestLeaseSurvivesRejectionWithUnreadableItem(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		l := w.acquire(w.processWithoutItems(), lockhook.Extend(rejectingExtension{err: errDone}))
		removeFault := w.db.Inject(locktest.Fault{Operation: "GetItem", Kind: locktest.FaultError, Code: "AccessDeniedException", Count: -1})
		if err := l.Renew(t.Context()); err == nil || !strings.Contains(err.Error(), "AccessDenied") || l.Err() != nil {
			t.Errorf("got %v, lease %v; want AccessDeniedException and a live lease", err, l.Err())
		}
		removeFault()
		w.release(l)
	})
}

// A lease can track only a limited number of unconfirmed writes. Renew and Transact must fail
// before they reach that limit, so that the heartbeat can still send renewals.
func TestVersionsAreReservedForHeartbeat(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		l, err := w.process().Acquire(t.Context(), name, time.Hour)
		if err != nil {
			t.Fatal(err)
		}
		removeFault := w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultFailBefore, Count: -1})
		for range 100 {
			err = l.Renew(t.Context())
		}
		if !errors.Is(err, lockkit.ErrTooManyUnconfirmed) {
			t.Errorf("renew: got %v, want errTooManyUnconfirmed", err)
		}
		if err := l.Transact(t.Context(), increment()); !errors.Is(err, lockkit.ErrTooManyUnconfirmed) || w.counter() != "0" {
			t.Errorf("transact: got %v, counter %s; want errTooManyUnconfirmed and 0", err, w.counter())
		}
		removeFault()
		time.Sleep(time.Hour)
		if err := l.Err(); err != nil {
			t.Errorf("the heartbeat could not renew: %v", err)
		}
		if err := l.Renew(t.Context()); err != nil {
			t.Errorf("afterwards: %v", err)
		}
		w.release(l)
	})
}

func TestErrorAndVerbStrings(t *testing.T) {
	golden.Error(t, &lockkit.HeldError{Lock: "a", Table: "t", Token: 5, Lease: time.Second, Alive: true}, "live holder")
	golden.Error(t, &lockkit.HeldError{Lock: "a", Table: "t", Holder: "pod-1"}, "labeled holder")
	golden.Error(t, &lockkit.ElectionError{Lock: "a", Table: "t", Err: errDone}, "election")
	for got, want := range map[string]string{
		lockhook.VerbAcquire.String() + lockhook.VerbRenew.String():    "acquirerenew",
		lockhook.VerbRelease.String() + lockhook.VerbTransact.String(): "releasetransact",
		lockhook.Verb(9).String():                                      "verb(9)",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%q, want %q in it", got, want)
		}
	}
}

// failWrites fails every UpdateItem for two leases. Reads still succeed.
func (w *world) failWrites(code string, status int) (since time.Time) {
	stop := w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultError, Code: code, Status: status, Count: -1})
	time.AfterFunc(2*lease, stop)
	return time.Now()
}

// If only writes fail, the leader's term ends in time and the election retries at a steady
// rate.
func TestElectionRecoversFromWriteFailures(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		var seen eventRecorder
		var outageStart time.Time
		err := w.process().RunAsLeader(t.Context(), name, lease, func(ctx context.Context) error {
			if !outageStart.IsZero() {
				return nil
			}
			outageStart = w.failWrites("InternalServerError", http.StatusInternalServerError)
			if d := elapsed(func() { <-ctx.Done() }); d > lease {
				t.Errorf("notified after %s, want within the lease", d)
			}
			if ended, ok := errors.AsType[*lockkit.EndedError](context.Cause(ctx)); !ok || ended.Reason != lockkit.ReasonExpired {
				t.Errorf("the handler's context has cause %v, want an expired lease", context.Cause(ctx))
			}
			w.db.ResetRequests()
			return nil
		}, seen.hooks()...)
		if err != nil {
			t.Error(err)
		}
		if got := seen.String(); got != "leading lease_lost leading work_returned" {
			t.Errorf("got %q, want one lost term and one that returns", got)
		}
		// The release also failed, so the next term must wait a whole lease for a takeover.
		if d := time.Since(outageStart); d < 2*lease || d > 3*lease+lease/3+time.Second {
			t.Errorf("became leader again %s after writes began to fail, want 2 to 3.4 leases", d)
		}
		// The expected requests are the release, four acquire attempts every third of a lease
		// during the outage, and the polls before the takeover.
		if n := len(w.db.Requests()); n < 10 || n > 40 {
			t.Errorf("%d requests while writes failed, want a few for each third of the lease", n)
		}
	})
}

// If the leader loses write permission, its handler is canceled and RunAsLeader returns an error.
// A new election succeeds after the permission is restored.
func TestElectionFailsOnAccessDenied(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		var seen eventRecorder
		locks := w.process()
		var outageStart time.Time
		work := func(ctx context.Context) error {
			if !outageStart.IsZero() {
				return nil
			}
			outageStart = w.failWrites("AccessDeniedException", http.StatusBadRequest)
			if d := elapsed(func() { <-ctx.Done() }); d > lease {
				t.Errorf("notified after %s, want within the lease", d)
			}
			return nil
		}
		elections := 0
		for ; time.Since(outageStart) < 3*lease || outageStart.IsZero(); time.Sleep(lease / 3) {
			elections++
			err := locks.RunAsLeader(t.Context(), name, lease, work, seen.hooks()...)
			if err == nil {
				break
			}
			failed, ok := errors.AsType[*lockkit.ElectionError](err)
			if !ok {
				t.Fatalf("got %v, want an ElectionError", err)
			}
			if api, ok := errors.AsType[smithy.APIError](failed); !ok || api.ErrorCode() != "AccessDeniedException" {
				t.Fatalf("%v does not wrap its cause", err)
			}
		}
		if got := seen.String(); got != "leading lease_lost leading work_returned" || elections < 3 {
			t.Errorf("got %q in %d elections, want one lost term and one that returns, in at least 3 elections", got, elections)
		}
		if st, err := locks.State(t.Context(), name); err != nil || st.Held {
			t.Errorf("the lock is left as %+v, %v; want a free lock", st, err)
		}
	})
}

func TestLeaseSurvivesConsecutiveFailures(t *testing.T) {
	codes := []string{"ProvisionedThroughputExceededException", "ThrottlingException", "RequestLimitExceeded", "InternalServerError"}
	for _, d := range []time.Duration{lockkit.MinLease, lease} {
		inWorld(t, func(w *world) {
			t := w.t
			l, err := w.process().Acquire(t.Context(), name, d)
			if err != nil {
				t.Fatal(err)
			}
			sent := codes
			if d == lockkit.MinLease {
				sent = codes[:3] // only three attempts fit before the lease ends
			}
			for _, code := range sent {
				w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultError, Code: code})
			}
			w.db.ResetRequests()
			time.Sleep(d)
			if err := l.Err(); err != nil {
				t.Error(err)
			}
			var failed []string
			for _, r := range w.db.Requests() {
				if r.Error != "" {
					failed = append(failed, r.Error)
				}
			}
			if len(failed) != len(sent) {
				t.Errorf("lease of %s: got errors %q, want each of %q once within the lease", d, failed, sent)
			}
			w.release(l)
		})
	}
}

// A permanent failure ends the lease immediately, even during a series of transient errors.
func TestPermanentFailureEndsRenewalRetries(t *testing.T) {
	for _, c := range []struct {
		do   func(*world)
		want lockkit.Reason
	}{
		{func(w *world) { w.putItem(heldItem("other", "v", "99")) }, lockkit.ReasonTakenOver},
		{func(w *world) { _ = w.db.Delete(table, key()) }, lockkit.ReasonDeleted},
	} {
		t.Run(string(c.want), func(t *testing.T) {
			inWorld(t, func(w *world) {
				t := w.t
				l := w.acquire(w.process())
				w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultThrottle, Count: 2})
				c.do(w)
				if d := elapsed(func() { <-l.Done() }); d != lease/3+300*time.Millisecond {
					t.Errorf("ended after %s, want at the third attempt", d)
				}
				if ended, ok := errors.AsType[*lockkit.EndedError](l.Err()); !ok || ended.Reason != c.want {
					t.Errorf("ended by %v, want %s", l.Err(), c.want)
				}
			})
		})
	}
}
