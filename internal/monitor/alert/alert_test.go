package alert

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/runner/control"
)

var start = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// Each word of a script is one poll, ten minutes after the previous poll. It says what happened in
// between. A capital letter marks a poll that must send an alert.
func TestNextReportsChanges(t *testing.T) {
	for name, script := range map[string]string{
		"failing does not hide overdue": "Failing failing Overdue overdue failing overdue Tick",
		"recovery needs a tick":         "Failing quiet manual skip Tick tick",
		"tick during a problem":         "Overdue tick+overdue quiet Tick",
		"repeated rerun":                "tick Failing+rerun Rerun",
		"rerun after a failed tick":     "tick Failing failing+rerun rerun Tick",
		"flapping":                      "Failing Tick Failing tick failing tick tick tick tick tick tick Tick",
		"flapping a day later":          "Failing Tick day Failing Tick",
		"disabled":                      "Overdue Disabled disabled+overdue incomplete+failing disabled quiet Tick",
		"paused":                        "paused+disabled Failing paused+tick Quiet",
		"failed read":                   "Incomplete+failing incomplete+tick Quiet",
	} {
		r, now, lock := Record{Job: overdue.JobEntry{Name: "job", Schedule: "rate(1 minute)"}}, start, control.State{}
		for i, poll := range strings.Fields(script) {
			now = now.Add(overdue.Every)
			var o Observation
			want := Healthy
			for word := range strings.SplitSeq(strings.ToLower(poll), "+") {
				switch word {
				case "failing":
					o.Failure, want, lock.Prev = "disk full", Failing, &control.Record{Tick: now, Ended: now, Outcome: "failed"}
				case "overdue":
					o.Overdue, want = now, Overdue
				case "disabled":
					o.Trigger, want = history.TriggerDisabled, Disabled
				case "tick":
					lock.Tick, lock.Prev = now, &control.Record{Tick: now, Ended: now, Outcome: "completed"}
				case "rerun":
					lock.Prev = &control.Record{Tick: start, Ended: now, Outcome: "completed"}
					if o.Failure != "" {
						lock.Prev.Outcome = "failed"
					}
				case "manual":
					lock.Prev = &control.Record{Ended: now, Outcome: "completed"}
				case "skip":
					lock.Tick, lock.Gap = now, &control.Gap{To: now}
				case "day":
					now = now.Add(flapWindow)
				}
				o.Paused, o.Incomplete = o.Paused || word == "paused", o.Incomplete || word == "incomplete"
			}
			o.Lock = lock
			next := r.Next(o, now)
			if alerts := poll != strings.ToLower(poll); alerts && (next.State != want || next.State == r.State) || !alerts && next.State != r.State {
				t.Errorf("%s: poll %d (%s) changed %s to %s", name, i+1, poll, r.State, next.State)
			}
			r = next
		}
	}
}

func TestReleasedRecordRecoversOnlyAfterNewTick(t *testing.T) {
	var r Record
	const stored = `{"job":{"job":"report","schedule":"rate(1 hour)","takes_s":360},"state":"overdue","reason":"late","last_run":1767225660000,"last_tick":1767225600000}`
	if err := json.Unmarshal([]byte(stored), &r); err != nil {
		t.Fatal(err)
	}
	var o Observation
	o.Lock = control.State{Tick: start, Prev: &control.Record{Tick: start, Ended: start.Add(time.Minute), Outcome: "completed"}}
	if r = r.Next(o, start.Add(time.Hour)); r.State != Overdue {
		t.Errorf("without a new tick: %+v", r)
	}
	o.Lock.Tick = start.Add(time.Hour)
	if r = r.Next(o, o.Lock.Tick); r.State != Healthy {
		t.Errorf("after a new tick: %+v", r)
	}
}
