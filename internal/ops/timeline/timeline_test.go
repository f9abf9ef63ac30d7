package timeline

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/toolkit/show"
)

func TestHistoryShowsWhenBlockingHolderStarted(t *testing.T) {
	run := events.RunEnded{Outcome: "blocked", Error: "no heartbeat", HeldBy: "a@vm", HeldSince: time.Date(2026, 12, 20, 2, 0, 0, 0, time.UTC)}
	if got := describeEnd(run, "", show.In(time.UTC)); !strings.Contains(got, "no heartbeat") || !strings.Contains(got, "held the lock since 2026-12-20 02:00") {
		t.Errorf("a run that was blocked: %s", got)
	}
	run.HeldSince = time.Time{}
	if got := describeEnd(run, "", show.In(time.UTC)); !strings.HasSuffix(got, "held the lock") {
		t.Errorf("holder without a run record: %s", got)
	}
}

func TestHistoryShowsStartOfLateRun(t *testing.T) {
	tick := time.Date(2026, 12, 20, 3, 0, 15, 0, time.UTC)
	run := events.RunEnded{Header: events.Header{Tick: tick}, Began: tick.Add(19 * time.Hour), Outcome: "failed", Error: "disk full"}
	if got := describeEnd(run, "", show.In(time.UTC)); !strings.HasPrefix(got, "started at 2026-12-20 22:00:15 UTC, disk full") {
		t.Errorf("19 hours later: %s", got)
	}
	run.Began = tick.Add(time.Second)
	if got := describeEnd(run, "", show.In(time.UTC)); strings.Contains(got, "2026-12-20") {
		t.Errorf("at its due time: %s", got)
	}
}

func TestHistoryNamesUnlabeledHolder(t *testing.T) {
	row := historyRow(Entry{Detail: events.LockTakenOver{FormerToken: 7, UnknownClient: true}}, show.In(time.UTC))
	if got := row[len(row)-1].Text; !strings.HasPrefix(got, "from a client without a label with token 7") {
		t.Error(got)
	}
}

func TestHistoryIsSortedByEventTime(t *testing.T) {
	tick := time.Date(2026, 12, 20, 3, 0, 0, 0, time.UTC)
	at := func(seconds int) events.Header {
		return events.Header{Tick: tick, At: tick.Add(time.Duration(seconds) * time.Second)}
	}
	byDueTime := []events.Detail{events.LockTakenOver{Header: at(30)}, events.RunEnded{Header: at(40), Outcome: "completed"}, events.RunStarted{Header: at(1)}}
	var out strings.Builder
	n, err := Print(show.Screen{To: &out}, func(yield func(Entry, error) bool) {
		for _, d := range byDueTime {
			if !yield(Entry{Detail: d}, nil) {
				return
			}
		}
	}, time.UTC)
	if n != 3 || err != nil {
		t.Fatal(n, err)
	}
	rows := strings.Split(out.String(), "\n")[1:]
	for i, want := range []string{"03:00:40", "03:00:30", "03:00:01"} {
		if !strings.HasPrefix(rows[i], "2026-12-20 "+want) {
			t.Errorf("row %d is %q, want %s", i, rows[i], want)
		}
	}
}

func TestHistoryNamesPartitionOfTakeover(t *testing.T) {
	row := historyRow(Entry{Detail: events.LockTakenOver{Partition: new(0)}}, show.In(time.UTC))
	if got := row[len(row)-1].Text; !strings.Contains(got, "partition 0") {
		t.Error(got)
	}
}

func TestHistorySumsCountsOfTickAndOfEachRerun(t *testing.T) {
	tick := time.Date(2026, 12, 20, 3, 0, 0, 0, time.UTC)
	newestFirst := func(yield func(Entry, error) bool) {
		for i, outcome := range []string{"completed", "continued", "completed", "continued", "continued", "completed", "continued"} {
			run := events.RunEnded{Header: events.Header{Tick: tick, At: tick.Add(time.Hour - time.Duration(i)*time.Minute)}, Outcome: outcome, Forced: i < 5, Counts: map[string]int64{"pages": 1 << i}}
			if !yield(Entry{Detail: run}, nil) {
				return
			}
		}
	}
	var out strings.Builder
	if n, err := Print(show.Screen{To: &out}, MergeContinuations(newestFirst), time.UTC); n != 3 || err != nil {
		t.Fatal(n, err, &out)
	}
	rows := strings.Split(out.String(), "\n")[1:]
	for i, want := range []string{"2 invocations, forced, pages 3", "3 invocations, forced, pages 28", "2 invocations, pages 96"} {
		if !strings.HasSuffix(rows[i], want) || !strings.Contains(rows[i], "completed") {
			t.Errorf("row %d is %q, want %s", i, rows[i], want)
		}
	}
}
