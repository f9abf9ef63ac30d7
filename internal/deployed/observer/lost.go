package observer

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/solotick/solotick/events/history"
	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/deployed/alert"
	"github.com/solotick/solotick/internal/deployed/catalog"
	"github.com/solotick/solotick/internal/deployed/discovery"
	"github.com/solotick/solotick/internal/deployed/health"
	"github.com/solotick/solotick/internal/deployed/ownitems"
	"github.com/solotick/solotick/internal/schedule"
)

const (
	// replaceWindow is how long before the loss of a trigger its replacement may have been created.
	replaceWindow = time.Hour
	// maxLostBytes keeps the list of lost jobs within an item, which is enough for several hundred.
	maxLostBytes = 350 << 10
)

// lostJob is a discovered job that has lost its trigger or its lock by accident, as far as the observer
// can tell. It keeps its record until the trigger returns, or an operator closes its incident.
type lostJob struct {
	alert.Loss
	record alert.Record
	lost   bool // false if the job was removed on purpose
	err    error
}

// findLost moves the lost jobs out of the check's list of jobs.
func (o *Observer) findLost(ctx context.Context, c *check) error {
	var errs []error
	c.lost = map[string]lostJob{}
	functions := map[string]bool{}
	examined := wait.Each(c.withoutTrigger(), concurrentChecks, func(_ int, l lostJob) lostJob { return o.examine(ctx, c, l) })
	for _, l := range examined {
		if l.lost {
			c.lost[l.record.Job.Name] = l
			functions[discovery.FunctionName(l.record.Name())] = true
		}
		errs = append(errs, l.err)
	}
	c.Jobs = slices.DeleteFunc(c.Jobs, func(j catalog.Job) bool {
		_, lost := c.lost[j.Spec.Name]
		_, known := c.known[j.Spec.Name]
		// Discovery returns a job without a trigger in place of a function's last job.
		substitute := !known && !j.HasTrigger() && j.Problem == "" && functions[j.Function]
		return lost || substitute
	})
	return errors.Join(errs...)
}

// withoutTrigger returns the known jobs that discovery no longer finds, or finds without their trigger.
func (c *check) withoutTrigger() (all []lostJob) {
	listed := map[string]catalog.Job{}
	functions := map[string]bool{}
	for _, j := range c.Jobs {
		listed[j.Spec.Name] = j
		functions[discovery.FunctionName(j.Name())] = true
	}
	for _, lock := range slices.Sorted(maps.Keys(c.known)) {
		r := c.known[lock]
		j, remains := listed[lock]
		inStack := r.Job.Label == ""
		intact := remains && (j.HasTrigger() || !r.HadTrigger())
		gotFirstTrigger := !r.HadTrigger() && r.State != alert.Bypassed && functions[r.Name()]
		// Invalid settings can hide a trigger, and have their own alert.
		mayHideTrigger := remains && j.Problem != "" && r.LostAt == 0
		if inStack || intact || gotFirstTrigger || mayHideTrigger {
			continue
		}
		since := time.UnixMilli(cmp.Or(r.LostAt, c.began.UnixMilli()))
		all = append(all, lostJob{record: r, Loss: alert.Loss{Since: since, Remains: remains}})
	}
	return all
}

// examine decides whether a job without a trigger is lost. If a read fails, the job stays as it was.
func (o *Observer) examine(ctx context.Context, c *check, l lostJob) lostJob {
	r := l.record
	if c.unread(r.Name()) {
		l.lost = r.LostAt != 0
		return l
	}
	immediate := false // the loss needs no second check, and no replacement or pause excuses it
	if t, found := discovery.Bypassing(c.functions, r.Name(), r.Job.Name); found {
		l.Reason = t.Name() + " still invokes the function, but now bypasses the lock, so runs can overlap and ignore a pause"
		l.Bypassed = true
		immediate = !l.Remains
	} else if r.HadTrigger() {
		l.Reason, l.Bypassed = discovery.Loss(c.functions, r.Name(), r.Trigger)
	}
	if l.Reason == "" || (!immediate && c.replaced(l)) {
		return l
	}
	var err error
	l.Lock, err = o.controls.Look(ctx, r.Job.Name)
	if err != nil && isOutage(err) {
		l.lost = true
		l.err = err
		return l
	}
	l.lost = immediate || !l.intended()
	secondCheck := c.began.Sub(l.Since) >= alert.NextCheck
	if l.lost && (immediate || secondCheck) {
		return o.confirm(ctx, l)
	}
	return l
}

// confirm applies an operator's closure, and marks the trigger as removed. If it returns, the ticks
// during its absence then do not count as missed.
func (o *Observer) confirm(ctx context.Context, l lostJob) lostJob {
	j, _ := catalog.FromEntry(l.record.Job) // the schedule is not needed
	j.Disabled = true
	l.Lock = health.Lock(j, l.Lock, time.Now())
	l.Reason += unfinishedTick(l.Lock)
	closure, err := o.triggerClosure(ctx, j.Spec.Name)
	l.Closure = newClosure(closure, l.record, l.Since)
	if err == nil {
		_, err = o.History.UpdateWatched(ctx, j.Spec.Name, func(stored history.Watched) history.Watched {
			w := health.Watched(j, stored, l.Lock, time.Now())
			w.Trigger = history.TriggerRemoved
			if l.Closure != nil {
				w.Trigger = ""
			}
			return w
		})
	}
	l.Confirmed = err == nil
	l.err = err
	return l
}

// replaced reports whether a new job with an enabled trigger has the lost job's function or trigger.
func (c *check) replaced(l lostJob) bool {
	old := l.record
	return slices.ContainsFunc(c.Jobs, func(j catalog.Job) bool {
		sameFunction := discovery.FunctionName(j.Name()) == discovery.FunctionName(old.Name())
		sameTrigger := old.Trigger != "" && j.Trigger.Name() == old.Trigger
		enabled := j.HasTrigger() && (!j.Disabled || j.OutsideDates)
		unrelated := !sameFunction && !sameTrigger
		if j.Label == "" || !enabled || unrelated {
			return false
		}
		r := c.known[j.Spec.Name]
		isNew := r.Seen > old.Seen && l.Since.Sub(time.UnixMilli(r.Seen)) <= replaceWindow
		return isNew || !r.HadTrigger()
	})
}

// intended reports whether the job had already stopped for good when it lost its trigger.
func (l lostJob) intended() bool {
	r := l.record
	reported := r.State == alert.Disabled || r.State == alert.Bypassed || r.Off
	if reported && l.Remains { // only a lost job can be closed
		return false
	}
	p := l.Lock.Paused
	pausedForGood := p != nil && p.Until.IsZero() && p.At.Before(l.Since)
	disabledWithoutAlert := r.Job.Disabled && !reported
	return pausedForGood || l.pastLastTick() || disabledWithoutAlert
}

// pastLastTick reports whether no tick was left before the schedule's end date. Scheduler can then
// delete the schedule itself.
func (l lostJob) pastLastTick() bool {
	j := l.record.Job
	times, err := schedule.Parse(j.Schedule, j.TimeZone)
	if err != nil || l.record.Ends == 0 {
		return false
	}
	after := cmp.Or(l.Lock.Tick, l.Since)
	next := times.From(l.Lock.Tick).Next(after)
	return next.IsZero() || next.UnixMilli() > l.record.Ends
}

// shareLost stores the list of lost jobs, so that the commands find them.
func (o *Observer) shareLost(ctx context.Context, c *check) error {
	d, installed := o.Jobs.(*installationJobs)
	if !installed || c.known == nil {
		return nil
	}
	stored, err := ownitems.Get[[]catalog.Lost](ctx, d.items, catalog.LostKey)
	if err == nil {
		if list := o.listLost(ctx, c, stored); !slices.Equal(list, stored) {
			err = d.items.Set(ctx, catalog.LostKey, list)
		}
	}
	if err != nil {
		return fmt.Errorf("update the list of lost jobs: %w", err)
	}
	return nil
}

// listLost returns the confirmed losses. It keeps the stored entry of a job that could not be examined.
func (o *Observer) listLost(ctx context.Context, c *check, stored []catalog.Lost) (list []catalog.Lost) {
	size := 0
	for _, lock := range slices.Sorted(maps.Keys(c.lost)) {
		l := c.lost[lock]
		entry := catalog.Lost{Entry: l.record.Job, Reason: l.Reason, Bypassed: l.Bypassed}
		i := slices.IndexFunc(stored, func(s catalog.Lost) bool { return s.Entry.Name == lock })
		switch {
		case !l.Confirmed && i >= 0:
			entry = stored[i]
		case !l.Confirmed, l.Closure != nil:
			continue
		}
		text, _ := json.Marshal(entry) // it has only strings and finite numbers
		size += len(text)
		if size > maxLostBytes {
			o.Logger.LogAttrs(ctx, slog.LevelWarn, "commands do not find all lost jobs", slog.Int("lost", len(c.lost)), slog.Int("listed", len(list)))
			break
		}
		list = append(list, entry)
	}
	return list
}
