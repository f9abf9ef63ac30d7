package samples

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/internal/repo/sequence"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// mailAPI is a mail service that honors idempotency keys.
type mailAPI struct {
	invoices int
	// status returns the status of an attempt to send an invoice, or zero to accept it.
	status      func(invoice string) int
	reportError error

	mu       sync.Mutex
	sent     map[string]string // invoices by idempotency key
	reported int
}

func newMailAPI(invoices int) *mailAPI {
	return &mailAPI{invoices: invoices, sent: map[string]string{}, status: func(string) int { return 0 }}
}

func (a *mailAPI) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	a.mu.Lock()
	defer a.mu.Unlock()
	invoice := strings.TrimPrefix(r.URL.Path, "/")
	if status := a.status(invoice); status != 0 {
		w.WriteHeader(status)
		return
	}
	a.sent[r.Header.Get("Idempotency-Key")] = invoice
	w.WriteHeader(http.StatusAccepted)
}

func (a *mailAPI) check(want int) error {
	invoices := map[string]bool{}
	for _, invoice := range a.sent {
		invoices[invoice] = true
	}
	if len(a.sent) != want || len(invoices) != want || a.reported != want {
		return fmt.Errorf("%d messages for %d invoices, and a report of %d; want %d", len(a.sent), len(invoices), a.reported, want)
	}
	return nil
}

// program returns the sample with a mailer that uses net/http. If strict is set, Send also returns an
// error for a rejected message, as SDKs do.
func (a *mailAPI) program(strict bool) singletontest.Program {
	return func(p *singletontest.Process) singleton.Work {
		mail := httpMailer{a, &http.Client{Transport: p.Transport(singletontest.Server(a))}, strict}
		return func(ctx context.Context, run *solotick.Run) error { return remind(ctx, run, mail) }
	}
}

type httpMailer struct {
	api    *mailAPI
	client *http.Client
	strict bool
}

func (m httpMailer) Due(_ context.Context, since, until time.Time, after string) (invoices []string, more bool, err error) {
	for i := 1; i <= m.api.invoices && since.Before(tick) && !until.Before(tick); i++ {
		if invoice := fmt.Sprintf("%03d", i); invoice > after {
			invoices = append(invoices, invoice)
		}
	}
	return invoices[:min(len(invoices), 30)], len(invoices) > 30, nil
}

func (m httpMailer) Send(ctx context.Context, invoice, idempotencyKey string) (int, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://mail.test/"+invoice, http.NoBody)
	if err != nil {
		return 0, err
	}
	request.Header.Set("Idempotency-Key", idempotencyKey)
	response, err := m.client.Do(request)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	if m.strict && response.StatusCode >= http.StatusBadRequest {
		err = errors.New(response.Status)
	}
	return response.StatusCode, err
}

func (m httpMailer) CountSent(context.Context, time.Time, time.Time) (int, error) {
	m.api.mu.Lock()
	defer m.api.mu.Unlock()
	return len(m.api.sent), nil
}

func (m httpMailer) Report(_ context.Context, _ time.Time, sent int) error {
	m.api.mu.Lock()
	defer m.api.mu.Unlock()
	if m.api.reportError == nil {
		m.api.reported = sent
	}
	return m.api.reportError
}

func TestRemindSurvivesCrashes(t *testing.T) {
	t.Parallel()
	var api *mailAPI
	singletontest.CrashEverywhere(t, hourly, func(p *singletontest.Process) singleton.Work { return api.program(false)(p) },
		func(*singletontest.World) error { return api.check(2) },
		singletontest.Setup(func(*singletontest.World) { api = newMailAPI(2) }))
}

// One address is invalid, the credential expires after 40 of 100 messages, and the API then limits the
// rate once.
func TestRemindCountsOnlyAcceptedMail(t *testing.T) {
	for name, strict := range map[string]bool{"status without an error": false, "status with an error": true} {
		t.Run(name, func(t *testing.T) {
			singletontest.Test(t, func(w *singletontest.World) {
				api, expired, limited := newMailAPI(100), true, false
				api.status = func(invoice string) int {
					switch {
					case invoice == "007":
						return http.StatusUnprocessableEntity
					case invoice > "040" && expired:
						return http.StatusUnauthorized
					case invoice == "050" && !limited:
						limited = true
						return http.StatusTooManyRequests
					}
					return 0
				}
				failed := w.Deliver(hourly, api.program(strict), singletontest.At(tick))
				wantOutcome(w.T, failed, singleton.Failed)
				if !strings.Contains(failed.Err.Error(), "401") || len(api.sent) != 39 || failed.Result.Counts["items_skipped"] != 1 {
					w.T.Errorf("%s, with %d messages and counts %v; want status 401 after 39 messages and one skip", failed, len(api.sent), failed.Result.Counts)
				}
				expired = false
				w.Finish(hourly, api.program(strict), singletontest.At(tick))
				must(w.T, api.check(99))
			})
		})
	}
}

func TestRemindRetriesOnlyTheReport(t *testing.T) {
	singletontest.Test(t, func(w *singletontest.World) {
		api, attempts := newMailAPI(3), 0
		api.reportError, api.status = errors.New("unavailable"), func(string) int { attempts++; return 0 }
		wantOutcome(w.T, w.Deliver(hourly, api.program(false), singletontest.At(tick)), singleton.Failed)
		api.reportError = nil
		wantOutcome(w.T, w.Deliver(hourly, api.program(false), singletontest.At(tick)), singleton.Completed)
		if err := api.check(3); err != nil || attempts != 3 {
			w.T.Errorf("%v after %d attempts to send, want 3", err, attempts)
		}
	})
}

// datedMailer is a mailer whose invoices have different due times. It records every reminder.
type datedMailer struct {
	due     map[int]time.Time
	sent    []int
	reports map[int64]int // by tick
}

func (m *datedMailer) Due(_ context.Context, since, until time.Time, after string) (invoices []string, more bool, err error) {
	for id, due := range m.due {
		if invoice := fmt.Sprintf("%03d", id); invoice > after && due.After(since) && !due.After(until) {
			invoices = append(invoices, invoice)
		}
	}
	slices.Sort(invoices)
	return invoices, false, nil
}

func (m *datedMailer) Send(_ context.Context, invoice, _ string) (int, error) {
	id, err := strconv.Atoi(invoice)
	m.sent = append(m.sent, id)
	return http.StatusAccepted, err
}

func (m *datedMailer) CountSent(_ context.Context, since, until time.Time) (n int, err error) {
	for id, due := range m.due {
		if slices.Contains(m.sent, id) && due.After(since) && !due.After(until) {
			n++
		}
	}
	return n, nil
}

func (m *datedMailer) Report(_ context.Context, tick time.Time, sent int) error {
	m.reports[tick.Unix()] = sent
	return nil
}

// Sample: integration/samples/mail.go.
func TestRemindSendsEachReminderThroughSequence(t *testing.T) {
	mail := &datedMailer{due: map[int]time.Time{}, reports: map[int64]int{}}
	program := programOf(func(ctx context.Context, run *solotick.Run) error { return remind(ctx, run, mail) })
	check := func(s sequence.State) error {
		reported := 0
		for _, sent := range mail.reports {
			reported += sent
		}
		if reported != len(s.Rows) {
			return fmt.Errorf("reported %d reminders, want %d", reported, len(s.Rows))
		}
		return s.CheckResentRows(mail.sent)
	}

	singletontest.Test(t, func(w *singletontest.World) {
		must(w.T, sequence.Run(sequence.Sample{
			Schedule: everyHour,
			Deliver:  sequence.InWorld(w, unbounded, program),
			Rows:     sequence.Rows{Insert: func(id int, due time.Time) { mail.due[id] = due }, NeverLate: true},
			Check:    check,
		}))
	})
}
