package discovery_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/solotick/solotick/internal/monitor/discovery"
	"github.com/solotick/solotick/internal/repo/accounttest"
)

// withReminders returns an account in which the function busy has a recurring schedule before and
// after its one-time schedules, and the function quiet has only a recurring schedule.
func withReminders(n int) *accounttest.Account {
	a := accounttest.New()
	a.Adopted("busy")
	a.Adopted("quiet")
	a.Schedule("z-first", daily, "busy", "")
	for i := range n {
		a.Schedule(fmt.Sprint("reminder-", i), "at(2030-01-01T00:00:00)", "busy", "")
	}
	a.Schedule("z-last", daily, "busy", "")
	a.Schedule("z-quiet", daily, "quiet", "")
	return a
}

// search returns each function's number of triggers, followed by "+" if the function is partial.
func search(t *testing.T, a *accounttest.Account, q discovery.Query, timeout time.Duration) (got string) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), timeout)
		defer cancel()
		clear(a.Calls)
		functions, err := discovery.Find(ctx, a.Config(), q)
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range functions {
			got += fmt.Sprintf("[%s %d%s]", f.Name, len(f.Triggers), map[bool]string{true: "+"}[f.Partial])
			if discovery.Unread(functions, f.Name+"#rule/x") != f.Partial || (len(f.Problems()) > 0) != f.Partial {
				t.Errorf("%s: partial is %t, but the problems are %v", f.Name, f.Partial, f.Problems())
			}
		}
	})
	return got
}

func TestOneTimeSchedulesDoNotStopDiscovery(t *testing.T) {
	a := withReminders(5000)
	if got := search(t, a, discovery.Query{}, 3*time.Minute); got != "[busy 1+][quiet 1]" || a.Calls["GetSchedule"] > 510 {
		t.Errorf("got %s after %v", got, a.Calls)
	}
}

func TestNamedFunctionIsReadCompletely(t *testing.T) {
	if got := search(t, withReminders(600), discovery.Query{Names: []string{"busy"}}, time.Hour); got != "[busy 2]" {
		t.Errorf("got %s", got)
	}
}

func TestCacheCompletesRepeatedSearches(t *testing.T) {
	a, q := withReminders(600), discovery.Query{Cache: &discovery.Cache{}}
	for _, want := range []string{"[busy 1+][quiet 1]", "[busy 2][quiet 1]"} {
		if got := search(t, a, q, time.Hour); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	a.Schedule("reminder-7", daily, "busy", "")
	if got := search(t, a, q, time.Hour); got != "[busy 3][quiet 1]" || a.Calls["GetSchedule"] != 1 {
		t.Errorf("after a schedule became recurring: got %s and %v", got, a.Calls)
	}
}

func TestFindReturnsWhatItReadBeforeTheDeadline(t *testing.T) {
	a := withReminders(400)
	if got := search(t, a, discovery.Query{}, 5*time.Second); got != "[busy 1+][quiet 1]" {
		t.Errorf("with slow reads: got %s", got)
	}
	a.Latency = time.Second
	for i := range 2000 {
		a.Schedule(fmt.Sprint("other-", i), "at(2030-01-01T00:00:00)", "other", "")
	}
	a.Rule("r", daily, "quiet", "")
	if got := search(t, a, discovery.Query{}, 20*time.Second); got != "[busy 0+][quiet 1+]" {
		t.Errorf("with a slow listing: got %s", got)
	}
}

func TestFindOthers(t *testing.T) {
	const (
		machine = "arn:aws:states:us-east-1:000000000000:stateMachine:m"
		cluster = "arn:aws:ecs:us-east-1:000000000000:cluster/c"
		foreign = "arn:aws:lambda:us-east-1:111111111111:function:f"
	)
	a := accounttest.New()
	a.Rule("mixed", daily, "", "")["Targets"] = []object{{"Arn": accounttest.FunctionARN + "f:live"}, {"Arn": machine}}
	a.Rule("pattern", "", "", "")["Targets"] = []object{{"Arn": machine}}
	a.Schedule("function", daily, "f", "")
	a.Schedule("task", daily, "", "")["Target"] = object{"Arn": cluster}
	a.Schedule("foreign", daily, "", "")["Target"] = object{"Arn": foreign}
	a.Schedule("once", "at(2030-01-01T00:00:00)", "", "")["Target"] = object{"Arn": cluster}
	secret := a.Schedule("secret", daily, "", "")
	secret["Target"], secret["KmsKeyArn"] = object{"Arn": cluster}, "key"
	synctest.Test(t, func(t *testing.T) {
		got, partial, err := discovery.FindOthers(t.Context(), a.Config())
		want := []discovery.Other{
			{Name: "rule/mixed", Schedule: daily, Target: machine},
			{Name: "schedule/team/foreign", Schedule: daily, Target: foreign},
			{Name: "schedule/team/task", Schedule: daily, Target: cluster},
		}
		if !slices.Equal(got, want) || !partial || err != nil {
			t.Errorf("got %+v, partial %t, %v", got, partial, err)
		}
	})
}

func TestUnreadUpstreamScheduleRejectsNoJobInChain(t *testing.T) {
	a := accounttest.New()
	a.Adopted("c", `SOLOTICK_SPEC={"finishWithin": "1h"}`)
	for i := range 600 {
		a.Schedule(fmt.Sprint("reminder-", i), "at(2030-01-01T00:00:00)", "c", "")
	}
	a.Schedule("z-last", daily, "c", "")
	a.Adopted("b", `SOLOTICK_SPEC={"finishWithin": "1h", "after": "c"}`)
	a.Adopted("a", `SOLOTICK_SPEC={"finishWithin": "1h", "after": "b"}`)
	if got := search(t, a, discovery.Query{}, time.Hour); got != "[a 0+][b 0+][c 0+]" {
		t.Errorf("got %s", got)
	}
}
