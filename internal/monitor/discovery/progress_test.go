package discovery_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/solotick/solotick/internal/monitor/discovery"
	"github.com/solotick/solotick/internal/repo/accounttest"
)

// series runs searches that share nothing but their position, like checks on new instances.
type series struct {
	*testing.T
	account *accounttest.Account
	timeout time.Duration
	last    discovery.Result
	found   map[string]bool // the jobs that any search has found with a trigger or a resolved After
}

func inSeries(t *testing.T, timeout time.Duration, test func(*series)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		test(&series{T: t, account: accounttest.New(), timeout: timeout, found: map[string]bool{}})
	})
}

func (s *series) search() (err error) {
	ctx, cancel := context.WithTimeout(s.Context(), s.timeout)
	defer cancel()
	s.last, err = discovery.Continue(ctx, s.account.Config(), discovery.Query{}, s.last.Next)
	for _, j := range discovery.Jobs(s.last.Functions) {
		if j.Trigger.ARN != "" || (j.Spec.After != "" && !j.Function.Partial && j.Problem() == "") {
			s.found[j.Name] = true
		}
	}
	return err
}

func (s *series) run(searches int) {
	s.Helper()
	for range searches {
		if err := s.search(); err != nil {
			s.Fatal(err)
		}
	}
}

func (s *series) addJobs(n int) {
	for i := range n {
		name := fmt.Sprintf("job-%03d", i)
		s.account.Adopted(name)
		s.account.Schedule(name, daily, name, "")
	}
}

func TestSearchesReachNewestSchedules(t *testing.T) {
	inSeries(t, 2*time.Second, func(s *series) {
		s.addJobs(100)
		s.run(1)
		if n := len(s.found); n == 100 || s.last.Pending != 100-n || !s.last.Unread("job-099") || s.last.Unread("job-000") || s.last.Behind != "" {
			t.Fatalf("the first search found %d jobs and left %d pending, behind: %q", n, s.last.Pending, s.last.Behind)
		}
		if s.run(2); len(s.found) != 100 {
			t.Errorf("three searches found %d jobs", len(s.found))
		}
	})
}

func TestAliasesOfUnadoptedFunctionsAreReadLast(t *testing.T) {
	inSeries(t, 3*time.Second, func(s *series) {
		for i := range 40 {
			name := fmt.Sprintf("a-%02d", i)
			s.account.Function(name)
			s.account.Function(name + ":live")
			s.account.Schedule(name, daily, name+":live", "")
		}
		s.account.Adopted("a-39:live")
		s.account.Adopted("report")
		s.account.Adopted("report:live")
		s.account.Rule("report", daily, "report:live", "")
		if s.run(1); !s.found["report"] || !s.last.Unread("a-39") || s.last.Behind != "" {
			t.Fatalf("found %v, behind: %q", s.found, s.last.Behind)
		}
		if s.run(2); !s.found["a-39"] {
			t.Errorf("three searches found %v", s.found)
		}
	})
}

func TestEverySearchResolvesAfter(t *testing.T) {
	inSeries(t, 2*time.Second, func(s *series) {
		s.addJobs(100)
		s.account.Adopted("job-000", `SOLOTICK_SPEC={"finishWithin": "1h"}`)
		s.account.Adopted("job-099", `SOLOTICK_SPEC={"finishWithin": "1h"}`)
		s.account.Adopted("report", `SOLOTICK_SPEC={"finishWithin": "1h", "after": "job-000,job-099"}`)
		for i := range 3 {
			clear(s.found)
			if s.run(1); !s.found["report"] {
				t.Errorf("search %d did not resolve the job", i)
			}
		}
	})
}

func TestSearchesContinueAmongOneTimeSchedules(t *testing.T) {
	inSeries(t, time.Hour, func(s *series) {
		s.account = withReminders(600)
		if s.run(2); !s.found["busy#schedule/team/z-last"] {
			t.Errorf("found %v", s.found)
		}
	})
}

func TestSearchReportsThatItIsBehind(t *testing.T) {
	for want, grow := range map[string]func(*series){
		"of 401 adopted functions": func(s *series) { s.addJobs(400) },
		"lambda:ListFunctions":     func(s *series) { s.addJobs(800) },
		"events:ListTargetsByRule": func(s *series) {
			for i := range 60 {
				s.account.Rule(fmt.Sprint("rule-", i), daily, "other", "")
			}
		},
	} {
		inSeries(t, 2*time.Second, func(s *series) {
			grow(s)
			s.account.Adopted("z")
			s.account.Schedule("z", daily, "z", "")
			if s.run(1); !strings.Contains(s.last.Behind, want) || !s.last.Unread("z") {
				t.Errorf("behind is %q, want %q; unread is %t", s.last.Behind, want, s.last.Unread("z"))
			}
		})
	}
}

func TestFailedReadKeepsOtherResults(t *testing.T) {
	inSeries(t, time.Minute, func(s *series) {
		s.addJobs(1)
		s.account.Function("report")
		s.account.Rule("report", daily, "report:live", "")
		s.account.Deny = "GetFunctionConfiguration"
		if err := s.search(); err == nil || !s.found["job-000"] || !s.last.Unread("report") || s.last.Unread("deleted") {
			t.Errorf("error %v, found %v", err, s.found)
		}
	})
}

func TestCacheSeesDisabledSchedule(t *testing.T) {
	a, q := accounttest.New(), discovery.Query{Cache: &discovery.Cache{}}
	a.Adopted("report")
	schedule := a.Schedule("report", daily, "report", "")
	find(t, a, q)
	if f := find(t, a, q); a.Calls["GetSchedule"] != 1 || f[0].Triggers[0].Disabled {
		t.Errorf("unchanged: %+v after %v", f[0].Triggers, a.Calls)
	}
	schedule["State"] = "DISABLED"
	if f := find(t, a, q); !f[0].Triggers[0].Disabled {
		t.Errorf("disabled: %+v", f[0].Triggers)
	}
}
