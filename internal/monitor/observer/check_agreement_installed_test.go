package observer_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/monitor/discovery"
	opscheck "github.com/solotick/solotick/internal/ops/check"
	"github.com/solotick/solotick/internal/ops/status"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// scan returns the last result for the function "bad", which is that of its alias if it has one.
func (s *neighbors) scan() opscheck.Scanned {
	s.Helper()
	functions, err := discovery.Find(s.Context(), s.Account.Config(), discovery.Query{Names: []string{"bad"}})
	s.Must(err)
	all := opscheck.Scan(s.Context(), s.Account.Config(), functions)
	return all[len(all)-1]
}

// status returns the status of the function "bad", and its text.
func (s *neighbors) status() (status.Status, string) {
	s.Helper()
	client, jobs := s.Client("bad")
	all, _, err := status.Read(s.Context(), client, jobs)
	s.Must(err)
	var text strings.Builder
	status.Print(show.Screen{To: &text}, all)
	return all[0], text.String()
}

func TestScanStatusWhyAndObserverAgree(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	snapStart := accounttest.Object{"ApplyOn": "PublishedVersions"}
	withAlias := func(s *neighbors) accounttest.Object {
		s.deploy("bad", longSpec, false)
		s.Account.Rule("bad", hourlyCron, "bad:live", "")
		return s.deploy("bad:live", longSpec, false)
	}
	lose := func(s *neighbors) { // the observer must start the next tick
		s.Must(s.Observer.Check(s.Context(), true))
		time.Sleep(62 * time.Minute)
	}
	for name, c := range map[string]struct {
		given   func(s *neighbors)
		health  string
		cause   string // in the alert, status and why; empty if the job can run
		scanned string // in the problems of scan; empty if only the observer can find the problem
	}{
		"timeout of 3 seconds":  {func(s *neighbors) { s.deploy("bad", "{}", true)["Timeout"] = 3 }, "blocked", "too short", "too short"},
		"SnapStart on an alias": {func(s *neighbors) { withAlias(s)["SnapStart"] = snapStart }, "blocked", "SnapStart", "SnapStart"},
		"no layer":              {func(s *neighbors) { delete(s.deploy("bad", "{}", true), "Layers") }, "blocked", "layer is missing", "layer is missing"},
		"corrupt lock": {func(s *neighbors) {
			s.deploy("bad", "{}", true)
			s.corrupt(badLock, lockitem.AttrFence, attribute.String("x"))
		}, "blocked", "attribute _type", "its lock item is invalid"},
		"rejected invocation": {func(s *neighbors) {
			s.deploy("bad", longSpec, true)
			s.Account.Fail("Invoke", "ResourceConflictException")
			lose(s)
		}, "failing", "ResourceConflictException", ""},
		"missing tag": {func(s *neighbors) {
			delete(s.deploy("bad", longSpec, true), "Tags")
			lose(s)
			s.Must(s.Observer.Check(s.Context(), true))
		}, "failing", "not allowed to invoke", installation.ContinueTag},
		"alias moved to an older version": {func(s *neighbors) {
			alias := withAlias(s)
			alias["Runtime"], alias["LastModified"] = "provided.al2023", "1999-06-01T00:00:00.000+0000"
			s.Must(s.Observer.Check(s.Context(), true))
			time.Sleep(time.Hour)
			s.runOnce(accounttest.FunctionARN + "bad#alias/live#rule/bad")
			time.Sleep(time.Minute)
			alias["LastModified"] = "1999-01-01T00:00:00.000+0000"
			lose(s)
		}, "failing", "either takes no lock or fails at startup", ""},

		// These configurations are not supported, but their ticks run.
		"timeout without time for init": {func(s *neighbors) {
			s.deploy("bad", "{}", true)["Timeout"] = 4
			s.pass(1)
		}, "healthy", "", "too short"},
		"SnapStart without a version": {func(s *neighbors) { s.deploy("bad", "{}", true)["SnapStart"] = snapStart }, "healthy", "", "SnapStart"},
	} {
		t.Run(name, func(t *testing.T) {
			amongNeighbors(t, func(s *neighbors) {
				clear(s.Account.Functions)
				clear(s.Account.Rules)
				c.given(s)
				s.Must(s.Observer.Check(s.Context(), true))
				if c.cause != "" {
					s.wantReported(c.cause)
				} else if len(s.Messages()) > 0 {
					t.Errorf("alerts %v", s.Messages())
				}
				if status, text := s.status(); status.Health != c.health || !strings.Contains(text, c.cause) || c.health == "blocked" && strings.Contains(text, "idle") {
					t.Errorf("health %s:\n%s", status.Health, text)
				}
				if got := s.scan(); c.scanned != "" && (got.State != opscheck.Broken || !strings.Contains(fmt.Sprint(got.Problems), c.scanned)) {
					t.Errorf("scan: %+v", got)
				}
			})
		})
	}
}

func (s *stepped) runOnce(lock string) {
	s.Helper()
	_, err := singleton.Do(s.Context(), s.Locks, job.Spec{Name: lock}, events.Tick{Time: time.Now()}, func(context.Context, *singleton.Run) error { return nil })
	s.Must(err)
}

func TestStatusDropsObstacleThatHasEnded(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	for name, obstruct := range map[string]func(s *neighbors) (end func()){
		"rejected": func(s *neighbors) func() {
			s.Account.Fail("Invoke", "ResourceConflictException")
			return func() {
				s.Account.Fail("Invoke", "")
				time.Sleep(5 * time.Minute)
				s.Must(s.Observer.Check(s.Context(), false))
				s.drain()
			}
		},
		"denied": func(s *neighbors) func() {
			delete(s.Account.Functions["bad"], "Tags")
			return func() {
				s.deploy("bad", longSpec, true)
				s.Must(s.Observer.Check(s.Context(), false))
			}
		},
	} {
		amongNeighbors(t, func(s *neighbors) {
			s.deploy("bad", longSpec, true)
			s.Must(s.Observer.Check(s.Context(), true))
			end := obstruct(s)
			time.Sleep(62 * time.Minute)
			for range 2 {
				s.Must(s.Observer.Check(s.Context(), true))
			}
			before, _ := s.status()
			end()
			if after, _ := s.status(); before.Failure == "" || after.Failure != "" {
				t.Errorf("%s: failure %q, and then %q", name, before.Failure, after.Failure)
			}
		})
	}
}

func TestScanNeedsNoAccessToTable(t *testing.T) {
	t.Parallel()
	amongNeighbors(t, func(s *neighbors) {
		s.deploy("bad", "{}", true)
		before := s.scan()
		s.DB.Inject(dynamotest.Fault{Kind: dynamotest.FaultError, Code: "AccessDeniedException", Count: -1})
		if got := s.scan(); got.State != "job" || len(got.Problems) != len(before.Problems) {
			t.Errorf("%+v", got)
		}
	})
}

func TestStatusReportsTriggerThatAlertsAsDisabled(t *testing.T) {
	t.Parallel()
	for want, seenEnabled := range map[string]bool{"disabled": true, "off": false} {
		amongNeighbors(t, func(s *neighbors) {
			if s.deploy("bad", "{}", true); seenEnabled {
				s.Must(s.Observer.Check(s.Context(), true))
			}
			s.Account.Rules["bad"]["State"] = "DISABLED"
			s.Must(s.Observer.Check(s.Context(), true))
			status, _ := s.status()
			if bad, _ := s.alerts(); status.Health != want || (len(bad) > 0) != seenEnabled {
				t.Errorf("health %s, alerts %q; want %s", status.Health, bad, want)
			}
		})
	}
}

func TestStatusReadsEachLockOnce(t *testing.T) {
	t.Parallel()
	amongNeighbors(t, func(s *neighbors) {
		s.deploy("mail", `{"finishWithin":"30m","after":"report"}`, false)
		s.deploy("audit", `{"finishWithin":"30m","after":"report"}`, false)
		for _, names := range [][]string{nil, {"mail", "audit"}} {
			client, jobs := s.Client(names...)
			reads := 0
			remove := s.DB.Inject(dynamotest.Fault{Match: func(r dynamotest.FaultRequest) bool {
				reads += strings.Count(string(r.Body), "LOCK#"+accounttest.FunctionARN+"import")
				return false
			}})
			_, _, err := status.Read(s.Context(), client, jobs)
			if s.Must(err); reads != 1 {
				t.Errorf("status %v read the first job's lock %d times", names, reads)
			}
			remove()
		}
	})
}
