package health

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton"
)

func limitsHour(n int) time.Time { return time.Date(2030, 1, 1, n, 0, 0, 0, time.UTC) }

// skipInHour records that an hour's tick has skipped some items, whose keys and reasons have the given text.
func skipInHour(l *ledger, hour, items int, text string) {
	run := history.Run{Outcome: string(singleton.Completed)}
	run.At = limitsHour(hour).Add(time.Minute)
	for i := range items {
		run.Skipped = append(run.Skipped, events.SkippedItem{Key: fmt.Sprintf("%02d%s", i, text), Reason: text, Partitions: 1000})
	}
	l.recordSkips(run, limitsHour(hour), Records{})
}

func TestLedgerKeepsNewestSkippedTicks(t *testing.T) {
	for name, c := range map[string]struct {
		ticks, items, keyBytes int
		kept                   int
	}{
		"at the limit of ticks": {ticks: 100, items: 1, keyBytes: 10, kept: 100},
		"too many ticks":        {ticks: 101, items: 1, keyBytes: 10, kept: 100},
		"too many bytes":        {ticks: 10, items: 50, keyBytes: 100, kept: 4},
	} {
		t.Run(name, func(t *testing.T) {
			now := limitsHour(c.ticks)
			var l ledger
			for hour := range c.ticks {
				skipInHour(&l, hour, c.items, strings.Repeat("k", c.keyBytes))
			}

			l = readLedger(l.encode(now), history.Watched{}, false, now)
			if len(l.Skips) != c.kept {
				t.Fatalf("kept %d ticks, want %d", len(l.Skips), c.kept)
			}
			if got, want := fromMilli(l.Skips[0].Tick), limitsHour(c.ticks-c.kept); !got.Equal(want) {
				t.Errorf("the oldest tick is %v, want %v", got, want)
			}
			if got, want := l.dropped(now.Add(MissedRetention-time.Second)), c.kept < c.ticks; got != want {
				t.Errorf("warns for 30 days: %t, want %t", got, want)
			}
			if l.dropped(now.Add(MissedRetention)) {
				t.Error("still warns after 30 days")
			}
		})
	}
}

func TestPolicySkipsDisplaceNoFailure(t *testing.T) {
	const failures = maxRanges - 5
	l := ledger{PolicySkips: true}
	for i := range 2 * maxRanges {
		r := storedRange{First: limitsHour(i).UnixMilli(), Cause: CauseSkipped}
		if i < failures {
			r.Cause = CauseFailed
		}
		l.Ranges = append(l.Ranges, r)
	}

	l.limitRanges(limitsHour(2 * maxRanges))

	if got := l.Ranges[failures-1]; got.Cause != CauseFailed {
		t.Errorf("a failure was dropped: range %d is %+v", failures, got)
	}
}

// A rerun that resumes at a cursor does not return to the items, which the lock item has forgotten by then.
func TestLateRerunOfWorkLeftKeepsSkippedItems(t *testing.T) {
	tick := limitsHour(0)
	run := history.Run{Outcome: string(singleton.Completed), Skipped: []events.SkippedItem{{Key: "a"}}}
	run.At = tick
	var l ledger
	l.recordSkips(run, tick, Records{Lock: control.State{Undone: []control.Undone{{Tick: tick, Resumes: true}}}})

	rerun := history.Run{Outcome: string(singleton.Completed), Forced: true}
	rerun.At = limitsHour(48)
	l.recordSkips(rerun, tick, Records{})

	if got := l.skipsOf(tick).Items; len(got) != 1 {
		t.Errorf("got the items %v, want a", got)
	}
}

// JSON needs six bytes for each "<". A schedule has at most 256 characters, and a time zone 50.
func TestFullLedgerFitsInItem(t *testing.T) {
	const itemLimit, keyLimit = 400 << 10, 3 << 10
	const hours = 1000
	now := limitsHour(hours)
	text := strings.Repeat("<", events.MaxSkippedText-2)

	var l ledger
	for hour := range hours {
		skipInHour(&l, hour, events.MaxSkipped, text)
		l.limitSkips(now)
		l.recordIgnored(control.IgnoredError{Tick: limitsHour(hour), At: now, Err: text, AfterCommit: true}, now)
		l.complete(limitsHour(hour))
		l.Gaps = append(l.Gaps, storedGap{From: now.UnixMilli(), To: now.UnixMilli(), At: now.UnixMilli()})
	}
	l.encode(now)

	widest := storedRange{
		First: now.UnixMilli(), Last: now.UnixMilli(), Passed: now.UnixMilli(), Cause: CauseDisabled,
		Schedule: strings.Repeat("1", 256+1+50), Rule: true, MayHaveRun: true, Waived: true, RetryMissing: true,
	}
	for range hours {
		l.Ranges = append(l.Ranges, widest)
		l.Unproven = append(l.Unproven, widest)
	}
	l.limitRanges(now)
	l.Replaced = l.Ranges
	l.Expired = l.Ranges[:maxExpired]

	size := len(marshal(l))
	t.Logf("%d bytes", size)
	if size+keyLimit > itemLimit*3/4 {
		t.Errorf("the ledger has %d bytes, want at most three quarters of DynamoDB's limit", size)
	}
}
