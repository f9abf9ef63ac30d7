package observer

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/solotick/solotick/internal/base/awserr"
	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/monitor/alert"
)

// flush publishes the queued events, oldest first, and deletes idle incidents. It logs any error, but
// returns only the error of an event that has waited for [stuckAfter]. Even that error is dropped if
// the observer has never published an event; see [publishedMark]. A nil router does nothing, and so
// does a call while another check is publishing.
//
// The check's incidents only decide whether there is work, so they may be out of date. If another check
// has queued an event since, that check or the next one publishes it.
func (r *router) flush(ctx context.Context, c *check) error {
	if r == nil {
		return nil
	}
	f := &flush{router: r, began: time.Now(), limit: flushTime}
	if deadline, ok := ctx.Deadline(); ok {
		f.limit = min(f.limit, time.Until(deadline)/2)
	}
	var err error
	incidents := c.incidents
	if incidents == nil {
		incidents, err = r.incidents.Load(ctx)
	}
	if len(pendingIncidents(incidents)) > 0 { // take the turn only if there is work
		err = r.incidents.Exclusively(ctx, f.handleAll)
	}
	if err != nil {
		r.logger.LogAttrs(ctx, slog.LevelWarn, "alert events not published", slog.String("error", err.Error()))
	}
	if f.stuck != nil && r.published.absent(ctx) {
		return nil
	}
	return f.stuck
}

// pendingIncidents returns the incidents that have due events, oldest first, and then the idle incidents.
func pendingIncidents(incidents map[string]alert.Incident) []alert.Incident {
	var due, idle []alert.Incident
	for _, incident := range incidents {
		now := time.Now()
		if len(incident.Due(now)) > 0 {
			due = append(due, incident)
		} else if incident.Idle(now) {
			idle = append(idle, incident)
		}
	}
	slices.SortFunc(due, func(a, b alert.Incident) int { return a.Unsent[0].At.Compare(b.Unsent[0].At) })
	return append(due, idle...)
}

// flush is the state of one call of [router.flush].
type flush struct {
	*router
	began                    time.Time
	limit                    time.Duration
	tagFailures, busFailures atomic.Int32 // consecutive
	stuck                    error        // the first error of an incident whose oldest event has waited for [stuckAfter]
}

// handleAll handles the pending incidents, sets f.stuck and returns the first error. It reads the
// incidents again, because another check may have published some before this check got its turn.
func (f *flush) handleAll(ctx context.Context) error {
	incidents, loadErr := f.incidents.Load(ctx)
	pending := pendingIncidents(incidents)
	errs := wait.Each(pending, concurrentChecks, func(i int, incident alert.Incident) error { return f.handle(ctx, i, incident) })
	for i, incident := range pending {
		if len(incident.Unsent) > 0 && time.Since(incident.Unsent[0].At) > stuckAfter {
			f.stuck = cmp.Or(f.stuck, errs[i])
		}
	}
	errs = append(errs, loadErr)
	return cmp.Or(errs...)
}

// handle publishes an incident's due events, or deletes the incident if it is idle. The incident's
// position in the flush sets its earliest start, which paces the requests.
//
// It leaves the incident to the next check if the flush is out of time or the bus keeps failing. It
// then returns nil. If the tag cannot be read, it returns that error and publishes nothing, for up to
// [tagPatience]. After that time, or if the read was denied, it publishes the events without a tag.
func (f *flush) handle(ctx context.Context, position int, incident alert.Incident) error {
	startOffset := max(time.Duration(position)*publishInterval, time.Since(f.began)) // from f.began
	if startOffset > f.limit || f.busFailures.Load() >= maxRouteFailures {
		return nil
	}
	wait.For(ctx, startOffset-time.Since(f.began)) // the next request reports a cancellation
	due := incident.Due(time.Now())
	if len(due) == 0 {
		return f.incidents.Delete(ctx, incident)
	}
	tag, err := f.tagOf(ctx, incident)
	if err != nil {
		mayWait := incident.TagFailed == 0 || time.Since(time.UnixMilli(incident.TagFailed)) < tagPatience
		denied := awserr.HasCode(err, accessDenied)
		if !denied && mayWait {
			saveErr := f.incidents.Change(ctx, incident.Record.Job.Name, incident, withTagFailure)
			return errors.Join(err, saveErr)
		}
		f.logger.LogAttrs(ctx, slog.LevelWarn, "alert event has no tag", slog.String("job", incident.Record.Name()), slog.String("error", err.Error()))
	}
	return f.publish(ctx, incident, due, tag)
}

// withTagFailure sets the time of an incident's first failure to read its tag. A later failure changes
// nothing.
func withTagFailure(in alert.Incident) (_ alert.Incident, changed bool) {
	if in.TagFailed != 0 {
		return in, false
	}
	in.TagFailed = time.Now().UnixMilli()
	return in, true
}

// publish sends an incident's due events, and stores whether the bus accepted each. It returns the first
// failure to send, joined with any failure to store.
func (f *flush) publish(ctx context.Context, incident alert.Incident, due []alert.Event, tag string) error {
	failures := f.put(ctx, due, tag)
	putErr := cmp.Or(failures...)
	countFailure(&f.busFailures, putErr)
	saveErr := f.incidents.Change(ctx, incident.Record.Job.Name, incident, func(stored alert.Incident) (alert.Incident, bool) {
		for i, e := range due {
			accepted := failures[i] == nil
			stored = stored.Attempted(e, tag, accepted, time.Now())
		}
		return stored, true
	})
	return errors.Join(putErr, saveErr)
}

// tagOf returns the tag that an incident's first trigger event had, or else reads the tag of its
// function. It returns "" if the function is unknown. After [maxRouteFailures] consecutive failures, it
// fails without a request. A denied read does not count toward that limit.
func (f *flush) tagOf(ctx context.Context, in alert.Incident) (string, error) {
	switch {
	case in.Tag != nil:
		return *in.Tag, nil
	case in.Function == "":
		return "", nil
	case f.tagFailures.Load() >= maxRouteFailures:
		return "", errors.New("tags not read after repeated failures of lambda:ListTags")
	}
	tag, err := f.readTag(ctx, in.Function)
	if awserr.HasCode(err, accessDenied) { // waiting would not help, and another function may be readable
		return "", err
	}
	countFailure(&f.tagFailures, err)
	return tag, err
}

// countFailure adds an error to a count of consecutive failures. A nil error resets the count.
func countFailure(failures *atomic.Int32, err error) {
	if err == nil {
		failures.Store(0)
	} else {
		failures.Add(1)
	}
}
