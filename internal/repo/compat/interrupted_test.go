//go:build compat

package compat

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/runner/reconcile"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

const pagesPerRun = 4

// interrupted is the state that a release stored in the middle of a tick.
type interrupted struct {
	At    time.Time         `json:"at"`
	Items []json.RawMessage `json:"items"` // the locks, and a counter for each written page
	Sent  []json.RawMessage `json:"sent"`  // continuations that the release's observer sends next
}

// An interruption leaves an hourly job in the middle of a tick. The tick of hour 0 is completed.
type interruption struct {
	partitions int
	interrupt  func(x *export)
	// observed is the hour of the last completed tick after the observer has done what it may do
	// without a new request for work.
	observed int
	// usesPeriod is set if the observer completes that tick only if the release counted no attempt.
	usesPeriod bool
	newest     int  // the hour of the newest delivered tick
	rerun      bool // a forced rerun of hour 1 is unfinished
}

// interruptions is keyed by the names in the recordings.
var interruptions = map[string]interruption{
	"cursor with a queued newer tick": {observed: 2, newest: 2, interrupt: func(x *export) {
		x.before = failAtThirdPage
		x.deliver(x.scheduled(1))
		x.deliver(x.scheduled(2))
	}},
	"cursor of a dead holder": {observed: 1, newest: 1, interrupt: func(x *export) {
		x.before = x.dieAtThirdPage
		x.deliver(x.scheduled(1))
	}},
	// A period does not end before its first retry. Two pages remain, and each needs an invocation.
	"expired period": {observed: 1, usesPeriod: true, newest: 1, interrupt: func(x *export) {
		x.before = failAtThirdPage
		x.deliver(x.scheduled(1))
		time.Sleep(x.spec.FinishWithin + time.Minute)
	}},
	"expired period with a queued newer tick": {observed: 2, newest: 2, interrupt: func(x *export) {
		x.before = failAtThirdPage
		x.deliver(x.scheduled(1))
		x.deliver(x.scheduled(2))
		time.Sleep(35 * time.Minute)
	}},
	"stopped tick": {observed: 0, newest: 1, interrupt: func(x *export) {
		x.before = failAtThirdPage
		x.deliver(x.scheduled(1))
		x.must(x.ctl.StopTick(x.Context(), x.spec.Name, "jane"))
	}},
	openPartitions: {partitions: 4, observed: 1, newest: 1, interrupt: func(x *export) {
		x.deliver(x.scheduled(1))
		ticks := x.check() // the last partition never starts
		x.deliver(ticks[0])
		x.before = failAtThirdPage
		x.deliver(ticks[1])
		x.before = x.dieAtThirdPage
		x.deliver(ticks[2])
	}},
	"partitioned tick in its final handler": {partitions: 2, observed: 1, newest: 1, interrupt: func(x *export) {
		x.before = failInFinalHandler
		x.deliver(x.scheduled(1))
		x.observe(2 * time.Minute)
	}},
	"forced rerun": {observed: 1, newest: 1, rerun: true, interrupt: func(x *export) {
		x.complete(1)
		x.before = failAtThirdPage
		x.deliver(x.forced(1))
	}},
	"forced rerun in its final handler": {partitions: 2, observed: 1, newest: 1, rerun: true, interrupt: func(x *export) {
		x.complete(1)
		x.before = failInFinalHandler
		x.deliver(x.forced(1))
	}},
}

const openPartitions = "partitions that are done, failed, dead and not started"

func writeInterrupted(t *testing.T) map[string]interrupted {
	t.Helper()
	all := map[string]interrupted{}
	for name, scenario := range interruptions {
		all[name] = scenario.record(t)
	}
	return all
}

func (s interruption) record(t *testing.T) (left interrupted) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		x := newExport(t, s.partitions)
		x.complete(0)
		s.interrupt(x)
		if x.left == nil {
			x.takeSnapshot()
		}
		left = interrupted{At: x.left.At, Items: x.left.Items}
		x.restore(left.Items)
		time.Sleep(time.Minute)
		for _, tick := range x.check() {
			event, err := events.Encode(tick, time.Now())
			x.must(err)
			left.Sent = append(left.Sent, event)
		}
	})
	return left
}

// readInterrupted resumes each tick after each of the things that can happen first after an upgrade.
func readInterrupted(t *testing.T, recorded map[string]interrupted) {
	t.Helper()
	for name, left := range recorded {
		s := interruptions[name]
		if s.usesPeriod && slices.ContainsFunc(left.Items, func(item json.RawMessage) bool { return strings.Contains(string(item), `"retry"`) }) {
			s.observed--
		}
		for first, start := range map[string]func(x *export){
			"current observer": func(x *export) {
				x.observe(time.Hour)
				x.wantCompleted(s.observed)
			},
			"queued continuations": func(x *export) {
				for _, event := range left.Sent {
					tick, err := events.Decode(event, time.Now())
					x.must(err)
					x.deliver(tick)
				}
				x.observe(time.Hour)
			},
			"next tick": func(x *export) {
				x.observe(time.Until(x.hour(s.newest + 1)))
				x.complete(s.newest + 1)
			},
		} {
			t.Run(name+"/"+first, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) { s.resume(t, left, start) })
			})
		}
	}
}

func (s interruption) resume(t *testing.T, left interrupted, start func(x *export)) {
	t.Helper()
	x := newExport(t, s.partitions)
	x.before = func(*singleton.Run, int) error {
		time.Sleep(x.spec.Timeout / 2) // each page needs another invocation
		return nil
	}
	time.Sleep(time.Until(left.At.Add(time.Minute)))
	x.restore(left.Items)
	start(x)
	want := map[string]string{}
	if s.rerun {
		for n := 1; x.deliver(x.forced(1)).Outcome != singleton.Completed; n++ {
			if n == 2*pagesPerRun {
				t.Fatalf("the rerun is not completed after %d invocations", n)
			}
		}
		x.addPages(want, "rerun", 1, 1)
	}
	x.complete(s.newest + 1)
	for hour := range s.newest + 2 {
		x.addPages(want, "tick", hour, max(s.partitions, 1))
	}
	got := x.writtenPages()
	for _, page := range slices.Sorted(maps.Keys(got)) {
		if got[page] != want[page] {
			t.Errorf("page %q has %s writes, want %s", page, got[page], cmp.Or(want[page], "0"))
		}
		delete(want, page)
	}
	for _, page := range slices.Sorted(maps.Keys(want)) {
		t.Errorf("page %q was not written", page)
	}
}

// export is an hourly job that counts the writes of each page.
type export struct {
	*world
	spec   job.Spec
	before func(run *singleton.Run, page int) error // runs before each page
}

func newExport(t *testing.T, partitions int) *export {
	t.Helper()
	spec := report
	spec.FinishWithin, spec.Partitions = 90*time.Minute, partitions
	return &export{world: newWorld(t), spec: spec, before: func(*singleton.Run, int) error { return nil }}
}

func failAtThirdPage(_ *singleton.Run, page int) error {
	if page == 2 {
		return errors.New("the database is down")
	}
	return nil
}

func failInFinalHandler(run *singleton.Run, page int) error {
	if !run.Final {
		return nil
	}
	return failAtThirdPage(run, page)
}

// dieAtThirdPage takes the snapshot while the run holds its lock.
func (x *export) dieAtThirdPage(run *singleton.Run, page int) error {
	if page == 2 {
		x.takeSnapshot()
	}
	return failAtThirdPage(run, page)
}

func (x *export) hour(n int) time.Time { return x.due.Add(time.Duration(n) * time.Hour) }

func (x *export) scheduled(hour int) events.Tick {
	return events.Tick{Time: x.hour(hour), Source: events.KindSchedule, ID: "e1", Attempt: 1}
}

func (x *export) forced(hour int) events.Tick {
	return events.Tick{Time: x.hour(hour), Since: x.hour(hour - 1), Source: events.KindManual, Force: true}
}

// pageKey identifies a page. It includes the interval, so that a resumed run must keep both bounds.
// The start of a job's first interval is omitted.
func (x *export) pageKey(kind string, since, tick time.Time, part string, page int) string {
	from := since.Format(time.TimeOnly)
	if tick.Equal(x.due) {
		from = "start"
	}
	return fmt.Sprintf("PAGE#%s (%s, %s] %s page %d", kind, from, tick.Format(time.TimeOnly), part, page)
}

func (x *export) addPages(want map[string]string, kind string, hour, partitions int) {
	var parts []string
	for p := range partitions {
		parts = append(parts, fmt.Sprint("partition ", p))
	}
	if x.spec.Partitions > 0 {
		parts = append(parts, "final")
	}
	for _, part := range parts {
		for page := range pagesPerRun {
			want[x.pageKey(kind, x.hour(hour-1), x.hour(hour), part, page)] = "1"
		}
	}
}

func (x *export) writtenPages() map[string]string {
	pages := map[string]string{}
	for _, raw := range x.items(locks) {
		var item struct{ PK, Writes struct{ S, N string } }
		x.must(json.Unmarshal(raw, &item))
		if strings.HasPrefix(item.PK.S, "PAGE#") {
			pages[item.PK.S] = item.Writes.N
		}
	}
	return pages
}

func (x *export) handler(kind string) singleton.Work {
	return func(ctx context.Context, run *singleton.Run) error {
		since, tick, err := run.Interval()
		if err != nil {
			return err
		}

		part := fmt.Sprint("partition ", run.Partition)
		if run.Final {
			part = "final"
		}
		return singleton.Pages(ctx, run, func(_ context.Context, page int) ([]types.TransactWriteItem, int, error) {
			count := &types.Update{
				TableName: new(locks), UpdateExpression: new("ADD writes :one"),
				Key: map[string]types.AttributeValue{
					"pk": &types.AttributeValueMemberS{Value: x.pageKey(kind, since, tick, part, page)},
					"sk": &types.AttributeValueMemberS{Value: "PAGE"},
				},
				ExpressionAttributeValues: map[string]types.AttributeValue{":one": &types.AttributeValueMemberN{Value: "1"}},
			}
			return []types.TransactWriteItem{{Update: count}}, (page + 1) % pagesPerRun, x.before(run, page)
		})
	}
}

// deliver runs one invocation. The result contains any error.
func (x *export) deliver(tick events.Tick) singleton.Result {
	time.Sleep(time.Until(tick.Time))
	ctx, cancel := context.WithTimeout(x.Context(), x.spec.Timeout)
	defer cancel()
	work := x.handler("tick")
	if tick.Force {
		work = x.handler("rerun")
	}
	options := []singleton.Option{singleton.WithLogger(slog.New(slog.DiscardHandler))}
	if x.spec.Partitions > 0 {
		options = append(options, singleton.WithFinal(work))
	}
	result, err := singleton.Do(ctx, x.table, x.spec, tick, work, options...)
	if (err != nil) != result.Outcome.IsError() {
		x.Errorf("%+v: %v", result, err)
	}
	return result
}

// check runs the observer's periodic check and returns the continuations, ordered by partition.
func (x *export) check() []events.Tick {
	sent := make(chan events.Tick, job.MaxPartitions)
	invoker := reconcile.InvokerFunc(func(_ context.Context, _ string, tick events.Tick) error {
		sent <- tick
		return nil
	})
	x.must(reconcile.New(x.table, invoker, time.Minute).Check(x.Context(), reconcile.JobOf(x.spec), time.Time{}))
	close(sent)
	var ticks []events.Tick
	for tick := range sent {
		ticks = append(ticks, tick)
	}
	slices.SortFunc(ticks, func(a, b events.Tick) int { return a.Partition - b.Partition })
	return ticks
}

// observe checks the job every minute and delivers the continuations.
func (x *export) observe(period time.Duration) {
	for end := time.Now().Add(period); time.Now().Before(end); time.Sleep(time.Minute) {
		for _, tick := range x.check() {
			x.deliver(tick)
		}
	}
}

// complete delivers a scheduled tick and its continuations.
func (x *export) complete(hour int) {
	x.deliver(x.scheduled(hour))
	for range 2 * 60 {
		if state, err := x.ctl.Look(x.Context(), x.spec.Name); err != nil || state.Chain == nil {
			break
		}
		x.observe(time.Minute)
	}
	x.wantCompleted(hour)
}

func (x *export) wantCompleted(hour int) {
	x.Helper()
	state, err := x.ctl.Look(x.Context(), x.spec.Name)
	x.must(err)
	if !state.Tick.Equal(x.hour(hour)) || len(state.Faults) > 0 {
		x.Errorf("the last completed tick is %s with faults %v, want %s", state.Tick, state.Faults, x.hour(hour))
	}
}
