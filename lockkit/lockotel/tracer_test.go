package lockotel_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"go.opentelemetry.io/otel/trace"

	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
)

func TestLeaseSpans(t *testing.T) {
	withFixture(t, func(w *fixture) {
		t := w.t
		l := w.acquire(w.process(w.client))
		time.Sleep(lease/3 + time.Second)
		if err := l.Renew(t.Context()); err != nil {
			t.Fatal(err)
		}
		if err := l.Release(t.Context()); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		common := "db.collection.name=shop name=order-sweeper"
		w.wantSpans(
			fmt.Sprintf("Lock.Acquire acquired=true db.collection.name=shop fencing_token=%d name=order-sweeper takeover=false", l.Token()),
			"Lock.Renew "+common, "Lock.Renew "+common, "Lock.Release "+common,
		)
		w.wantMetrics(
			"solotick.lock.acquisitions {lease} db.collection.name=shop takeover=false 1",
			"solotick.lock.active_leases {lease} db.collection.name=shop 0",
			"solotick.lock.releases {release} db.collection.name=shop 1",
			"solotick.lock.renewals {renewal} db.collection.name=shop 2",
		)
	})
}

// A lease counts as active until it is released or lost.
func TestLeasesHeld(t *testing.T) {
	withFixture(t, func(w *fixture) {
		held := func(want int) {
			w.t.Helper()
			synctest.Wait()
			w.wantActive(want)
		}
		locks := w.process(w.client)
		l := w.acquire(locks)
		held(1)
		_ = l.Release(w.t.Context())
		_ = l.Release(w.t.Context())
		held(0)
		l = w.acquire(locks)
		held(1)
		w.occupy("999999999999999") // the next renewal finds another holder
		<-l.Done()
		held(0)
		_ = l.Release(w.t.Context())
		held(0)
	})
}

func TestHeldLockIsNotAnError(t *testing.T) {
	withFixture(t, func(w *fixture) {
		t := w.t
		w.occupy("7")
		locks := w.process(w.client)
		if _, err := locks.TryAcquire(t.Context(), name, lease); !errors.Is(err, lockkit.ErrHeld) {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := locks.Acquire(ctx, name, lease); !errors.Is(err, context.DeadlineExceeded) {
			t.Fatal(err)
		}
		w.wantSpans(
			"Lock.TryAcquire acquired=false db.collection.name=shop name=order-sweeper",
			"Lock.Acquire acquired=false db.collection.name=shop name=order-sweeper",
		)
		w.wantMetrics()
	})
}

func TestTakeoverAndLoss(t *testing.T) {
	withFixture(t, func(w *fixture) {
		w.occupy("7")
		l := w.acquire(w.process(w.client))
		w.occupy("9")
		<-l.Done()
		synctest.Wait() // let the failed renewal finish
		w.wantSpans(
			"Lock.Acquire acquired=true db.collection.name=shop fencing_token=8 name=order-sweeper takeover=true",
			"Lock.Renew db.collection.name=shop error.type=taken_over name=order-sweeper Error:taken_over",
		)
		w.wantMetrics(
			"solotick.lock.acquisitions {lease} db.collection.name=shop takeover=true 1",
			"solotick.lock.active_leases {lease} db.collection.name=shop 0",
			"solotick.lock.losses {lease} db.collection.name=shop loss_reason=taken_over 1",
			"solotick.lock.renewals {renewal} db.collection.name=shop error.type=taken_over 1",
		)
	})
}

func TestFailures(t *testing.T) {
	withFixture(t, func(w *fixture) {
		t := w.t
		locks := w.process(w.client)
		// Throttle eight requests. Each Acquire makes four attempts, so the election retries
		// twice.
		remove := w.db.Inject(locktest.Fault{Kind: locktest.FaultThrottle, Count: 8})
		if err := locks.RunAsLeader(t.Context(), name, lease, func(context.Context) error { return nil }); err != nil {
			t.Fatal(err)
		}
		remove()
		w.spans.take()
		// Both the renewal and the release fail.
		l := w.acquire(locks)
		w.spans.take()
		w.db.Inject(locktest.Fault{Kind: locktest.FaultError, Code: "AccessDeniedException", Count: -1})
		if err := l.Renew(t.Context()); err == nil {
			t.Fatal("renewed")
		}
		if err := l.Release(t.Context()); err == nil {
			t.Fatal("released")
		}
		synctest.Wait()
		w.wantSpans(
			"Lock.Renew db.collection.name=shop error.type=AccessDeniedException name=order-sweeper Error:AccessDeniedException",
			"Lock.Release db.collection.name=shop error.type=AccessDeniedException name=order-sweeper Error:AccessDeniedException",
		)
		w.wantMetrics(
			"solotick.lock.acquisitions {lease} db.collection.name=shop takeover=false 2",
			"solotick.lock.active_leases {lease} db.collection.name=shop 0",
			"solotick.lock.contention_retries {retry} db.collection.name=shop error.type=ProvisionedThroughputExceededException 2",
			"solotick.lock.releases {release} db.collection.name=shop 1",
			"solotick.lock.releases {release} db.collection.name=shop error.type=AccessDeniedException 1",
			"solotick.lock.renewals {renewal} db.collection.name=shop error.type=AccessDeniedException 1",
		)
	})
}

// A heartbeat renewal starts a new trace. An explicit Renew joins the caller's trace.
func TestTraces(t *testing.T) {
	withFixture(t, func(w *fixture) {
		t := w.t
		ctx, caller := w.spans.Tracer("test").Start(t.Context(), "caller")
		l, err := w.process(w.client).Acquire(ctx, name, lease)
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(lease/3 + time.Second)
		_ = l.Renew(ctx)
		_ = l.Release(ctx)
		caller.End()
		spans := w.spans.take()
		acquire, beat := spans[0], spans[1]
		if beat.parent.IsValid() || beat.context.TraceID() == acquire.context.TraceID() {
			t.Error("the heartbeat renewal is not a root span")
		}
		if len(beat.links) != 1 || !beat.links[0].SpanContext.Equal(acquire.context) {
			t.Errorf("the heartbeat's renewal links to %v, want the acquire", beat.links)
		}
		for _, i := range []int{0, 2, 3} {
			if spans[i].parent.SpanID() != caller.SpanContext().SpanID() || len(spans[i].links) != 0 {
				t.Errorf("%s must be a child of the caller's span and have no links", spans[i].name)
			}
		}
	})
}

// spyClient is a client that records the active span of each request.
type spyClient struct {
	*dynamodb.Client
	under []string
}

func (c *spyClient) note(ctx context.Context, operation string) {
	span, ok := trace.SpanFromContext(ctx).(*span)
	if !ok {
		c.under = append(c.under, operation+" without a span")
		return
	}
	c.under = append(c.under, operation+" under "+span.name)
}

func (c *spyClient) UpdateItem(ctx context.Context, in *dynamodb.UpdateItemInput, o ...func(*dynamodb.Options)) (*dynamodb.UpdateItemOutput, error) {
	c.note(ctx, "UpdateItem")
	return c.Client.UpdateItem(ctx, in, o...)
}

func (c *spyClient) GetItem(ctx context.Context, in *dynamodb.GetItemInput, o ...func(*dynamodb.Options)) (*dynamodb.GetItemOutput, error) {
	c.note(ctx, "GetItem")
	return c.Client.GetItem(ctx, in, o...)
}

func TestRequestsCarrySpanContext(t *testing.T) {
	withFixture(t, func(w *fixture) {
		t := w.t
		client := &spyClient{Client: w.client}
		locks := w.process(client)
		w.occupy("7")
		_, _ = locks.TryAcquire(t.Context(), name, lease)
		_, _ = locks.TryAcquire(t.Context(), name, lease)
		_ = w.db.Delete(table, w.key())
		l := w.acquire(w.process(client))
		time.Sleep(lease/3 + time.Second)
		synctest.Wait()
		_ = l.Release(t.Context())
		compare(t, "requests", client.under, []string{
			"UpdateItem under Lock.TryAcquire", "GetItem under Lock.TryAcquire",
			"UpdateItem under Lock.Acquire", "UpdateItem under Lock.Renew", "UpdateItem under Lock.Release",
		})
	})
}

// Holder labels are never exported, and lock names never appear in metrics.
func TestLabelsAreNotExported(t *testing.T) {
	withFixture(t, func(w *fixture) {
		t := w.t
		locks := w.process(w.client, lockkit.WithHolderLabel(secret))
		w.occupy("7")
		_, _ = locks.TryAcquire(t.Context(), name, lease)
		short, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, _ = locks.Acquire(short, name, lease)
		l := w.acquire(w.process(w.client, lockkit.WithHolderLabel(secret)))
		w.occupy("99")
		_ = l.Renew(t.Context())
		_ = l.Release(t.Context())
		w.db.Inject(locktest.Fault{Kind: locktest.FaultError, Code: "AccessDeniedException", Message: secret, Count: -1})
		_, _ = locks.TryAcquire(t.Context(), name, lease)
		spans := w.spans.take()
		if len(spans) < 5 {
			t.Fatalf("got %d spans, want at least 5", len(spans))
		}
		for _, s := range spans {
			if text := fmt.Sprint(s.name, s.attributes, s.description); strings.Contains(text, secret) {
				t.Errorf("span contains the holder label: %s", text)
			}
		}
		metrics := w.metrics()
		if slices.ContainsFunc(metrics, func(m string) bool { return strings.Contains(m, secret) || strings.Contains(m, name) }) {
			t.Errorf("metrics contain a holder label or lock name: %q", metrics)
		}
	})
}
