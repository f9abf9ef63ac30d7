package observer_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/internal/repo/slow"
)

const (
	yearly = "cron(0 0 1 6 ? *)"
	// slowRequest lets a check read about 60 functions, so that a small account is too large for it.
	slowRequest = 15 * time.Second
)

// coldCheck runs a full check on a new instance. It returns the number of jobs in the summary, or
// -1 if the summary is missing. The check must send no alert.
func (f *stepped) coldCheck() (jobs int) {
	f.Helper()
	f.RestartObserver()
	f.TakeObserverLog()
	began := time.Now()
	if err := f.Check(); err != nil || time.Since(began) > 4*time.Minute || len(f.Messages()) > 0 {
		f.Fatalf("error %v after %s, alerts %v", err, time.Since(began), f.Messages())
	}
	time.Sleep(time.Until(began.Add(overdue.Every)))
	_, summary, _ := strings.Cut(f.ObserverLog(), `"jobs looked after"`)
	if _, err := fmt.Sscanf(summary, " jobs=%d", &jobs); err != nil {
		return -1
	}
	return jobs
}

func addScheduledJobs(a *accounttest.Account, n int) {
	for i := range n {
		name := fmt.Sprintf("job-%03d", i)
		a.Adopted(name)
		a.Schedule(name, yearly, name, "")
	}
}

func TestChecksReachNewestSchedules(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	inAccount(t, func(s *stepped) {
		addScheduledJobs(s.Account, 100)
		s.Account.Latency = slowRequest
		if n := s.coldCheck(); n <= 0 || n == 100 || !strings.Contains(s.ObserverLog(), "not all schedules read") {
			t.Fatalf("the first check monitored %d jobs; log %s", n, s.ObserverLog())
		}
		for range 2 {
			if n := s.coldCheck(); n != 100 {
				t.Errorf("a later check monitored %d jobs", n)
			}
		}
		delete(s.Account.Functions, "job-000")
		if err := s.Check(); err != nil || len(s.Messages()) != 1 || !strings.Contains(s.Messages()[0].Subject, "job-000 disappeared") {
			t.Errorf("error %v, alerts %v", err, s.Messages())
		}
	})
}

func TestUnrelatedAliasesDoNotHideJob(t *testing.T) {
	t.Parallel()
	inAccount(t, func(s *stepped) {
		for i := range 99 {
			name := fmt.Sprint("a-", i)
			s.Account.Function(name)
			s.Account.Function(name + ":live")
			s.Account.Schedule(name, yearly, name+":live", "")
		}
		addScheduledJobs(s.Account, 1)
		s.Account.Latency = slowRequest
		if n := s.coldCheck(); n != 1 || s.Account.Calls["GetFunctionConfiguration"] == 99 {
			t.Errorf("monitored %d jobs after %v", n, s.Account.Calls)
		}
	})
}

func TestDiscoveryThatCannotKeepUpOmitsSummary(t *testing.T) {
	t.Parallel()
	inAccount(t, func(s *stepped) {
		addScheduledJobs(s.Account, 60)
		s.coldCheck()
		for i := range 600 { // 12 more pages
			s.Account.Function(fmt.Sprint("unrelated-", i))
		}
		s.Account.Latency = slowRequest
		if n := s.coldCheck(); n != -1 || !strings.Contains(s.ObserverLog(), "lambda:ListFunctions did not finish") {
			t.Errorf("the summary has %d jobs; log %s", n, s.ObserverLog())
		}
	})
}

func TestUnreadTriggerStartsNoTick(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	inAccount(t, func(s *stepped) {
		addScheduledJobs(s.Account, 99)
		s.Account.Adopted("report", `SOLOTICK_SPEC={"finishWithin":"6h"}`)["Tags"] = accounttest.Object{installation.ContinueTag: installation.ContinueTagValue}
		s.Account.Schedule("report", "cron(5 0 * * ? *)", "report", "")
		s.coldCheck()
		time.Sleep(overdue.Every)
		s.Account.Latency = slowRequest
		if s.coldCheck(); len(s.queue) != 0 {
			t.Fatalf("%d invocations before the trigger was read", len(s.queue))
		}
		if s.coldCheck(); len(s.queue) != 1 {
			t.Errorf("%d invocations after the trigger was read", len(s.queue))
		}
	})
}
