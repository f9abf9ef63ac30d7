package observer

import (
	"log/slog"
	"testing"
	"time"

	"github.com/aws/smithy-go"

	"github.com/solotick/solotick/events/history"
	"github.com/solotick/solotick/internal/deployed/alert"
	"github.com/solotick/solotick/internal/deployed/catalog"
	"github.com/solotick/solotick/internal/deployed/health"
	"github.com/solotick/solotick/internal/deployed/ownitems"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton/control"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

func TestLongJobNeedsDeadlineTicksAndRoom(t *testing.T) {
	for _, c := range []struct {
		name string
		edit func(*catalog.Job)
		want bool
	}{
		{"long", func(*catalog.Job) {}, true},
		{"plain", func(j *catalog.Job) { j.Spec.FinishWithin = 0 }, false},
		{"without ticks", func(j *catalog.Job) { j.Tickless = true }, false},
		{"too large", func(j *catalog.Job) { j.TooLarge = true }, false},
	} {
		var j catalog.Job
		j.Spec.FinishWithin = time.Hour
		c.edit(&j)
		if got := isLong(j); got != c.want {
			t.Errorf("%s: isLong = %t, want %t", c.name, got, c.want)
		}
	}
}

func TestInvokeErrorsAboutFunction(t *testing.T) {
	for code, want := range map[string]bool{
		"InvalidRuntimeException":   true,
		"InvalidSignatureException": false,
		"ServiceException":          false,
	} {
		if got := isAboutFunction(&smithy.GenericAPIError{Code: code}); got != want {
			t.Errorf("isAboutFunction(%s) = %t, want %t", code, got, want)
		}
	}
}

func TestCandidatesForLostTrigger(t *testing.T) {
	for _, c := range []struct {
		name string
		edit func(known *alert.Record, listed *catalog.Job)
		want bool
	}{
		{"trigger removed", func(*alert.Record, *catalog.Job) {}, true},
		{"job of a stack", func(r *alert.Record, _ *catalog.Job) { r.Job.Label = "" }, false},
		{"trigger remains", func(_ *alert.Record, j *catalog.Job) { j.Trigger.ARN = "rule" }, false},
		{"invalid settings", func(_ *alert.Record, j *catalog.Job) { j.Problem = "invalid" }, false},
		{"invalid settings after the loss", func(r *alert.Record, j *catalog.Job) {
			r.LostAt = 1
			j.Problem = "invalid"
		}, true},
		{"bypassed without a trigger", func(r *alert.Record, _ *catalog.Job) {
			r.Trigger = ""
			r.State = alert.Bypassed
		}, false},
		{"first trigger", func(r *alert.Record, j *catalog.Job) {
			r.Trigger = ""
			j.Spec.Name = "other lock"
		}, false},
		{"first trigger after a bypass", func(r *alert.Record, j *catalog.Job) {
			r.Trigger = ""
			r.State = alert.Bypassed
			j.Spec.Name = "other lock"
		}, true},
		{"function without a trigger deleted", func(r *alert.Record, j *catalog.Job) {
			r.Trigger = ""
			*j = catalog.Job{Label: "other"}
		}, true},
	} {
		known := alert.Record{Trigger: "nightly"}
		known.Job.Label = "billing"
		listed := catalog.Job{Label: "billing"}
		listed.Spec.Name = "lock"
		c.edit(&known, &listed)
		current := check{Listing: Listing{Jobs: []catalog.Job{listed}}, known: map[string]alert.Record{"lock": known}}
		if got := len(current.withoutTrigger()) == 1; got != c.want {
			t.Errorf("%s: is candidate = %t, want %t", c.name, got, c.want)
		}
	}
}

func TestClosureAppliesOnceToCurrentLoss(t *testing.T) {
	at := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		name     string
		applied  int64
		offSince time.Time
		want     bool
	}{
		{"new", 0, at, true},
		{"already applied", at.UnixMilli(), at, false},
		{"before the loss", 0, at.Add(time.Hour), false},
	} {
		closure := closureIfNew(&health.Closure{At: at}, alert.Record{Closed: c.applied}, c.offSince)
		if got := closure != nil; got != c.want {
			t.Errorf("%s: applies = %t, want %t", c.name, got, c.want)
		}
	}
}

func TestTagFailureKeepsItsFirstTime(t *testing.T) {
	if in, changed := withTagFailure(alert.Incident{TagFailed: 1}); changed || in.TagFailed != 1 {
		t.Errorf("TagFailed = %d, changed = %t, want 1 and no change", in.TagFailed, changed)
	}
}

func TestOnlyFullCheckUpdatesLostJob(t *testing.T) {
	for full, want := range map[bool]int{true: 1, false: 0} {
		c := &check{full: full, polled: []polledJob{{}}, known: map[string]alert.Record{"": {LostAt: 1}}}
		if got := len(new(Observer).findChanges(t.Context(), c).updates); got != want {
			t.Errorf("full = %t: %d updates, want %d", full, got, want)
		}
	}
}

// withEmptyTable runs a test with an observer that has only a history and an alert store.
func withEmptyTable(t *testing.T, test func(*singletontest.World, *Observer, ownitems.Table)) {
	t.Helper()
	singletontest.Test(t, func(w *singletontest.World) {
		w.CreateTable("items", "pk", "sk")
		items := ownitems.Table{Client: w.Client(), Name: "items", PartitionKey: "pk", SortKey: "sk"}
		store, err := history.New(w.Client(), history.Config{Table: "items", PartitionKey: "pk", SortKey: "sk"})
		if err != nil {
			w.T.Fatal(err)
		}
		alerts := Messages{Store: alert.Store{Table: items, Scope: "observer"}}
		test(w, &Observer{Config: Config{History: store, Alerts: alerts, Logger: slog.New(slog.DiscardHandler)}}, items)
	})
}

func denyOperation(w *singletontest.World, operation string, count int) {
	w.DB.Inject(locktest.Fault{Operation: operation, Count: count, Kind: locktest.FaultError, Code: "AccessDeniedException", Status: 400})
}

func TestPollReportsOnlyUnexplainedGap(t *testing.T) {
	for _, c := range []struct {
		name string
		edit func(*Observer, *polledJob, *alert.Record, *history.Watched)
		want bool
	}{
		{"new gap", func(*Observer, *polledJob, *alert.Record, *history.Watched) {}, true},
		{"no alert topic", func(o *Observer, _ *polledJob, _ *alert.Record, _ *history.Watched) { o.Alerts = nil }, false},
		{"paused", func(_ *Observer, p *polledJob, _ *alert.Record, _ *history.Watched) { p.Paused = true }, false},
		{"skipped", func(_ *Observer, p *polledJob, _ *alert.Record, _ *history.Watched) { p.Lock.Tick = p.Lock.Gap.To }, false},
		{"upstream job", func(_ *Observer, p *polledJob, _ *alert.Record, _ *history.Watched) { p.job.Spec.After = "export" }, false},
		{"examined", func(_ *Observer, p *polledJob, r *alert.Record, _ *history.Watched) { r.Gap = p.at.UnixMilli() }, false},
		{"resumed", func(_ *Observer, p *polledJob, _ *alert.Record, w *history.Watched) { w.Since = p.at }, false},
	} {
		withEmptyTable(t, func(w *singletontest.World, o *Observer, _ ownitems.Table) {
			p := polledWithGap()
			var known alert.Record
			var watched history.Watched
			c.edit(o, &p, &known, &watched)
			gap, err := o.unreportedGap(w.T.Context(), &check{known: map[string]alert.Record{"report": known}}, p, watched)
			if err != nil || (gap != nil) != c.want {
				w.T.Errorf("%s: got %+v, %v, want a notice: %t", c.name, gap, err, c.want)
			}
		})
	}
}

func polledWithGap() polledJob {
	now := time.Now()
	p := polledJob{at: now}
	p.job.Spec.Name = "report"
	p.Lock = control.State{Tick: now, Gap: &control.Gap{From: now.Add(-2 * time.Hour), To: now.Add(-time.Hour)}}
	return p
}

func TestGapIsNotReportedWithoutHistory(t *testing.T) {
	withEmptyTable(t, func(w *singletontest.World, o *Observer, _ ownitems.Table) {
		denyOperation(w, "Query", -1)
		if gap, err := o.unreportedGap(w.T.Context(), &check{}, polledWithGap(), history.Watched{}); gap != nil || err == nil {
			w.T.Errorf("got %+v, %v, want only an error", gap, err)
		}
	})
}

func TestFailedInvocationAlertsOnlyIfJobLookedHealthy(t *testing.T) {
	for _, c := range []struct {
		name    string
		report  health.Report
		failure string
		want    bool
	}{
		{"healthy", health.Report{}, "throttled", true},
		{"invoked", health.Report{}, "", false},
		{"failing", health.Report{Failure: "timeout"}, "throttled", false},
		{"overdue", health.Report{Overdue: time.Unix(1, 0)}, "throttled", false},
	} {
		withEmptyTable(t, func(w *singletontest.World, o *Observer, _ ownitems.Table) {
			denyOperation(w, "Query", -1) // an alert starts by loading the records, so it shows as an error
			p := polledJob{Observation: alert.Observation{Report: c.report}}
			p.job.Spec.Name = "report"
			err := o.reportFailures(w.T.Context(), &check{polled: []polledJob{p}}, []string{c.failure})
			if got := err != nil; got != c.want {
				w.T.Errorf("%s: tried to alert = %t, want %t", c.name, got, c.want)
			}
		})
	}
}

func TestPublishedMarkIsWrittenUntilItIsStored(t *testing.T) {
	withEmptyTable(t, func(w *singletontest.World, _ *Observer, items ownitems.Table) {
		ctx := w.T.Context()
		mark := &publishedMark{items: items, key: "mark"}
		denyOperation(w, "PutItem", 1)
		for call, want := range []bool{false, true, false} {
			mark.set(ctx)
			if written, err := ownitems.Get[bool](ctx, items, mark.key); written != want || err != nil {
				w.T.Errorf("call %d: written = %t, %v, want %t", call, written, err, want)
			}
			if err := items.Clear(ctx, mark.key); err != nil {
				w.T.Fatal(err)
			}
		}
	})
}

func TestJobOfStackNeedsNoDryRun(t *testing.T) {
	var withoutClient lambdaInvoker
	if denial := withoutClient.Denial(t.Context(), catalog.Job{Origin: catalog.Stack}); denial != "" {
		t.Errorf("denial = %q, want none", denial)
	}
}
