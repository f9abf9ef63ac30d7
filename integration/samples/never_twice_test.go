package samples

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

var (
	errAlreadyMarked = errors.New("may have been sent")
	errRefused       = errors.New("status 503")
)

// sendAtMostOnce follows "Never send twice" in docs/jobs.md. The function call sends one request.
func sendAtMostOnce(ctx context.Context, run *solotick.Run, office *postOffice, call func(ctx context.Context, action, id string) error) error {
	return solotick.Items(ctx, run, solotick.Loop[string]{
		List: func(_ context.Context, after string) ([]string, bool, error) {
			return office.list(run.Tick, after), false, nil
		},
		Key: func(id string) string { return id },
		Handle: func(ctx context.Context, id, _ string) error {
			err := call(ctx, "mark", id)
			if errors.Is(err, errAlreadyMarked) {
				return solotick.Skip(err)
			}
			if err != nil {
				return err
			}

			err = call(ctx, "send", id)
			if errors.Is(err, errRefused) {
				return errors.Join(err, call(ctx, "unmark", id))
			}
			if err != nil {
				return err // the mark stays
			}

			return call(ctx, "finish", id)
		},
	})
}

// postOffice has a table of messages, and a mail service without idempotency keys.
type postOffice struct {
	// outage returns the status of the mail service, or zero if it works. A 504 is a timeout.
	outage func() int

	mu        sync.Mutex
	status    map[string]string    // by ID: pending, sending or sent
	marked    map[string]time.Time // the tick of each mark
	delivered map[string]int
}

func newPostOffice(messages int) *postOffice {
	o := &postOffice{outage: func() int { return 0 }, status: map[string]string{}, marked: map[string]time.Time{}, delivered: map[string]int{}}
	for i := range messages {
		o.status[fmt.Sprintf("message-%02d", i)] = "pending"
	}
	return o
}

func (o *postOffice) list(tick time.Time, after string) []string {
	o.mu.Lock()
	defer o.mu.Unlock()

	return slices.DeleteFunc(slices.Sorted(maps.Keys(o.status)), func(id string) bool {
		markedInTick := o.status[id] == "sending" && o.marked[id].Equal(tick)
		listed := o.status[id] == "pending" || markedInTick
		return id <= after || !listed
	})
}

func (o *postOffice) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	o.mu.Lock()
	defer o.mu.Unlock()

	id := r.FormValue("id")
	switch r.URL.Path {
	case "/mark":
		if o.status[id] != "pending" {
			w.WriteHeader(http.StatusConflict)
			return
		}
		o.status[id] = "sending"
		o.marked[id], _ = time.Parse(time.RFC3339, r.FormValue("tick")) // caller formats the tick
	case "/unmark":
		o.status[id] = "pending"
	case "/finish":
		o.status[id] = "sent"
	case "/send":
		status := o.outage()
		onlyResponseLost := status == http.StatusGatewayTimeout && id == "message-01"
		if status == 0 || onlyResponseLost {
			o.delivered[id]++
		}
		if status != 0 {
			w.WriteHeader(status)
		}
	}
}

// caller returns the function with which a run sends requests to a postOffice.
func caller(run *solotick.Run, transport http.RoundTripper) func(ctx context.Context, action, id string) error {
	return func(ctx context.Context, action, id string) error {
		url := fmt.Sprintf("http://mail.test/%s?id=%s&tick=%s", action, id, run.Tick.Format(time.RFC3339))
		request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, http.NoBody)
		if err != nil {
			return err
		}

		response, err := transport.RoundTrip(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()

		return map[int]error{
			http.StatusConflict:           errAlreadyMarked,
			http.StatusServiceUnavailable: errRefused,
			http.StatusGatewayTimeout:     errors.New("timeout"),
		}[response.StatusCode]
	}
}

// lost returns the messages that were not delivered. It fails if a message was delivered twice.
func (o *postOffice) lost(limit int) (ids []string, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()

	for id := range o.status {
		if o.delivered[id] > 1 {
			return nil, fmt.Errorf("sent %s %d times", id, o.delivered[id])
		}
		if o.delivered[id] == 0 {
			ids = append(ids, id)
		}
	}

	if len(ids) > limit {
		return nil, fmt.Errorf("lost %d messages, want at most %d", len(ids), limit)
	}
	return ids, nil
}

// wantReportedLosses checks the number of lost messages, and that an alert names each one.
func (o *postOffice) wantReportedLosses(s *simulation.Installation, want int) {
	s.Helper()
	lost, err := o.lost(want)
	s.Must(err)
	if len(lost) != want {
		s.Errorf("lost %v, want %d messages", lost, want)
	}

	for _, id := range lost {
		if !strings.Contains(alertText(s), id) {
			s.Errorf("no alert names %s", id)
		}
	}
	if open := s.OpenIncidents(); len(open) > 0 {
		s.Errorf("the job has not recovered: %v", open)
	}
}

func deployMail(s *simulation.Installation, work singleton.Work) {
	s.Deploy(&simulation.Function{Name: "mail", Runtime: simulation.GoStart, Schedule: simulation.Hourly, Spec: `{"finishWithin":"1h"}`, Work: work})
}

// passOutage runs the job through two hours in which the mail service returns a status. The job must page.
func passOutage(s *simulation.Installation, status int) *postOffice {
	repaired := simulation.Night.Add(2*time.Hour + 10*time.Minute)
	office := newPostOffice(30)
	office.outage = func() int {
		if time.Now().Before(repaired) {
			return status
		}
		return 0
	}
	deployMail(s, func(ctx context.Context, run *solotick.Run) error {
		return sendAtMostOnce(ctx, run, office, caller(run, singletontest.Server(office)))
	})

	s.Until(repaired)
	if len(s.OpenIncidents()) == 0 {
		s.Error("the outage has not paged")
	}
	return office
}

func TestNeverSendTwiceLosesNothingToRefusals(t *testing.T) {
	simulation.Run(t, simulation.Options{CLI: simulatedCLI}, func(s *simulation.Installation) {
		office := passOutage(s, http.StatusServiceUnavailable)

		s.Pass(2 * time.Hour)
		office.wantReportedLosses(s, 0)
	})
}

// Six requests time out before MaxSkips stops the job. The service has delivered one of them.
func TestNeverSendTwiceLimitsLossesToTimeouts(t *testing.T) {
	simulation.Run(t, simulation.Options{CLI: simulatedCLI}, func(s *simulation.Installation) {
		office := passOutage(s, http.StatusGatewayTimeout)

		why := s.Shell("why mail").Stdout
		runPrinted(s, why, "--skip-item")
		runPrinted(s, why, "resume")
		s.Pass(2 * time.Hour)
		office.wantReportedLosses(s, 5)

		runPrinted(s, alertText(s), "--skipped")
		office.wantReportedLosses(s, 5)
	})
}

func TestNeverSendTwiceReportsMessageLostToKill(t *testing.T) {
	for action, want := range map[string]int{"mark": 0, "send": 1, "finish": 0} {
		t.Run("before "+action, func(t *testing.T) {
			simulation.Run(t, simulation.Options{}, func(s *simulation.Installation) {
				office := newPostOffice(5)
				var kill sync.Once
				deployMail(s, func(ctx context.Context, run *solotick.Run) error {
					call := caller(run, singletontest.Server(office))
					return sendAtMostOnce(ctx, run, office, func(ctx context.Context, next, id string) (err error) {
						if next == action && id == "message-02" {
							kill.Do(func() { err = simulation.ErrKilled })
						}
						if err != nil {
							return err
						}
						return call(ctx, next, id)
					})
				})

				s.Until(simulation.Night.Add(30 * time.Minute))
				office.wantReportedLosses(s, want)
			})
		})
	}
}

func TestNeverSendTwiceSurvivesCrashes(t *testing.T) {
	t.Parallel()
	var office *postOffice
	program := func(p *singletontest.Process) singleton.Work {
		return func(ctx context.Context, run *solotick.Run) error {
			return sendAtMostOnce(ctx, run, office, caller(run, p.Transport(singletontest.Server(office))))
		}
	}
	check := func(*singletontest.World) error {
		_, err := office.lost(1)
		return err
	}

	singletontest.CrashEverywhere(t, hourly, program, check, singletontest.Setup(func(*singletontest.World) { office = newPostOffice(2) }))
}
