package dynamo_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/dynamo"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// subscription is charged every 28 days. Send records in Charges, and Mark schedules in Due and Remind.
type subscription struct {
	ID      string    `dynamodbav:"id"`
	Status  string    `dynamodbav:"status,omitempty"`
	Due     time.Time `dynamodbav:"due"`
	Remind  bool      `dynamodbav:"remind,omitempty"`
	Charges int       `dynamodbav:"charges,omitempty"`
	Label   string    `dynamodbav:"label,omitempty"` // a status that is not in the index
	Sending string    `dynamodbav:"sending,omitempty"`
}

const (
	dueText  = "2001-02-01T04:00:00Z"
	dueKey   = "a/" + dueText
	nextText = "2001-03-01T04:00:00Z"
)

var (
	active  = values{"id": "a", "status": "active", "due": dueText}
	charged = values{"charges": 1}
	renewed = values{"due": nextText, "remind": true}

	later = tick.Add(2 * time.Hour)
)

func renew(m *subscription, _ time.Time) {
	m.Due = m.Due.AddDate(0, 0, 28)
	m.Remind = true
}

func charge(_ context.Context, m *subscription) error {
	m.Charges++
	return nil
}

// simulateBilling starts with one active row.
func simulateBilling(t *testing.T, scenario func(*shop[subscription])) {
	t.Helper()
	simulate(t, schema{}, renew, func(s *shop[subscription]) {
		s.send = charge
		s.put(active)
		scenario(s)
	})
}

func reject(m *subscription, _ string) { m.Status = "rejected" }

// forEachInterruption runs a scenario for each way to cancel or reschedule the row.
func forEachInterruption(t *testing.T, scenario func(s *shop[subscription], change values, reschedules bool)) {
	t.Helper()
	for name, change := range map[string]values{
		"canceled":               {"status": "canceled"},
		"no status":              {"status": nil},
		"no due time":            {"due": nil},
		"no keys":                {"status": nil, "due": nil, "label": "canceled"},
		"canceled with end":      {"status": "canceled", "due": "2001-07-07T00:00:00Z"},
		"rescheduled":            {"due": "2001-07-07T00:00:00Z"},
		"rescheduled as by Mark": {"due": nextText},
	} {
		t.Run(name, func(t *testing.T) {
			simulateBilling(t, func(s *shop[subscription]) { scenario(s, change, strings.HasPrefix(name, "rescheduled")) })
		})
	}
}

func wantReported(s *shop[subscription], reschedules bool) {
	s.T.Helper()
	if reschedules {
		s.wantSkipped("due time changed")
	} else {
		s.wantSkipped("")
	}
}

func TestChangeBeforeClaimSendsNothing(t *testing.T) {
	forEachInterruption(t, func(s *shop[subscription], change values, _ bool) {
		s.intercept(func(input any, next func() (any, error)) (any, error) {
			if _, ok := input.(*dynamodb.UpdateItemInput); ok { // the index has listed the row
				s.update("a", change)
			}
			return next()
		})
		s.finish(tick)

		s.wantCalls()
		s.wantRow(active, change)
		s.wantSkipped("")
	})
}

func TestChangeDuringCallKeepsRecordAndOmitsMark(t *testing.T) {
	for _, losesResponse := range []bool{false, true} {
		forEachInterruption(t, func(s *shop[subscription], change values, reschedules bool) {
			s.send = func(ctx context.Context, m *subscription) error {
				s.update("a", change)
				m.Status = "past_due"
				return charge(ctx, m)
			}
			if losesResponse {
				s.loseResponse(2, func() {})
			}
			s.finish(tick)

			s.wantCalls(dueKey)
			s.wantRow(active, change, charged)
			wantReported(s, reschedules)
		})
	}
}

func TestRetryCanTellThatRowWasCanceled(t *testing.T) {
	forEachInterruption(t, func(s *shop[subscription], change values, reschedules bool) {
		s.send = func(ctx context.Context, _ *subscription) error {
			if dynamo.Canceled(ctx) {
				s.T.Error("Canceled is true before the change")
			}
			return errTimeout
		}
		s.wantError(s.run(tick), "504")
		s.wantError(s.run(tick), "504")
		s.update("a", change)

		s.outbox.Mark = func(*subscription, time.Time) { s.T.Error("Mark has run for a canceled row") }
		s.send = func(ctx context.Context, m *subscription) error {
			if !dynamo.Canceled(ctx) || m.Status != "active" || !m.Due.Equal(tick) {
				s.T.Errorf("Canceled is %t for %+v", dynamo.Canceled(ctx), m)
			}
			m.Status = "past_due"
			return charge(ctx, m)
		}
		s.finish(tick)

		s.wantCalls(dueKey, dueKey, dueKey)
		s.wantRow(active, change, charged)
		wantReported(s, reschedules)
	})
}

func TestChangeDuringRejectedCallOmitsReject(t *testing.T) {
	forEachInterruption(t, func(s *shop[subscription], change values, reschedules bool) {
		s.outbox.Reject = reject
		s.send = func(_ context.Context, m *subscription) error {
			s.update("a", change)
			m.Charges++
			return errInvalid
		}
		s.finish(tick)

		s.wantRow(active, change, charged)
		if reschedules {
			s.wantSkipped("invalid card")
		} else {
			s.wantSkipped("")
		}
	})
}

func TestChangeBetweenRejectionAndRejectOmitsReject(t *testing.T) {
	forEachInterruption(t, func(s *shop[subscription], change values, _ bool) {
		s.send = func(context.Context, *subscription) error { return errInvalid }
		s.outbox.Reject = func(m *subscription, reason string) {
			s.update("a", change)
			m.Remind = true
			reject(m, reason)
		}
		s.finish(tick)

		s.wantRow(active, change)
		s.wantSkipped("")
	})
}

func TestRowResumedDuringLookupIsSentAgain(t *testing.T) {
	simulateBilling(t, func(s *shop[subscription]) {
		s.send = func(context.Context, *subscription) error { return errDown }
		s.wantError(s.run(tick), "500")
		s.update("a", values{"status": "paused"})

		s.send = func(context.Context, *subscription) error { // finds no charge
			s.update("a", values{"status": "active"})
			return nil
		}
		s.finish(tick)
		s.wantRow(active)
		s.wantSkipped("")

		s.send = charge
		s.finish(later)
		s.wantCalls(dueKey, dueKey, dueKey)
		s.wantRow(active, charged, renewed)
	})
}

func TestDeclineIsStoredUnlessApplicationChangesStatus(t *testing.T) {
	for _, c := range []struct{ change, want values }{
		{values{"other": 1}, with(renewed, values{"status": "past_due", "label": "declined"})},
		{values{"status": "canceled"}, values{"label": "declined"}},
		{values{"status": nil, "label": "canceled"}, nil},
	} {
		simulateBilling(t, func(s *shop[subscription]) {
			s.send = func(_ context.Context, m *subscription) error {
				s.update("a", c.change)
				m.Status = "past_due"
				m.Label = "declined"
				return nil
			}
			s.finish(tick)

			s.wantRow(active, c.change, c.want)
			s.wantSkipped("")
		})
	}
}

func TestLostResponseChangesNothing(t *testing.T) {
	sendOnce := func(m *subscription, _ time.Time) {
		m.Status = "sent"
		m.Label = "" // undoes an edit of send
	}
	canceled := values{"status": "canceled"}

	for name, c := range map[string]struct {
		request    int
		mark       func(*subscription, time.Time)
		then, want values
	}{
		"claim":                   {1, renew, nil, with(renewed, values{"label": "paid"})},
		"mark":                    {2, renew, nil, with(renewed, values{"label": "paid"})},
		"mark, then cancellation": {2, renew, canceled, with(renewed, values{"label": "paid"})},
		"mark, then an edit":      {2, renew, values{"label": "refunded"}, renewed},
		"last mark":               {2, sendOnce, nil, values{"status": "sent"}},
		"last mark, cancellation": {2, sendOnce, canceled, nil},
	} {
		t.Run(name, func(t *testing.T) {
			simulateBilling(t, func(s *shop[subscription]) {
				s.outbox.Mark = c.mark
				s.send = func(ctx context.Context, m *subscription) error {
					m.Label = "paid"
					return charge(ctx, m)
				}
				s.loseResponse(c.request, func() {
					if c.then != nil {
						s.update("a", c.then)
					}
				})
				s.must(s.run(tick))

				s.wantCalls(dueKey)
				s.wantRow(active, charged, c.want, c.then)
				s.wantSkipped("")
			})
		})
	}
}

func TestRowGivenUpDuringCallGetsNoFurtherCall(t *testing.T) {
	for _, giveUp := range []values{{"status": "dead", "sending": nil}, {"status": nil, "sending": nil}} {
		for result, record := range map[error]values{nil: charged, errInvalid: charged, errDown: nil} {
			simulateBilling(t, func(s *shop[subscription]) {
				s.outbox.Reject = reject
				s.send = func(_ context.Context, m *subscription) error {
					s.update("a", giveUp)
					m.Charges++
					return result
				}
				s.finish(tick)
				s.finish(later)

				s.wantCalls(dueKey)
				s.wantRow(active, giveUp, record)
				s.wantSkipped("")
			})
		}
	}
}

func TestRowDeletedDuringCallIsReported(t *testing.T) {
	simulateBilling(t, func(s *shop[subscription]) {
		s.send = func(ctx context.Context, m *subscription) error {
			s.remove("a")
			return charge(ctx, m)
		}
		s.finish(tick)

		s.wantSkipped("deleted or replaced")
		if row := s.get("a"); row != nil {
			s.T.Errorf("the row has returned as %v", row)
		}
	})
}

func TestRowReplacedDuringCallIsReported(t *testing.T) {
	for _, replacement := range []values{active, with(active, values{"due": "2001-07-07T00:00:00Z"})} {
		simulateBilling(t, func(s *shop[subscription]) {
			s.send = func(ctx context.Context, m *subscription) error {
				s.put(replacement)
				return charge(ctx, m)
			}
			s.finish(tick)

			s.wantSkipped("deleted or replaced")
			s.wantRow(replacement)
		})
	}
}

// provider ignores a repeated key. It is reached by HTTP, so that its requests get faults too.
type provider struct {
	mu      sync.Mutex
	charged map[string]bool // by idempotency key
}

func (p *provider) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	key, _ := io.ReadAll(r.Body)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.charged[string(key)] = true
}

func (p *provider) charges() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.charged)
}

func TestCancellationAtEveryFault(t *testing.T) {
	cases := []struct{ concurrency, attempts int }{{1, 3}, {2, 1}}
	if *onEmulator || slow.Shorten(t) {
		cases = cases[:1]
	}

	for _, c := range cases {
		t.Run(fmt.Sprintf("%+v", c), func(t *testing.T) {
			var s *shop[subscription]
			var service *provider
			setup := func(w *singletontest.World) {
				service = &provider{charged: map[string]bool{}}
				s = newShop(w, schema{}, renew)
				s.outbox.Concurrency = c.concurrency
				s.put(active)
				for i := range 2 * (c.concurrency - 1) { // the first row runs alone
					s.put(values{"id": fmt.Sprint(i), "status": "active", "due": tick.Add(-time.Second)})
				}
			}

			program := func(p *singletontest.Process) singleton.Work {
				db := s.client(p, func(o *dynamodb.Options) { o.RetryMaxAttempts = c.attempts })
				return func(ctx context.Context, run *solotick.Run) error {
					return s.outbox.SendDue(ctx, run, db, func(ctx context.Context, m *subscription, key string) error {
						request, _ := http.NewRequestWithContext(ctx, http.MethodPost, "http://pay.test", strings.NewReader(key))
						response, err := p.Transport(singletontest.Server(service)).RoundTrip(request)
						if err != nil {
							return err
						}
						return errors.Join(response.Body.Close(), charge(ctx, m))
					})
				}
			}

			var before values // just before the cancellation
			cancel := func(*singletontest.World) error {
				before = s.get("a")
				s.update("a", values{"status": "canceled"})
				return nil
			}

			check := func(*singletontest.World) error {
				want, charges := with(before, values{"status": "canceled", "sending": nil}), 2*(c.concurrency-1)
				if before["sending"] != nil || before["charges"] != nil {
					want["charges"] = 1
					charges++
				}
				if got := s.get("a"); fmt.Sprint(got) != fmt.Sprint(want) || service.charges() != charges || s.skipped() != "" {
					return fmt.Errorf("got %v after %d charges, want %v after %d; skipped: %q", got, service.charges(), want, charges, s.skipped())
				}
				return nil
			}

			singletontest.CrashEverywhere(t, spec, program, check, singletontest.Meanwhile(cancel),
				singletontest.Setup(setup), singletontest.Ticks(tick, tick.Add(5*time.Minute)))
		})
	}
}
