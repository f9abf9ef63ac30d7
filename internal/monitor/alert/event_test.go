package alert

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode"

	"github.com/solotick/solotick/internal/contract/overdue"
)

func FuzzEventIsSafeInInputTransformer(f *testing.F) {
	f.Add("report", "open \"C:\\x\":\n<key> isn't\x00\u2028\u202e\x7f\u0085 there")
	f.Add("-a\"b\\c\n'", "\xff\xfe")
	f.Add(strings.Repeat("ü", 1000), strings.Repeat("\x01é", 50_000))
	f.Fuzz(func(t *testing.T, name, reason string) {
		e := Origin{Topic: Topic{Command: "solotick"}}.event(Record{Job: overdue.JobEntry{Name: name}, State: Failing, Reason: reason}, Trigger, "", time.Now())
		for _, field := range []string{e.Summary, e.Command, e.Key, e.State, e.Runbook} {
			var got string
			if err := json.Unmarshal([]byte(`"`+field+`"`), &got); err != nil || got != field {
				t.Errorf("%q became %q: %v", field, got, err)
			}
		}
		if strings.ContainsAny(e.Summary, "\"'`\\<>") || strings.ContainsFunc(e.Summary, unicode.IsControl) || len(e.Summary) > maxSummary || len(e.Key) > 255 {
			t.Errorf("summary %q, key %q", e.Summary, e.Key)
		}
	})
}

// Users' rules match these names.
func TestEventStateNames(t *testing.T) {
	var got []string
	for _, state := range summaryOrder() {
		got = append(got, Origin{}.event(Record{State: state}, Trigger, "", time.Now()).State)
	}
	for _, want := range []string{"failing", "overdue", "disabled", "disappeared", "recovered", "skipped_items", "work_left", "dropped_data", "ignored_error", "missed_ticks"} {
		if !slices.Contains(got, want) {
			t.Errorf("%s is missing from %q", want, got)
		}
	}
}

func TestEventKeySeparatesJobsAndObservers(t *testing.T) {
	keys := map[string]bool{}
	for i := range 16 {
		o := Origin{Scope: fmt.Sprint(i & 1)}
		o.Home.AccountID, o.Home.Region = fmt.Sprint(i&2), fmt.Sprint(i&4)
		keys[o.event(Record{Job: overdue.JobEntry{Name: fmt.Sprint(i & 8), Label: "report"}}, Trigger, "", time.Now()).Key] = true
	}
	if len(keys) != 16 {
		t.Errorf("keys %v", keys)
	}
}

func TestBacklogKeepsNewestProblemAndNotices(t *testing.T) {
	var in Incident
	r, now := Record{Job: overdue.JobEntry{Name: "report"}}, time.Now()
	apply := func(next Record) {
		now = now.Add(time.Minute)
		in, _ = Origin{}.Apply(in, Update{Before: r, After: next, Alerts: true, At: now})
		r = next
	}
	for i := range 31 {
		apply(Record{Job: r.Job, State: []State{Failing, Healthy}[i%2], Reason: fmt.Sprint(i)})
	}
	for i := range 20 {
		apply(Record{Job: r.Job, State: Failing, notices: &noticeNews{only: true, list: []notice{{subject: withWorkLeft, text: fmt.Sprint(i)}}}})
	}
	due := in.Due(now)
	if len(due) != maxUnsent || due[0].Action != Trigger || due[0].Cause != "30" || due[1].Action != Notice || due[maxUnsent-1].Cause != "19" {
		t.Errorf("%+v", due)
	}
}

// If SNS never accepted the failure, the job's own record has no recovery.
func TestIncidentResolvesWhileMissedTicksArePending(t *testing.T) {
	healthy, now := Record{Job: overdue.JobEntry{Name: "report", Schedule: "rate(1 hour)"}}, time.Now()
	in, _ := Origin{}.Apply(Incident{}, Update{Before: healthy, After: Record{Job: healthy.Job, State: Failing}, Alerts: true, At: now})
	var o Observation
	o.Lock.Tick, o.MissedPending = now, true
	if in, _ = (Origin{}).Apply(in, Update{Before: healthy, After: healthy, Observation: o, At: now}); in.Open {
		t.Errorf("%+v", in)
	}
}

func TestStaleCheckDoesNotChangeIncident(t *testing.T) {
	failing, now := Record{Job: overdue.JobEntry{Name: "report"}, State: Failing}, time.Now()
	in, _ := Origin{}.Apply(Incident{}, Update{Before: failing, After: Record{Job: failing.Job}, Alerts: true, At: now})
	if got, changed := (Origin{}).Apply(in, Update{Before: failing, After: failing, At: now.Add(-time.Second)}); changed {
		t.Errorf("%+v", got)
	}
}

func TestNoticeDoesNotDelayTrigger(t *testing.T) {
	in := Incident{Unsent: []Event{{Action: Notice}, {Action: Trigger}, {Action: Resolve}}}
	if due := in.Due(time.Now()); len(due) != 2 || due[1].Action != Trigger {
		t.Errorf("due = %+v, want the notice and the trigger", due)
	}
}
