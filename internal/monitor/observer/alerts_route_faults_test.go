package observer_test

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/monitor/alert"
	"github.com/solotick/solotick/internal/monitor/observer"
	"github.com/solotick/solotick/internal/repo/seed"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func TestFailedEventIsRetriedWithoutRepeatingSNS(t *testing.T) {
	t.Parallel()
	for name, bus := range map[string]http.HandlerFunc{
		"request fails": func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) },
		"entry fails": func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprint(w, `{"FailedEntryCount":1,"Entries":[{"ErrorCode":"ThrottlingException"}]}`)
		},
		"request hangs": func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() },
	} {
		t.Run(name, func(t *testing.T) {
			inRouted(t, func(r *routed) {
				r.fail(r.add("report", "payments"))
				r.Account.Next = bus
				r.check()
				r.wantMessages(1)
				r.minute()
				r.Account.Next = r.Account.Cloud
				r.RestartObserver()
				r.minute("trigger report failing payments")
				r.check()
				r.wantMessages(1)
			})
		})
	}
}

func TestAcceptedEntryIsNotPublishedAgain(t *testing.T) {
	t.Parallel()
	inRouted(t, func(r *routed) {
		r.Account.Next = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprint(w, `{"FailedEntryCount":1,"Entries":[{"EventId":"1"},{"ErrorCode":"InternalException"}]}`)
		})
		queued := []alert.Event{{Action: alert.Notice, Job: "a"}, {Action: alert.Notice, Job: "b"}}
		err := r.incidents().Change(r.Context(), "lock", alert.Incident{}, func(in alert.Incident) (alert.Incident, bool) {
			in.Record.Job.Name, in.Unsent = "lock", queued
			return in, true
		})
		r.Must(err)
		r.minute()
		r.Account.Next = r.Account.Cloud
		r.minute("notice b")
	})
}

func TestStuckEventFailsFullCheck(t *testing.T) {
	t.Parallel()
	inRouted(t, func(r *routed) {
		r.fail(r.add("earlier", "payments"))
		r.check("trigger earlier failing payments")
		r.RestartObserver()
		r.fail(r.add("report", ""))
		r.Account.Fail("PutEvents", "AccessDeniedException")
		r.check()
		r.check()
		time.Sleep(overdue.Every)
		if r.TakeObserverLog(); r.Check() == nil || !strings.Contains(r.ObserverLog(), "jobs looked after") {
			r.Errorf("want an error and a summary; log: %s", r.ObserverLog())
		}
		r.wantMessages(2)
	})
}

func TestRetriedTriggerPrecedesItsResolve(t *testing.T) {
	t.Parallel()
	inRouted(t, func(r *routed) {
		spec := r.add("report", "payments")
		r.fail(spec)
		r.Account.Fail("PutEvents", "AccessDeniedException")
		r.check()
		r.complete(spec)
		r.check()
		r.Account.Fail("PutEvents", "")
		r.minute("trigger report failing payments")
		r.CheckUnfinished()
		r.want() // EventBridge could reorder them
		r.minute("resolve report recovered payments")
		r.wantMessages(2)
	})
}

func TestEventsDoNotDependOnSNS(t *testing.T) {
	t.Parallel()
	inRouted(t, func(r *routed) {
		spec := r.add("report", "payments")
		r.Account.Deny = "Publish"
		check := func(want ...string) {
			r.Helper()
			if time.Sleep(overdue.Every); (r.Check() != nil) != (len(r.Alerts()) < 2) {
				r.Error("a check must fail while SNS lacks an alert")
			}
			r.want(want...)
		}
		r.fail(spec)
		check("trigger report failing payments")
		check()
		r.complete(spec)
		check("resolve report recovered payments")
		check()
	})
}

func TestUnreadableTag(t *testing.T) {
	t.Parallel()
	for code, test := range map[string]func(*routed){
		"AccessDeniedException":     func(r *routed) { r.check("trigger report failing") },
		"ResourceNotFoundException": func(r *routed) { r.check("trigger report failing") },
		"TooManyRequestsException": func(r *routed) {
			r.check()
			r.Account.Fail("ListTags", "")
			r.minute("trigger report failing payments")
		},
		"ServiceException": func(r *routed) {
			r.check()
			r.minute()
			r.minute()
			r.minute("trigger report failing")
		},
	} {
		t.Run(code, func(t *testing.T) {
			inRouted(t, func(r *routed) {
				spec := r.add("report", "payments")
				r.fail(spec)
				r.Account.Fail("ListTags", code)
				test(r)
				r.wantMessages(1)
				r.Account.Fail("ListTags", "")
				r.complete(spec)
				r.check(strings.TrimSpace("resolve report recovered " + r.Alerts()[0].Tag))
			})
		})
	}
}

func TestHangingTagReadsDelayEventsOnlyBriefly(t *testing.T) {
	t.Parallel()
	inRouted(t, func(r *routed) {
		r.Account.Hang = "ListTags"
		var want []string
		for i := range 40 {
			r.fail(r.add(fmt.Sprint("f", i), "payments"))
			want = append(want, fmt.Sprint("trigger f", i, " failing"))
		}
		r.check()
		r.wantMessages(1)
		time.Sleep(observer.TagPatience)
		r.minute(want...)
	})
}

// After the faults end, a pager has an open incident for exactly the unhealthy jobs.
func TestIncidentsConvergeAfterFaults(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	rng := seed.Rand(t)
	for range seed.Cases(t, 2) {
		inRouted(t, func(r *routed) {
			var specs []job.Spec
			for _, name := range []string{"a", "b"} {
				specs = append(specs, r.add(name, "payments"))
			}
			lossy := http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) { // publishes, but loses the response
				w.WriteHeader(http.StatusBadRequest)
				r.Account.Cloud.ServeHTTP(w, request)
			})
			step := func() {
				time.Sleep(overdue.Every)
				_ = r.Check() // a fault can fail the check
			}
			for range 30 {
				for _, operation := range []string{"PutEvents", "Publish", "ListTags"} {
					r.Account.Fail(operation, []string{"InvalidRequest", "", ""}[rng.IntN(3)])
				}
				r.Account.Next = []http.Handler{lossy, r.Account.Cloud, r.Account.Cloud}[rng.IntN(3)]
				r.tag("a", fmt.Sprint("team-", rng.IntN(3)))
				r.run(specs[rng.IntN(2)], tickNow(), []error{errors.New("disk full"), nil, nil}[rng.IntN(3)])
				step()
			}
			for _, operation := range []string{"PutEvents", "Publish", "ListTags"} {
				r.Account.Fail(operation, "")
			}
			r.Account.Next = r.Account.Cloud
			for range 8 {
				step()
			}
			open := map[[2]string]bool{} // by job and route
			for _, e := range r.Alerts() {
				if id := [2]string{e.Job, e.Tag}; e.Action == alert.Trigger {
					open[id] = true
				} else {
					delete(open, id)
				}
			}
			records, err := r.Observer.Alerts.Load(r.Context())
			for _, record := range records {
				n := 0
				for id := range open {
					if id[0] == record.Name() {
						n++
					}
				}
				if n > 1 || (n == 1) != (record.State != alert.Healthy) {
					r.Errorf("%s has the state %q and %d open incidents: %+v", record.Name(), record.State, n, r.Alerts())
				}
			}
			if err != nil || len(records) != len(specs) {
				r.Fatal(records, err)
			}
		})
	}
}
