package singleton_test

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/repo/runtest"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// Despite skips, failures and reruns, completed intervals must have no gaps or overlaps.
func TestGuaranteeIntervalsAreSeamless(t *testing.T) {
	inWorld(t, func(w *world) {
		j := spec
		j.ExpectedInterval = time.Hour
		p := w.process("a")
		end := w.due.Add(-3 * time.Hour) // where the first run begins
		for i, how := range []string{"done", "fails", "skipped", "done", "crashes", "done", "done", "no tick", "done"} {
			tick := w.scheduled(time.Duration(i) * time.Hour)
			var got struct{ Tick, Since time.Time }
			work := func(_ context.Context, run *singleton.Run) error {
				got.Tick, got.Since = run.Tick, runtest.Since(run)
				if how == "fails" {
					return errBoom
				}
				return nil
			}
			switch how {
			case "skipped":
			case "crashes":
				w.crash("b", j, tick)
			case "no tick":
				_, _ = w.invoke(p, j, events.Tick{}, work)
				if !got.Since.IsZero() {
					t.Errorf("a run without a tick got since %v", got.Since)
				}
			default:
				res, _ := w.invoke(p, j, tick, work)
				if !got.Since.Equal(end) || !res.Since.Equal(end) || !got.Tick.Equal(tick.Time) || res.Gap != nil {
					t.Errorf("tick %d got (%v, %v], want since %v; %+v", i, got.Since, got.Tick, end, res)
				}
				if how == "done" {
					end = tick.Time
				}
			}
			time.Sleep(time.Hour - time.Since(w.due.Add(time.Second+time.Duration(i)*time.Hour)))
		}
	})
}

func TestCatchUpReportsGap(t *testing.T) {
	inWorld(t, func(w *world) {
		j := spec
		j.CatchUp = 2 * time.Hour
		p := w.process("a")
		_, _ = w.invoke(p, j, w.scheduled(0), sleepsFor(0))
		time.Sleep(24 * time.Hour)
		var log lines
		res, err := w.invoke(p, j, w.scheduled(24*time.Hour), sleepsFor(0), log.option())
		w.want(res, err, singleton.Completed)
		want := singleton.Gap{From: w.due, To: w.due.Add(22 * time.Hour)}
		if res.Gap == nil || *res.Gap != want || !res.Since.Equal(want.To) {
			t.Errorf("%+v", res)
		}
		line, fields := log.one(t), asJSON(t, res)
		wantSameFields(t, line, fields)
		if gap, _ := line["gap"].(map[string]any); line["level"] != "WARN" || gap["from"] != want.From.Format(time.RFC3339) || gap["to"] != want.To.Format(time.RFC3339) {
			t.Errorf("line %v", line)
		}
	})
}

// gap returns the job's stored gap (a period that no run covered), as read by package control.
func (w *world) gap() *control.Gap {
	w.Helper()
	state, err := control.New(w.process("").locks).Look(w.Context(), spec.Name)
	if err != nil {
		w.Fatal(err)
	}
	return state.Gap
}

// The write that completes the tick must also store the gap, because the process can crash
// before logging it.
func TestGuaranteeGapIsStoredWithTheTick(t *testing.T) {
	for name, work := range map[string]singleton.Work{"by the release": sleepsFor(0), "by a Commit": commits} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				j := spec
				j.CatchUp = 2 * time.Hour
				first := w.due
				_, _ = w.invoke(w.process("a"), j, w.scheduled(0), sleepsFor(0))
				if got := w.gap(); got == nil || !got.From.IsZero() || !got.To.Equal(first.Add(-j.CatchUp)) {
					t.Errorf("after the first run: %+v", got)
				}
				time.Sleep(24 * time.Hour)
				p := w.process("b")
				ended := make(chan struct{})
				go func() {
					defer close(ended)
					_, _ = w.invoke(p, j, w.scheduled(24*time.Hour), func(ctx context.Context, run *singleton.Run) error {
						err := work(ctx, run)
						if name == "by a Commit" {
							p.kill()
						}
						return err
					})
				}()
				time.Sleep(time.Minute)
				want := control.Gap{From: first, To: first.Add(22 * time.Hour)}
				if got := w.gap(); got == nil || *got != want || !w.doneTick().Equal(first.Add(24*time.Hour)) {
					t.Fatalf("gap %+v, want %+v; done %v", got, want, w.doneTick())
				}
				<-ended
				// A normal run preserves the stored gap. A rerun that covers the gap removes it.
				time.Sleep(time.Hour)
				res, err := w.invoke(w.process("c"), j, w.scheduled(25*time.Hour), sleepsFor(0))
				w.want(res, err, singleton.Completed)
				if got := w.gap(); got == nil || *got != want {
					t.Errorf("after another run: %+v", got)
				}
				var since time.Time
				res, err = w.invoke(w.process("d"), j, events.Tick{Time: want.To, Force: true, Since: want.From}, func(ctx context.Context, run *singleton.Run) error {
					since = runtest.Since(run)
					return work(ctx, run)
				})
				w.want(res, err, singleton.Completed)
				if got := w.gap(); got != nil || !since.Equal(want.From) || !w.doneTick().Equal(first.Add(25*time.Hour)) {
					t.Errorf("covered since %v, and the gap is %+v, done %v", since, got, w.doneTick())
				}
			})
		})
	}
}

func TestGuaranteeNoGapWithoutCatchUp(t *testing.T) {
	inWorld(t, func(w *world) {
		j := spec
		j.ExpectedInterval = time.Minute
		p := w.process("a")
		res, err := w.invoke(p, j, w.scheduled(0), sleepsFor(0))
		w.want(res, err, singleton.Completed)
		if !res.First || !res.Since.Equal(w.due.Add(-3*time.Minute)) {
			t.Errorf("the first run: %+v", res)
		}
		time.Sleep(300 * 24 * time.Hour)
		res, err = w.invoke(p, j, w.scheduled(300*24*time.Hour), sleepsFor(0))
		w.want(res, err, singleton.Completed)
		if res.First || res.Gap != nil || !res.Since.Equal(w.due) {
			t.Errorf("%+v", res)
		}
	})
}

const day = 24 * time.Hour

// daily is a job with one tick per day.
var daily = job.Spec{
	Name: spec.Name, Lease: 30 * time.Second, Timeout: 5 * time.Minute, Retries: 2,
	ExpectedInterval: day, CatchUp: 7 * day,
}

// covered records the intervals passed to the handler.
type covered struct {
	mu   sync.Mutex
	all  []string
	busy int
	most int // maximum concurrent handlers
}

func (c *covered) work(takes time.Duration) singleton.Work {
	return func(ctx context.Context, run *singleton.Run) error {
		c.mu.Lock()
		c.all = append(c.all, fmt.Sprintf("(%s, %s]", runtest.Since(run).Format(time.DateOnly), run.Tick.Format(time.DateOnly)))
		c.busy++
		c.most = max(c.most, c.busy)
		c.mu.Unlock()
		defer func() { c.mu.Lock(); c.busy--; c.mu.Unlock() }()
		return sleepsFor(takes)(ctx, run)
	}
}

// After a two-week outage, one run covers the CatchUp period and reports the rest as a gap.
// Later runs are unaffected.
func TestTwoWeeksOfMissedTicksAreOneRun(t *testing.T) {
	inWorld(t, func(w *world) {
		p := w.process("a")
		var c covered
		_, _ = w.invoke(p, daily, w.scheduled(0), c.work(time.Minute))
		for i, missed := range []int{14, 15} {
			at := time.Duration(missed) * day
			time.Sleep(time.Until(w.due.Add(at + time.Second)))
			res, err := w.invoke(p, daily, w.scheduled(at), c.work(time.Minute))
			w.want(res, err, singleton.Completed)
			var want *singleton.Gap
			if i == 0 {
				want = &singleton.Gap{From: w.due, To: w.due.Add(7 * day)}
			}
			if (res.Gap == nil) != (want == nil) || want != nil && *res.Gap != *want {
				t.Errorf("after %d days: gap %v, want %v", missed, res.Gap, want)
			}
		}
		name := func(days int) string { return w.due.Add(time.Duration(days) * day).Format(time.DateOnly) }
		want := []string{
			fmt.Sprintf("(%s, %s]", name(-7), name(0)), fmt.Sprintf("(%s, %s]", name(7), name(14)), fmt.Sprintf("(%s, %s]", name(14), name(15)),
		}
		if !slices.Equal(c.all, want) {
			t.Errorf("runs for %q, want %q", c.all, want)
		}
	})
}

// Two weeks of ticks arrive simultaneously. All but one exceed MaxAge.
func TestMaxAgeReducesTickBurstToOneRun(t *testing.T) {
	inWorld(t, func(w *world) {
		j := daily
		j.MaxAge = 6 * time.Hour
		var c covered
		_, _ = w.invoke(w.process("a"), j, w.scheduled(0), c.work(time.Minute))
		time.Sleep(time.Until(w.due.Add(14*day + time.Second)))
		w.db.ResetRequests()
		got := w.deliverBurst(j, &c)
		if len(c.all) != 2 || got[singleton.Completed] != 1 || got[singleton.Expired] != 13 || !w.doneTick().Equal(w.due.Add(14*day)) {
			t.Errorf("runs for %q, outcomes %v, done %v", c.all, got, w.doneTick())
		}
		if n := len(w.db.Requests()); n > 10 {
			t.Errorf("got %d requests, want at most 10 because expired ticks send none", n)
		}
	})
}

// Without MaxAge, one tick of the burst runs and the others are skipped.
func TestTickBurstDoesNotOverlap(t *testing.T) {
	inWorld(t, func(w *world) {
		var c covered
		_, _ = w.invoke(w.process("a"), daily, w.scheduled(0), c.work(time.Minute))
		time.Sleep(time.Until(w.due.Add(14*day + time.Second)))
		got := w.deliverBurst(daily, &c)
		if c.most != 1 || got[singleton.Completed] != 1 || got[singleton.Skipped] != 13 {
			t.Errorf("%d at a time, outcomes %v, runs for %q", c.most, got, c.all)
		}
	})
}

// deliverBurst delivers two weeks of ticks concurrently to separate processes, and counts the
// outcomes.
func (w *world) deliverBurst(j job.Spec, c *covered) map[singleton.Outcome]int {
	w.Helper()
	var mu sync.Mutex
	got := map[singleton.Outcome]int{}
	var all sync.WaitGroup
	for i := range 14 {
		p := w.process(fmt.Sprint("pod-", i))
		all.Go(func() {
			res, err := w.invoke(p, j, w.scheduled(time.Duration(i+1)*day), c.work(time.Minute))
			if err != nil {
				w.Error(err)
			}
			mu.Lock()
			defer mu.Unlock()
			got[res.Outcome]++
		})
	}
	all.Wait()
	return got
}

// A deployment or crash replaces a weekly job's process just as its tick is due. Each week
// must still be covered once, by Lambda's retry or by the next tick.
func TestTickIsNotLostWhenItsProcessChanges(t *testing.T) {
	const week = 7 * day
	for name, c := range map[string]struct {
		retried bool
		disrupt func(w *world, j job.Spec) // disrupts the first delivery
	}{
		"before it was delivered": {true, func(*world, job.Spec) {}},
		"crash with retry":        {true, func(w *world, j job.Spec) { w.crash("old", j, w.scheduled(week)) }},
		"crash without retry":     {false, func(w *world, j job.Spec) { w.crash("old", j, w.scheduled(week)) }},
		"during an older run": {false, func(w *world, j job.Spec) {
			// The tick is skipped, and then the holder crashes.
			old := w.process("old")
			begun := make(chan struct{})
			go func() {
				_, _ = w.invoke(old, j, w.scheduled(week-time.Minute), func(ctx context.Context, _ *singleton.Run) error {
					close(begun)
					<-ctx.Done()
					return ctx.Err()
				})
			}()
			<-begun
			res, err := w.invoke(w.process("new"), j, w.scheduled(week), mustNotRun(t))
			w.want(res, err, singleton.Skipped)
			old.kill()
			time.Sleep(j.Timeout)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				old := daily
				old.ExpectedInterval, old.CatchUp = week, 3*week
				_, _ = w.invoke(w.process("old"), old, w.scheduled(0), sleepsFor(time.Minute))
				time.Sleep(time.Until(w.due.Add(week)))
				c.disrupt(w, old)
				deployed := old
				deployed.Lease, deployed.Timeout = 10*time.Second, 2*time.Minute
				ran, end := week, w.due
				if !c.retried {
					ran = 2 * week
				}
				time.Sleep(time.Until(w.due.Add(ran + time.Minute))) // Lambda's retry comes after a minute
				var since time.Time
				res, err := w.invoke(w.process("new"), deployed, w.scheduled(ran), func(_ context.Context, run *singleton.Run) error {
					since = runtest.Since(run)
					return nil
				})
				w.want(res, err, singleton.Completed)
				if !since.Equal(end) || !w.doneTick().Equal(w.due.Add(ran)) || res.Gap != nil {
					t.Errorf("ran (%v, %v], want since %v; %+v", since, w.doneTick(), end, res)
				}
			})
		})
	}
}

// This is the documented procedure for moving a job to another table. The first run must
// resume from the old table's last completed tick.
func TestMigratedJobResumesFromLastTick(t *testing.T) {
	inWorld(t, func(w *world) {
		number := func(at time.Time) types.AttributeValue {
			return &types.AttributeValueMemberN{Value: strconv.FormatInt(at.UnixMilli(), 10)}
		}
		last := w.due.Add(-10 * time.Minute)
		w.put(lockkit.Item{"_type": &types.AttributeValueMemberS{Value: "LOCK"}, "fence": number(time.Now()), "tick": number(last)})
		var seen *singleton.Run
		res, err := w.invoke(w.process("a"), spec, w.scheduled(0), func(_ context.Context, run *singleton.Run) error { seen = run; return nil })
		w.want(res, err, singleton.Completed)
		if !runtest.Since(seen).Equal(last) || res.Gap != nil || res.Token <= time.Now().Add(-time.Minute).UnixMilli() {
			t.Errorf("the run covers from %s, with gap %v and token %d, want from %s", runtest.Since(seen), res.Gap, res.Token, last)
		}
	})
}
