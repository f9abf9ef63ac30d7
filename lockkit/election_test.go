package lockkit_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/repo/golden"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
)

// eventRecorder records an election's callbacks.
type eventRecorder struct {
	mu    sync.Mutex
	lines []string
}

func (x *eventRecorder) record(line string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.lines = append(x.lines, line)
}

func (x *eventRecorder) String() string {
	x.mu.Lock()
	defer x.mu.Unlock()
	return strings.Join(x.lines, " ")
}

func (x *eventRecorder) hooks() []lockkit.LeaderOption {
	return []lockkit.LeaderOption{
		lockkit.OnLeading(func(*lockkit.Lease) { x.record("leading") }),
		lockkit.OnNotLeading(func(_ *lockkit.Lease, end lockkit.TermEnd) { x.record(string(end)) }),
	}
}

func TestTermEndReasons(t *testing.T) {
	errWork := errors.New("bad item")
	release := func(ctx context.Context) error {
		l, err := lockkit.LeaseFromContext(ctx)
		if err != nil {
			return err
		}
		return l.Release(ctx)
	}
	for _, c := range []struct {
		name string
		work func(ctx context.Context, cancel func()) error
		want error
		end  string
	}{
		{"handler returns", func(context.Context, func()) error { return nil }, nil, "work_returned"},
		{"handler fails", func(context.Context, func()) error { return errWork }, errWork, "work_failed"},
		{"handler releases its lease", func(ctx context.Context, _ func()) error { return release(ctx) }, nil, "work_returned"},
		{"handler fails and releases its lease", func(ctx context.Context, _ func()) error { _ = release(ctx); return errWork }, errWork, "work_failed"},
		{"the caller cancels", func(ctx context.Context, cancel func()) error { cancel(); <-ctx.Done(); return nil }, context.Canceled, "cancelled"},
		{"the caller cancels and the handler fails", func(ctx context.Context, cancel func()) error { cancel(); <-ctx.Done(); return errWork }, context.Canceled, "cancelled"},
	} {
		t.Run(c.name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				t := w.t
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				var seen eventRecorder
				err := w.process().RunAsLeader(ctx, name, lease, func(ctx context.Context) error {
					seen.record("work")
					if _, held := w.item()["owner"]; !held {
						t.Error("the handler ran without the lock")
					}
					return c.work(ctx, cancel)
				}, seen.hooks()...)
				if !errors.Is(err, c.want) || c.want == errWork && err != errWork { //nolint:errorlint // returned unchanged
					t.Errorf("returned %v, want %v", err, c.want)
				}
				if got := seen.String(); got != "leading work "+c.end {
					t.Errorf("got %q, want a term that ends with %s", got, c.end)
				}
				if st, _ := w.process().State(t.Context(), name); st.Held {
					t.Error("the lock is still held")
				}
			})
		})
	}
}

func TestLostLeaseStartsNewTerm(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		var seen eventRecorder
		round := 0
		err := w.process().RunAsLeader(t.Context(), name, lease, func(ctx context.Context) error {
			if round++; round == 3 {
				return nil
			}
			w.putItem(heldItem("other", "v", "99"))
			<-ctx.Done()
			if !errors.Is(context.Cause(ctx), lockkit.ErrLeaseLost) {
				t.Errorf("cause %v, want ErrLeaseLost", context.Cause(ctx))
			}
			time.Sleep(2 * lease) // the election must wait for a handler that is slow to stop
			seen.record("stopped")
			return errors.New("ignored after the loss")
		}, seen.hooks()...)
		if err != nil {
			t.Error(err)
		}
		if got := seen.String(); got != "leading stopped lease_lost leading stopped lease_lost leading work_returned" {
			t.Errorf("got %q, want two lost terms and one that returns", got)
		}
	})
}

func TestHandlerPanicReleasesLockAndPropagates(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		var seen eventRecorder
		func() {
			defer func() {
				if v := recover(); v != "boom" {
					t.Errorf("recovered %v, want boom", v)
				}
			}()
			_ = w.process().RunAsLeader(t.Context(), name, lease, func(context.Context) error { panic("boom") }, seen.hooks()...)
		}()
		if got := seen.String(); got != "leading work_failed" {
			t.Errorf("got %q, want a term that ends with work_failed", got)
		}
		if st, _ := w.process().State(t.Context(), name); st.Held {
			t.Error("the lock is still held")
		}
	})
}

func TestCallbackPanicReleasesLock(t *testing.T) {
	boom := func() { panic("boom") }
	for when, hook := range map[string]lockkit.LeaderOption{
		"leading":     lockkit.OnLeading(func(*lockkit.Lease) { boom() }),
		"not leading": lockkit.OnNotLeading(func(*lockkit.Lease, lockkit.TermEnd) { boom() }),
	} {
		t.Run(when, func(t *testing.T) {
			inWorld(t, func(w *world) {
				t := w.t
				func() {
					defer func() {
						if v := recover(); v != "boom" {
							t.Errorf("recovered %v, want boom", v)
						}
					}()
					_ = w.process().RunAsLeader(t.Context(), name, lease, func(context.Context) error { return nil }, hook)
				}()
				if st, _ := w.process().State(t.Context(), name); st.Held {
					t.Error("the lock is still held")
				}
			})
		})
	}
}

// RunAsLeader releases the lock even if the handler returns just before the context's deadline.
func TestElectionReleasesLockNearDeadline(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultDelay, Wait: 25 * time.Millisecond, Count: -1})
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		if err := w.process().RunAsLeader(ctx, name, lease, func(context.Context) error {
			time.Sleep(4970 * time.Millisecond)
			return nil
		}); err != nil {
			t.Error(err)
		}
		if st, _ := w.process().State(t.Context(), name); st.Held {
			t.Error("the lock is still held")
		}
	})
}

func TestElectionErrors(t *testing.T) {
	for _, c := range []struct {
		name  string
		do    func(w *world)
		table string
		want  any
	}{
		{"a missing table", func(*world) {}, "nowhere", new(*types.ResourceNotFoundException)},
		{"no permission", func(w *world) {
			w.db.Inject(locktest.Fault{Kind: locktest.FaultError, Code: "AccessDeniedException", Count: -1})
		}, table, nil},
		{"not a lock", func(w *world) { w.putItem(nil) }, table, new(*lockkit.NotALockError)},
	} {
		t.Run(c.name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				t := w.t
				c.do(w)
				locks, err := lockkit.New(w.client, c.table)
				if err != nil {
					t.Fatal(err)
				}
				err = locks.RunAsLeader(t.Context(), name, lease, func(context.Context) error { t.Error("the handler ran"); return nil })
				e, ok := errors.AsType[*lockkit.ElectionError](err)
				if !ok || e.Lock != name || e.Table != c.table {
					t.Fatalf("got %v, want an ElectionError", err)
				}
				if c.want != nil && !errors.As(err, c.want) {
					t.Errorf("%v does not wrap its cause", err)
				}
			})
		})
	}
	inWorld(t, func(w *world) {
		golden.Error(w.t, w.process().RunAsLeader(w.t.Context(), name, time.Millisecond, nil), "1ms lease and nil handler")
	})
}

// The election retries every third of the lease and logs the outage once.
func TestElectionRetriesThroughOutage(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		var log logRecorder
		stop := w.db.Inject(locktest.Fault{Kind: locktest.FaultFailBefore, Count: -1})
		time.AfterFunc(5*time.Minute, stop)
		var took time.Duration
		began := time.Now()
		err := w.process(lockkit.WithLogger(log.logger())).RunAsLeader(t.Context(), name, lease, func(context.Context) error {
			took = time.Since(began)
			return nil
		})
		if err != nil || took < 5*time.Minute || took > 5*time.Minute+lease/3+time.Second {
			t.Errorf("became leader after %s, error %v; want success within one retry after the 5m outage", took, err)
		}
		if got := log.ids(); !slices.Equal(got, []int64{44, 49, 45, 46}) {
			t.Errorf("logged %v, want events 44, 49, 45 and 46", got)
		}
	})
}

func TestElectionDoesNotLogHeldLockAsOutage(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		l := w.acquire(w.process())
		time.AfterFunc(5*time.Minute, func() { w.releaseNonFatal(l) })
		var log logRecorder
		err := w.process(lockkit.WithLogger(log.logger())).RunAsLeader(t.Context(), name, lease, func(context.Context) error { return nil },
			lockkit.AcquireWith(lockkit.GiveUpWhenAlive()))
		if err != nil {
			t.Error(err)
		}
		if got := log.ids(); !slices.Equal(got, []int64{45, 46}) {
			t.Errorf("logged %v, want only leadership events", got)
		}
	})
}

func TestElectionLogsLeaseLabel(t *testing.T) {
	for want, opts := range map[string][]lockkit.AcquireOption{"pod-1": nil, "worker-2": {lockkit.Labelled("worker-2")}} {
		inWorld(t, func(w *world) {
			var log logRecorder
			locks := w.process(lockkit.WithLogger(log.logger()), lockkit.WithHolderLabel("pod-1"))
			err := locks.RunAsLeader(w.t.Context(), name, lease, func(context.Context) error { return nil }, lockkit.AcquireWith(opts...))
			if got := log.lines(); err != nil || len(got) != 2 || got[0]["holder"] != want || got[1]["holder"] != want {
				w.t.Errorf("got %v, log %v; want two entries with holder %q", err, got, want)
			}
		})
	}
}

func TestElectionRetriesPromptlyWithLongLease(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		stop := w.db.Inject(locktest.Fault{Kind: locktest.FaultFailBefore, Count: -1})
		time.AfterFunc(5*time.Second, stop)
		d := elapsed(func() {
			if err := w.process().RunAsLeader(t.Context(), name, lockkit.MaxLease, func(context.Context) error { return nil }); err != nil {
				t.Error(err)
			}
		})
		if d > 15*time.Second {
			t.Errorf("became leader after %s, want at most 15s for a 5s outage", d)
		}
	})
}

// A standby process notices a release promptly, no matter how long it has been waiting.
func TestStandbyAcquiresReleasedLock(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		l := w.acquire(w.process())
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		var led time.Time
		wait := background(func() {
			_ = w.process().RunAsLeader(ctx, name, lease, func(context.Context) error { led = time.Now(); return nil })
		})
		time.Sleep(10 * time.Minute)
		released := time.Now()
		w.release(l)
		wait()
		if d := led.Sub(released); d > lease/3+time.Second {
			t.Errorf("became leader %s after the release, want within a third of the lease", d)
		}
	})
}

func TestLeaseFromContext(t *testing.T) {
	inWorld(t, func(w *world) {
		if l, err := lockkit.LeaseFromContext(t.Context()); !errors.Is(err, lockkit.ErrNoLease) || l != nil {
			t.Errorf("without a lease: got %v, %v; want ErrNoLease", l, err)
		}
		own := w.acquire(w.process())
		ctx, cancel := own.Context(w.t.Context())
		defer cancel()
		if l, err := lockkit.LeaseFromContext(ctx); l != own || err != nil {
			t.Errorf("Lease.Context carries %v, %v; want its own lease", l, err)
		}
		var term *lockkit.Lease
		err := w.process().RunAsLeader(ctx, "leader", lease, func(ctx context.Context) error {
			l, err := lockkit.LeaseFromContext(ctx)
			if err != nil || l != term || l.Token() == 0 {
				t.Errorf("LeaseFromContext = %v, %v; want %v", l, err, term)
			}
			return err
		}, lockkit.OnLeading(func(l *lockkit.Lease) { term = l }))
		if err != nil {
			t.Error(err)
		}
		w.release(own)
	})
}

func TestConditionCheckFromContext(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		if _, err := lockkit.ConditionCheckFromContext(t.Context()); !errors.Is(err, lockkit.ErrNoLease) {
			t.Errorf("without a lease: got %v, want ErrNoLease", err)
		}
		token := func(ctx context.Context) string {
			check, err := lockkit.ConditionCheckFromContext(ctx)
			if err != nil {
				t.Fatal(err)
			}
			return check.ConditionCheck.ExpressionAttributeValues[":lkf"].(*types.AttributeValueMemberN).Value +
				check.ConditionCheck.Key["pk"].(*types.AttributeValueMemberS).Value
		}
		err := w.process().RunAsLeader(t.Context(), "outer", lease, func(outer context.Context) error {
			was := token(outer)
			err := w.process().RunAsLeader(outer, "inner", lease, func(inner context.Context) error {
				if got := token(inner); !strings.HasSuffix(got, "LOCK#inner") {
					t.Errorf("in the inner term: got key %s, want LOCK#inner", got)
				}
				return nil
			})
			if token(outer) != was {
				t.Error("the outer context no longer carries the outer lease")
			}
			return err
		})
		if err != nil {
			t.Error(err)
		}
	})
}

func TestGuaranteeLeaderHoldsLockUntilHandlerReturns(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		owner := func() string {
			o, _ := w.item()["owner"].(*types.AttributeValueMemberS)
			if o == nil {
				return ""
			}
			return o.Value
		}
		// The handler runs for three leases and ignores its context. The lock must stay held
		// whether or not the caller cancels.
		for _, cancelled := range []bool{true, false} {
			ctx, cancel := context.WithCancel(t.Context())
			err := w.process().RunAsLeader(ctx, name, lease, func(context.Context) error {
				mine := owner()
				if cancelled {
					cancel()
				}
				time.Sleep(3 * lease)
				if mine == "" || owner() != mine {
					t.Errorf("the owner changed from %q to %q while the handler ran", mine, owner())
				}
				return nil
			})
			cancel()
			if cancelled != errors.Is(err, context.Canceled) || owner() != "" {
				t.Errorf("canceled %t: got error %v, owner %q; want a matching error and a free lock", cancelled, err, owner())
			}
		}
		// The acquire succeeds, but its responses are lost until the lease has expired.
		stop := w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultDropAnswer, Wait: 2500 * time.Millisecond, Count: 3})
		defer stop()
		began := time.Now()
		err := w.process().RunAsLeader(t.Context(), name, 2*time.Second, func(ctx context.Context) error {
			if ctx.Err() != nil || time.Since(began) < 2*time.Second {
				t.Errorf("a term began after %s with %v, want a live lease after at least 2s", time.Since(began), context.Cause(ctx))
			}
			return nil
		})
		if err != nil {
			t.Error(err)
		}
	})
}
