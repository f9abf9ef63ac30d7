package observer_test

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/function/wiring"
	"github.com/solotick/solotick/internal/monitor/alert"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/monitor/observer"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// observerRequest identifies a request across runs, in which concurrent requests can have another order.
type observerRequest struct {
	name string // the operation and its subject
	nth  int    // counts the earlier requests with this name
}

func (r observerRequest) isWrite() bool {
	return strings.HasPrefix(r.name, "PutItem") || strings.HasPrefix(r.name, "UpdateItem") || strings.HasPrefix(r.name, "DeleteItem")
}

// isRetried reports whether the observer repeats the request in the same check if it gets no response.
func (r observerRequest) isRetried() bool {
	leftToNextCheck := []string{"PutEvents", "/tags/", "/invocations"}
	contains := func(part string) bool { return strings.Contains(r.name, part) }
	return r.name != publishRequest && !slices.ContainsFunc(leftToNextCheck, contains)
}

// publishRequest is the name of a request to SNS.
const publishRequest = "POST /"

// stall withholds the response to one of the observer's requests. The zero value only records the requests.
type stall struct {
	target  observerRequest
	applied bool          // DynamoDB applies the request
	lasts   time.Duration // the request's retries get no response for this long either

	mu    sync.Mutex
	seen  []observerRequest
	began time.Time
}

func (st *stall) String() string {
	return fmt.Sprintf("%s %d applied=%t lasts=%s", st.target.name, st.target.nth, st.applied, st.lasts)
}

// affects records a request, and reports whether it gets no response.
func (st *stall) affects(name string) bool {
	st.mu.Lock()
	defer st.mu.Unlock()

	r := observerRequest{name: name}
	for slices.Contains(st.seen, r) {
		r.nth++
	}
	st.seen = append(st.seen, r)

	if r == st.target {
		st.began = time.Now()
		return true
	}
	return name == st.target.name && time.Since(st.began) < st.lasts
}

type doFunc func(*http.Request) (*http.Response, error)

func (do doFunc) Do(r *http.Request) (*http.Response, error) { return do(r) }

// install gives the simulation an observer whose requests can stall. No job may run before end is called.
// The test fails if an invocation of the observer times out.
func (st *stall) install(s *simulation.Installation) (end func()) {
	kind := dynamotest.FaultBlackHole
	if st.applied {
		kind = dynamotest.FaultDelayAnswer
	}
	remove := s.DB.Inject(dynamotest.Fault{Kind: kind, Wait: time.Hour, Count: -1, Match: func(r dynamotest.FaultRequest) bool {
		return st.affects(tableRequestName(s, r))
	}})

	cfg := s.Account.Config()
	cfg.HTTPClient = doFunc(func(r *http.Request) (*http.Response, error) {
		operation := cmp.Or(r.Header.Get("X-Amz-Target"), r.Method+" "+r.URL.Path)
		if st.affects(operation) {
			<-r.Context().Done()
			return nil, r.Context().Err()
		}
		return s.Account.Do(r)
	})

	app := &wiring.App{Locks: s.Locks, PartitionKey: "pk", SortKey: "sk", AWS: cfg, Logger: slog.New(slog.DiscardHandler)}
	o, err := observer.New(func(name string) string { return s.Env[name] }, app, s.DB.Client())
	s.Must(err)

	s.OtherObserver = func(ctx context.Context, event []byte) error {
		_, err := o.Serve(ctx, event)
		if ctx.Err() != nil {
			s.Error("the observer timed out")
		}
		return err
	}

	return func() {
		remove()
		s.OtherObserver = nil
	}
}

// tableRequestName returns the operation and the item's key, without the random part of a history entry's key.
func tableRequestName(s *simulation.Installation, r dynamotest.FaultRequest) string {
	var body struct{ Key, Item, ExpressionAttributeValues map[string]struct{ S string } }
	if err := json.Unmarshal(r.Body, &body); err != nil {
		s.Error(err)
	}

	partition := cmp.Or(body.Key["pk"], body.Item["pk"], body.ExpressionAttributeValues[":pk"])
	sort := cmp.Or(body.Item["event"], body.Key["sk"], body.Item["sk"])
	return strings.TrimSpace(r.Operation + " " + partition.S + " " + sort.S)
}

// stallScenario has jobs whose events are not yet delivered, and whose alerts are not yet sent.
type stallScenario struct {
	options simulation.Options
	setUp   func(*simulation.Installation) (jobs []string)
	want    []string // parts of the results without a stall
}

// prepare runs the jobs' ticks, and then installs the stall. The observer's invocations start no run.
func (sc stallScenario) prepare(s *simulation.Installation, st *stall) (jobs []string, endStall func()) {
	s.HoldEvents = true
	s.Intercept = func(string, []byte) bool { return true }
	jobs = sc.setUp(s)
	return jobs, st.install(s)
}

// observedAt matches the times in a ledger that a stall delays.
var observedAt = regexp.MustCompile(`"(passed|checked)":\d+`)

// stallOutcome has a scenario's results after each of two checks, and the duration of the first check.
type stallOutcome struct {
	first, second []string
	took          time.Duration
}

// run delivers the events and makes two checks. The stall ends after the first check.
func (sc stallScenario) run(t *testing.T, st *stall) (out stallOutcome) {
	t.Helper()
	simulation.Run(t, sc.options, func(s *simulation.Installation) {
		jobs, endStall := sc.prepare(s, st)
		start := time.Now()

		if s.DeliverHeld() != nil {
			s.Must(s.DeliverHeld()) // Lambda's retry
		}
		s.Until(start.Add(overdue.Every))
		_ = s.Check() // the results must not depend on Lambda's retry
		out.took = time.Since(start) - overdue.Every
		endStall()
		out.first = stallResults(s, jobs)
		for _, r := range st.seen {
			if strings.HasSuffix(r.name, "/invocations") {
				out.first = append(out.first, "request "+r.name)
			}
		}

		s.Until(start.Add(2 * overdue.Every))
		s.Must(s.Check())
		out.second = stallResults(s, jobs)
	})
	return out
}

// stallResults returns the distinct messages, alert events, history entries and ledgers.
func stallResults(s *simulation.Installation, jobs []string) (results []string) {
	for _, m := range s.Messages() {
		results = append(results, "message "+m.Subject+"\n"+m.Text)
	}
	for _, e := range s.Alerts() {
		results = append(results, fmt.Sprint("event ", e.Action, " ", e.Job, " ", e.State))
	}
	for _, name := range jobs {
		entries, err := s.History.List(s.Context(), name, history.Query{})
		s.Must(err)
		for _, e := range entries {
			results = append(results, fmt.Sprint("history ", name, " ", e.Detail.DetailType(), " ", e.Detail.About().Tick))
		}

		ledger, err := s.Observer.Records.Ledger(s.Context(), name, true)
		s.Must(err)
		results = append(results, "ledger "+name+" "+observedAt.ReplaceAllString(fmt.Sprint(ledger), "$1"))
	}

	slices.Sort(results)
	return slices.Compact(results)
}

// stalledInstallation has a job that pages, a job whose open incident gets another trigger, and two jobs with a notice.
var stalledInstallation = stallScenario{
	options: simulation.Options{Manual: true},
	want: []string{
		"broken is", "event trigger broken", "event trigger blocked disabled", "event trigger blocked failing",
		"event notice gappy missed_ticks", "event notice removed disappeared", "history",
	},
	setUp: func(s *simulation.Installation) (jobs []string) {
		broken := s.Deploy(&simulation.Function{Name: "broken", Schedule: simulation.Nightly, Fails: true, Scheduler: true})
		gappy := s.Deploy(&simulation.Function{Name: "gappy", Schedule: simulation.Hourly})
		removed := s.Deploy(&simulation.Function{Name: "removed", Schedule: simulation.Hourly})
		blocked := s.Deploy(&simulation.Function{Name: "blocked", Schedule: simulation.Nightly})
		s.Must(s.Check())

		s.Disable(blocked.Name)
		s.Pass(alert.Cooldown)
		s.Must(s.Check())
		s.WantMessages("blocked is disabled")
		blocked.Spec = `{"lease":"invalid"}`
		s.Deploy(blocked)

		s.Fire(gappy.Name, simulation.Night.Add(time.Hour)) // the first tick is not delivered
		s.Fire(removed.Name, simulation.Night.Add(time.Hour))
		s.Fire(broken.Name, simulation.Night)
		s.Settle()

		for _, f := range []*simulation.Function{broken, gappy, removed} {
			jobs = append(jobs, s.Job(f.Name).Spec.Name)
		}
		s.DeleteFunction(removed)
		s.DeleteTrigger(removed.Name)
		return jobs
	},
}

// stalledStack has a job that pages, and a long job that the observer continues.
var stalledStack = stallScenario{
	options: simulation.Options{Manual: true, Stack: true},
	want:    []string{"broken is", "history long", "long/invocations"},
	setUp: func(s *simulation.Installation) []string {
		specs := []job.Spec{{Name: "broken"}, {Name: "long", FinishWithin: 6 * time.Hour}}
		for _, spec := range specs {
			spec.Schedule = simulation.Nightly
			spec.Timeout = time.Minute
			f := s.DeployJob(manifest.Job{Spec: spec.WithDefaults()})
			f.Work = func(context.Context, *singleton.Run) error { return simulation.ErrDown }
		}
		s.Must(s.Check())

		s.Fire("broken", simulation.Night)
		s.Fire("long", simulation.Night)
		s.Settle()
		return []string{"broken", "long"}
	},
}

// Each request of the observer, to any service, gets no response once. Each write also times out with all its retries.
// The results must be those of a run without a stall, except for repetitions. If only one attempt of a retried
// request stalls, the first check must already have those results.
func TestUnansweredRequestLosesNothing(t *testing.T) {
	slow.SkipIfShort(t)
	slow.SkipIfRace(t)
	t.Parallel()
	for name, scenario := range map[string]stallScenario{"installation": stalledInstallation, "stack": stalledStack} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var none stall
			want := scenario.run(t, &none)
			for _, part := range scenario.want {
				if !strings.Contains(strings.Join(want.first, "\n"), part) {
					t.Fatalf("the results without a stall lack %q: %q", part, want.first)
				}
			}

			for _, r := range none.seen {
				stalls := []*stall{{target: r}}
				if r.isWrite() {
					const allRetries = 25 * time.Second
					stalls = append(stalls, &stall{target: r, applied: true},
						&stall{target: r, lasts: allRetries}, &stall{target: r, applied: true, lasts: allRetries})
				}
				for _, st := range stalls {
					t.Run(st.String(), func(t *testing.T) {
						got := scenario.run(t, st)
						if st.began.IsZero() {
							t.Error("the request was not sent")
						}
						wantResults(t, "second", got.second, want.second)
						if st.lasts > 0 {
							return
						}

						if delay := got.took - want.took; delay > 35*time.Second {
							t.Errorf("the request delayed the check by %s", delay)
						}
						if r.isRetried() {
							wantResults(t, "first", got.first, want.first)
						}
					})
				}
			}
		})
	}
}

func TestCheckRetriesUnansweredTableRequest(t *testing.T) {
	t.Parallel()
	simulation.Run(t, stalledStack.options, func(s *simulation.Installation) {
		st := &stall{target: observerRequest{name: "GetItem RUN#broken #closed"}}
		stalledStack.prepare(s, st)
		s.Must(s.DeliverHeld())
		s.Pass(overdue.Every)

		s.Must(s.Check())
		s.WantMessages("broken is overdue")
		if took := time.Since(st.began); took > 10*time.Second {
			s.Errorf("the check ended %s after the request", took)
		}
	})
}

func TestUnansweredMessageDoesNotDelayOtherMessages(t *testing.T) {
	t.Parallel()
	simulation.Run(t, stalledInstallation.options, func(s *simulation.Installation) {
		stalledInstallation.prepare(s, &stall{target: observerRequest{name: publishRequest}})
		s.Must(s.DeliverHeld())
		s.Pass(overdue.Every)

		if s.Check() == nil {
			s.Error("the check succeeded with an unsent message")
		}
		s.WantMessages("gappy missed ticks", "removed disappeared", "blocked is failing")

		s.Must(s.Check())
		s.WantMessages("broken is overdue")
	})
}

// A page's record must be stored even if its incident is not, or the recovery would have no message.
func TestRecoveryFollowsPageWhoseIncidentTimedOut(t *testing.T) {
	t.Parallel()
	simulation.Run(t, simulation.Options{Manual: true}, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Nightly})
		s.Must(s.Check())

		write := "PutItem ALERT#" + installation.Observer + "#incidents " + s.Job(f.Name).Spec.Name
		st := &stall{target: observerRequest{name: write}, lasts: time.Minute}
		endStall := st.install(s)
		s.Disable(f.Name)
		s.Must(s.Check())
		s.WantMessages("report is disabled")
		if st.began.IsZero() {
			s.Fatalf("%s is not among the requests %v", write, st.seen)
		}

		endStall()
		s.Enable(f.Name)
		s.Pass(overdue.Every)
		s.Must(s.Check())
		s.WantMessages("report recovered")
	})
}

func wantResults(t *testing.T, check string, got, want []string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("after the %s check, missing: %q\nunexpected: %q", check, without(want, got), without(got, want))
	}
}

func without(all, removed []string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(s string) bool { return slices.Contains(removed, s) })
}
