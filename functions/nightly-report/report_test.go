package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/functions"
	"github.com/solotick/solotick/functions/orders"
	"github.com/solotick/solotick/internal/repo/sequence"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

var spec = functions.NightlyReport

// first is the exclusive start of the first report's interval.
var first = mondayEnd.Add(-spec.CatchUp)

func wantCompleted(w *singletontest.World, e singletontest.Ended) {
	w.T.Helper()
	if e.Err != nil || e.Result.Outcome != singleton.Completed {
		w.T.Fatalf("ended %s, want completed", e)
	}
}

func TestReportIntervalBoundaries(t *testing.T) {
	singletontest.Test(t, func(w *singletontest.World) {
		wantCompleted(w, w.Deliver(spec, program, singletontest.At(monday)))
		wantCompleted(w, w.Deliver(spec, program, singletontest.At(tuesday)))
		wantReports(w,
			span{monday, first, mondayEnd, 4, total(1, 2, 3, 4)},
			span{tuesday, mondayEnd, tuesday.Add(-orders.SettleTime), 2, total(5, 6)},
		)
	}, withOrders(
		first,                          // order 0: the boundary belongs to the previous interval
		first.Add(time.Millisecond),    // order 1
		mondayEnd.Add(-3*24*time.Hour), // order 2
		mondayEnd, mondayEnd,           // orders 3 and 4
		mondayEnd.Add(time.Millisecond),         // order 5
		tuesday.Add(-orders.SettleTime),         // order 6
		tuesday.Add(-orders.SettleTime+1000000), // order 7: too recent for Tuesday's report
	))
}

// A report includes an order that is stored late, provided that the delay is within
// orders.SettleTime.
func TestLateOrderWithinSettleTime(t *testing.T) {
	singletontest.Test(t, func(w *singletontest.World) {
		time.Sleep(time.Until(monday))
		w.Put("orders", orders.New("in time", mondayEnd, 5))
		wantCompleted(w, w.Deliver(spec, program, singletontest.At(monday)))
		w.Put("orders", orders.New("too late", mondayEnd, 7))
		wantCompleted(w, w.Deliver(spec, program, singletontest.At(tuesday)))
		wantReports(w,
			span{monday, first, mondayEnd, 1, 5},
			span{tuesday, mondayEnd, tuesday.Add(-orders.SettleTime), 0, 0},
		)
	}, withOrders())
}

func TestReportWithoutOrders(t *testing.T) {
	singletontest.Test(t, func(w *singletontest.World) {
		wantCompleted(w, w.Deliver(spec, program, singletontest.At(monday)))
		wantReports(w, span{monday, first, mondayEnd, 0, 0})
	}, withOrders())
}

// TestCrashPoints injects a fault at every request. Each order must appear in exactly one
// report, and the reports must leave no gap.
func TestCrashPoints(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: crashes the job at every request")
	}
	// The first tick has seven orders over two days, three of them with the same timestamp. The
	// next tick has two orders.
	placed := []time.Time{
		mondayEnd.Add(-20 * time.Hour), mondayEnd.Add(-time.Hour), mondayEnd.Add(-time.Hour), mondayEnd.Add(-time.Hour),
		mondayEnd.Add(-50 * time.Minute), mondayEnd.Add(-2 * time.Minute), mondayEnd, mondayEnd.Add(time.Hour), tuesday.Add(-orders.SettleTime),
	}
	check := func(w *singletontest.World) error {
		list := reports(w)
		var sum int64
		for i, r := range list {
			sum += r.Total
			var want int64
			for n, when := range placed {
				if when.After(r.After) && !when.After(r.UpTo) {
					want += total(n)
				}
			}
			if r.Total != want || i > 0 && !r.After.Equal(list[i-1].UpTo) {
				return errors.New("reports have a wrong total or a gap")
			}
		}
		if len(list) == 0 || sum&total(0, 1, 2, 3, 4, 5, 6) != total(0, 1, 2, 3, 4, 5, 6) {
			return errors.New("an order of the first tick is missing from the reports")
		}
		return nil
	}
	t.Log(singletontest.CrashEverywhere(t, spec, program, check, withOrders(placed...), singletontest.Ticks(monday, tuesday), singletontest.CheckWithoutTick()))
}

// withThreePages seeds seven orders (three pages) before the first tick and two orders after it.
func withThreePages() singletontest.Option {
	var placed []time.Time
	for i := range 7 {
		placed = append(placed, mondayEnd.Add(time.Duration(i-10)*time.Second))
	}
	return withOrders(append(placed, mondayEnd.Add(time.Hour), mondayEnd.Add(2*time.Hour))...)
}

// emptyDays is the number of days without orders in the first report's interval. Each costs
// one query.
const emptyDays = 7

func killRun(w *singletontest.World, beforePage int) {
	w.Process().Start(spec, before(emptyDays+beforePage, func(p *singletontest.Process) { p.Kill() }), singletontest.At(monday))
	time.Sleep(time.Until(monday) + time.Minute)
}

func TestRetryResumesAfterLastPage(t *testing.T) {
	singletontest.Test(t, func(w *singletontest.World) {
		killRun(w, 3)
		read := queries(w)
		retry := w.Deliver(spec, program, singletontest.At(monday))
		wantCompleted(w, retry)
		if n := queries(w) - read; n != 1 || retry.Result.Counts[countOrders] != 1 || retry.Result.Counts[countPages] != 1 {
			t.Errorf("the retry read %d pages, want the last one only; counts %v", n, retry.Result.Counts)
		}
		wantReports(w, span{monday, first, mondayEnd, 7, total(0, 1, 2, 3, 4, 5, 6)})
	}, withThreePages())
}

// The next run finishes the older tick's report from its checkpoint. It then writes a separate
// report for the newer tick.
func TestNextTickFinishesInterruptedReport(t *testing.T) {
	singletontest.Test(t, func(w *singletontest.World) {
		killRun(w, 3)
		read := queries(w)
		w.Finish(spec, program, singletontest.At(tuesday))
		if n := queries(w) - read; n != 3 { // one query each for January 9, 10 and 11
			t.Errorf("the next tick read %d pages, want 3", n)
		}
		wantReports(w, span{monday, first, mondayEnd, 7, total(0, 1, 2, 3, 4, 5, 6)}, span{tuesday, mondayEnd, tuesday.Add(-orders.SettleTime), 2, total(7, 8)})
		late := w.Deliver(spec, program, events.Tick{Time: monday, Source: events.KindManual})
		if late.Result.Outcome != singleton.Superseded {
			t.Errorf("manual run of the older tick ended %s, want superseded", late)
		}
	}, withThreePages())
}

// Each page takes 90 s, so a third page would end too close to the deadline.
func TestYieldsBeforeDeadline(t *testing.T) {
	slowly := func(p *singletontest.Process) singleton.Work {
		r := reporterOf(p)
		r.orders = slowPages{r.orders, 90 * time.Second}
		return r.work
	}
	singletontest.Test(t, func(w *singletontest.World) {
		ended := w.Deliver(spec, slowly, singletontest.At(monday))
		if ended.Result.Outcome != singleton.Continued || ended.Err != nil || ended.Result.Counts[countOrders] != 6 {
			t.Fatalf("ended %s with counts %v, want a yield after two pages", ended, ended.Result.Counts)
		}
		wantReports(w)
		wantCompleted(w, w.Deliver(spec, program, singletontest.At(monday)))
		wantReports(w, span{monday, first, mondayEnd, 7, total(0, 1, 2, 3, 4, 5, 6)})
	}, withThreePages())
}

// After an order is corrected, a forced run rebuilds the report for the same interval.
func TestForcedRunRebuildsReport(t *testing.T) {
	singletontest.Test(t, func(w *singletontest.World) {
		wantCompleted(w, w.Deliver(spec, program, singletontest.At(monday)))
		wantCompleted(w, w.Deliver(spec, program, singletontest.At(tuesday)))
		w.Put("orders", orders.New("order-00", mondayEnd, 1<<20))
		again := events.Tick{Time: monday, Source: events.KindManual, Force: true}
		wantCompleted(w, w.Deliver(spec, program, again))
		wantReports(w,
			span{monday, first, mondayEnd, 7, 1<<20 + total(1, 2, 3, 4, 5, 6)},
			span{tuesday, mondayEnd, tuesday.Add(-orders.SettleTime), 2, total(7, 8)},
		)
	}, withThreePages())
}

func TestRunWithoutTickFails(t *testing.T) {
	singletontest.Test(t, func(w *singletontest.World) {
		ended := w.Deliver(spec, program, events.Tick{Source: events.KindManual})
		if !errors.Is(ended.Err, errNoTick) || queries(w) != 0 {
			t.Errorf("ended %s", ended)
		}
		wantReports(w)
	}, withThreePages())
}

// Another run takes over between two pages. The first run must store nothing after that.
func TestNoWritesAfterTakeover(t *testing.T) {
	singletontest.Test(t, func(w *singletontest.World) {
		next := monday.Add(time.Minute)
		stale := w.Deliver(spec, before(emptyDays+2, func(p *singletontest.Process) {
			p.Freeze()
			go func() {
				w.Finish(spec, program, singletontest.At(next))
				p.Thaw()
			}()
		}), singletontest.At(monday))
		if !errors.Is(stale.Err, lockkit.ErrLeaseLost) || stale.Result.Outcome != singleton.Lost {
			t.Errorf("ended %s, want lost", stale)
		}
		wantReports(w, span{monday, first, mondayEnd, 7, total(0, 1, 2, 3, 4, 5, 6)}, span{next, mondayEnd, next.Add(-orders.SettleTime), 0, 0})
	}, withThreePages())
}

func TestErrorsIdentifyBadTableOrItem(t *testing.T) {
	for name, test := range map[string]struct {
		setup func(*singletontest.World, *reporter)
		want  []string
	}{
		"no orders table":  {func(_ *singletontest.World, r *reporter) { r.orders = ordersIn(r, "nowhere") }, []string{`"nowhere"`, orders.IndexByDay, "set " + ordersTableVariable, "Region"}},
		"no index":         {func(_ *singletontest.World, r *reporter) { r.orders = ordersIn(r, "locks") }, []string{`"locks"`, orders.IndexByDay, "set " + ordersTableVariable, "create the index"}},
		"no reports table": {func(_ *singletontest.World, r *reporter) { r.reports.table = "nowhere" }, []string{`"nowhere"`, "set " + reportsTableVariable, "Region"}},
		"no total": {func(w *singletontest.World, _ *reporter) {
			item := orders.New("free", mondayEnd, 0)
			delete(item, orders.AttrTotal)
			w.Put("orders", item)
		}, []string{`"free"`, orders.AttrTotal, "numeric"}},
		"half a cent": {func(w *singletontest.World, _ *reporter) {
			item := orders.New("half", mondayEnd, 0)
			item[orders.AttrTotal] = &types.AttributeValueMemberN{Value: "0.5"}
			w.Put("orders", item)
		}, []string{`"half"`, orders.AttrTotal, `"0.5"`, "cents"}},
		"broken report": {func(w *singletontest.World, _ *reporter) {
			w.Put("reports", orders.ReportKey(monday))
		}, []string{`report "2000-01-10T01:00:00Z": attribute`}},
	} {
		t.Run(name, func(t *testing.T) {
			singletontest.Test(t, func(w *singletontest.World) {
				ended := w.Deliver(spec, func(p *singletontest.Process) singleton.Work {
					r := reporterOf(p)
					test.setup(w, r)
					return r.work
				}, singletontest.At(monday))
				if ended.Result.Outcome != singleton.Failed {
					t.Fatalf("ended %s, want failed", ended)
				}
				for _, want := range test.want {
					if !strings.Contains(ended.Err.Error(), want) {
						t.Errorf("got %v, want an error containing %q", ended.Err, want)
					}
				}
			}, withOrders())
		})
	}
}

func ordersIn(r *reporter, table string) byDay {
	days := r.orders.(byDay)
	days.table = table
	return days
}

// resume runs the report from a stored cursor.
func resume(w *singletontest.World, cursor string) singletontest.Ended {
	w.Deliver(spec, func(*singletontest.Process) singleton.Work {
		return func(ctx context.Context, run *singleton.Run) error {
			return errors.Join(run.Checkpoint(ctx, cursor), run.Yield())
		}
	}, singletontest.At(monday))
	return w.Deliver(spec, program, singletontest.At(monday))
}

func TestReportRejectsInvalidCursor(t *testing.T) {
	for _, cursor := range []string{"page 3", `{"after":5,"place":{"at":4}}`, `{"orders":-1}`} {
		singletontest.Test(t, func(w *singletontest.World) {
			if ended := resume(w, cursor); !errors.Is(ended.Err, singleton.ErrInvalidCursor) {
				t.Errorf("%s: %s", cursor, ended)
			}
		}, withThreePages())
	}
}

func TestReportResumesCursorOfEarlierRelease(t *testing.T) {
	singletontest.Test(t, func(w *singletontest.World) {
		const cursor = `{"after":%d,"place":{"at":%d,"id":"order-02"},"orders":3,"total":7}`
		wantCompleted(w, resume(w, fmt.Sprintf(cursor, first.UnixMilli(), mondayEnd.Add(-8*time.Second).UnixMilli())))
		wantReports(w, span{monday, first, mondayEnd, 7, total(0, 1, 2, 3, 4, 5, 6)})
	}, withThreePages())
}

// A cursor with the longest order ID fits within the default cursor size limit.
func TestCursorFitsSizeLimit(t *testing.T) {
	const most = int64(1) << 62
	s := sums{After: most, Position: position{At: most, ID: strings.Repeat("x", orders.MaxID)}, Orders: most, Total: most}
	if cursor, err := json.Marshal(s); err != nil || len(cursor) > 512 {
		t.Errorf("the cursor can have %d bytes: %v", len(cursor), err)
	}
}

// Sample: functions/nightly-report/report.go.
func TestReportsCountEachOrderOnceThroughSequence(t *testing.T) {
	singletontest.Test(t, func(w *singletontest.World) {
		nights := sequence.Every(24*time.Hour, monday)
		place := func(id int, at time.Time) { w.Put("orders", orders.New(fmt.Sprint(id), at, total(id))) }

		check := func(s sequence.State) error {
			var ticks []time.Time
			var sum int64
			for _, r := range reports(w) {
				ticks = append(ticks, r.Tick)
				overlaps := r.Tick.After(nights(0)) && r.Tick.Before(nights(3)) // a forced run of a missed tick
				if !overlaps {
					sum += r.Total
				}
			}
			if want := total(s.Rows...); sum != want {
				return fmt.Errorf("the reports total %b, want %b", sum, want)
			}
			return s.CheckTicks(ticks)
		}

		err := sequence.Run(sequence.Sample{
			Schedule: nights,
			Deliver:  sequence.InWorld(w, spec, program),
			Rows:     sequence.Rows{Insert: place, Delay: orders.SettleTime},
			Check:    check,
		})
		if err != nil {
			w.T.Error(err)
		}
	}, withOrders())
}
