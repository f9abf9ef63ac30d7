package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/instant"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/runner/wire"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// ErrInvalidEdit reports an edit that is not valid in the job's current state. No request was
// sent.
var ErrInvalidEdit = errors.New("invalid edit")

// Unfinished returns the tick that the job started but did not complete. It uses the cursor, a cleared
// cursor, the [Chain] or the last run, in that order. It returns the zero time if there is no such
// tick.
func (s State) Unfinished() time.Time {
	if s.resumesCursor() {
		return s.CursorTick
	}
	if s.restart.After(s.Tick) {
		return s.restart
	}
	if s.Chain != nil {
		return s.Chain.Tick
	}
	if last := cmp.Or(s.Run, s.Prev); last != nil && last.Tick.After(s.Tick) {
		return last.Tick
	}
	return time.Time{}
}

// hasCursor reports whether the job has a cursor. It checks both Cursor and cursor, because a
// State decoded from JSON lacks the unexported field.
func (s State) hasCursor() bool { return s.Cursor != "" || s.cursor.Exists() }

// resumesCursor reports whether the next scheduled run gets the stored cursor. It does not get
// the cursor of a forced rerun.
func (s State) resumesCursor() bool {
	return s.hasCursor() && s.CursorTick.After(s.Tick)
}

// cursorAt returns a copy of the stored cursor with its position replaced by data. The
// interval stays the same.
func (s State) cursorAt(data string) wire.Cursor {
	c := s.cursor
	c.Tick = s.CursorTick
	c.Data = data
	return c
}

// start returns the start of the job's next interval. It returns zero if that interval has no
// lower bound.
func (s State) start() time.Time {
	first := s.firstStart
	if s.cursor.HasSince {
		first = cmp.Or(s.cursor.GapFrom, s.cursor.Since)
	}
	return cmp.Or(s.Tick, first)
}

// SetCursor makes the run of a tick resume from the given cursor. If a cursor is already stored,
// the tick must be that cursor's tick, and the interval stays the same. If none is stored, the
// tick must be due and not yet completed. The tick of an unfinished [Rerun] selects its cursor. Moving a cursor forward skips items without recording
// a gap. Moving it back repeats them. A cursor does not give the job a start; see [State.HasStart].
func (c *Controls) SetCursor(ctx context.Context, seen State, tick time.Time, cursor string) error {
	const op = "cursor change"
	tick = tick.UTC().Truncate(time.Millisecond)

	e := edit{op: op, applied: func(s State) bool { return s.Cursor == cursor }}
	switch {
	case cursor == "" || len(cursor) > job.MaxCursorLimit || !utf8.ValidString(cursor):
		return c.invalid(seen, op, "the cursor has %d bytes: must be 1 to %d bytes of valid UTF-8", len(cursor), job.MaxCursorLimit)
	case seen.rerun.Unfinished() && tick.Equal(seen.rerun.Cursor.Tick):
		rerun := seen.rerun
		rerun.Cursor = rerun.Cursor.Edit(cursor)
		rerun.Cursor.Wait = wire.Wait{}
		e.set = lockkit.Item{lockitem.AttrRerun: rerun.Value()}
		e.applied = func(s State) bool { return s.rerun.Cursor.Data == cursor }
	case seen.Cursor != "" && tick.Equal(seen.CursorTick):
		e.set = lockkit.Item{lockitem.AttrCursor: seen.cursorAt(seen.Cursor).Edit(cursor).Value()}
	case seen.cursor.IsOpen():
		return c.invalid(seen, op, "tick %s is split into partitions, which have separate cursors: set the cursor of one partition instead", instant.Exact(seen.CursorTick))
	case seen.Cursor != "" && !seen.showsRerun:
		return c.invalid(seen, op, "the stored cursor belongs to tick %s, not %s: use that tick, or clear the cursor first", instant.Exact(seen.CursorTick), instant.Exact(tick))
	default:
		if err := c.checkOutstanding(seen, op, tick); err != nil {
			return err
		}
		lacksStart := !seen.HasStart() && seen.partitionOf == ""
		e.set = lockkit.Item{lockitem.AttrCursor: wire.Cursor{Tick: tick, Data: cursor, UnknownStart: lacksStart || seen.provisional}.Value()}
	}

	return c.apply(ctx, seen, e)
}

// ClearCursor removes the cursor, even if it is malformed. The next run starts the same tick from
// the beginning, so it repeats every page that was already written. Items keep their idempotency keys, unless
// the cursor was malformed. If the cursor belongs to a [Rerun], ClearCursor discards that rerun.
func (c *Controls) ClearCursor(ctx context.Context, seen State) error {
	const op = "cursor removal"
	if seen.cursor.IsOpen() {
		return c.clearOpenCursor(ctx, seen, op)
	}
	if !seen.hasCursor() && len(seen.Faults) == 0 {
		return c.invalid(seen, op, "the job has no cursor")
	}

	e := edit{op: op, set: lockkit.Item{}}
	if seen.showsRerun {
		e.remove = []string{lockitem.AttrRerun}
		e.applied = func(s State) bool { return s.Rerun == nil }
		if len(seen.undone) > 0 {
			e.set[wire.AttrUndone] = seen.undone.Discarding(seen.rerun).Value()
		}
		return c.apply(ctx, seen, e)
	}

	e.remove = []string{lockitem.AttrCursor}
	e.applied = func(s State) bool { return !s.hasCursor() || s.showsRerun }
	if seen.resumesCursor() && seen.partitionOf == "" { // a partition gets its tick from the job's item
		e.set[wire.AttrRestart] = attribute.Number(seen.CursorTick.UnixMilli())
	}
	return c.apply(ctx, seen, e)
}

// DismissRerun removes an unfinished [Rerun] that has no position. Unlike [Controls.ClearCursor], it works while
// the lock is held, and changes neither the cursor nor the stop of a scheduled tick.
//
// It returns [ErrInvalidEdit] if seen has no such rerun, and a [ChangedError] if the rerun has since made progress
// or been replaced. It succeeds if the rerun is already removed.
func (c *Controls) DismissRerun(ctx context.Context, seen State) error {
	const op = "rerun dismissal"
	switch {
	case seen.Table != c.locks.Table():
		return c.invalid(seen, op, "the given State was read from a different table, %q", seen.Table)
	case seen.emptyRerun == nil:
		return c.invalid(seen, op, "the job has no unfinished rerun without a cursor")
	}

	r, err := c.send(ctx, seen.Job, op, wire.Update{
		Expression: "REMOVE #rerun",
		Condition:  "#rerun = :seen",
		Names:      map[string]string{"#rerun": lockitem.AttrRerun},
		Values:     lockkit.Item{":seen": seen.emptyRerun},
	})
	if err != nil {
		return err
	}
	if r.rejected && r.now.Rerun != nil {
		return r.changed(op, "an unchanged rerun")
	}
	return nil
}

// checkOutstanding returns an error unless the tick is due and not yet completed.
func (c *Controls) checkOutstanding(seen State, op string, tick time.Time) error {
	after := cmp.Or(seen.start(), wire.NoStart())
	now := time.Now()
	// A tick that a run has started is due, even if the local clock is behind.
	notDue := tick.After(now) && !tick.Equal(seen.CursorTick)
	if !tick.After(after) || notDue {
		return c.invalid(seen, op, "tick %s is out of range: must be after %s and not in the future", instant.Exact(tick), instant.Exact(after))
	}
	return nil
}

func (c *Controls) invalid(seen State, op, reason string, args ...any) error {
	return c.fail(seen.Job, op, fmt.Errorf("%w: %s", ErrInvalidEdit, fmt.Sprintf(reason, args...)))
}

// edit describes an operator's change to a job's progress, such as its cursor or last
// completed tick. Normally only the lock's holder writes these attributes.
type edit struct {
	op       string
	set      lockkit.Item
	remove   []string         // ignored for an attribute in set
	minToken int64            // the new fencing token must exceed this value
	applied  func(State) bool // reports whether the state shows the edit, after a lost response
}

// apply edits the item of a free lock and raises its fencing token in a single write. The
// write requires the token that the caller observed. Every acquire and edit raises the token, so
// an unchanged token proves that the job's progress is also unchanged.
//
// An edit is a request for work, so it also starts a FinishWithin period and clears a stop.
func (c *Controls) apply(ctx context.Context, seen State, e edit) error {
	token := max(seen.Token, e.minToken)
	switch {
	case seen.Table != c.locks.Table():
		return c.invalid(seen, e.op, "the given State was read from a different table, %q", seen.Table)
	case token == math.MaxInt64:
		return c.invalid(seen, e.op, "fencing token %d is too large to increment", token)
	case seen.Held():
		return &ChangedError{Op: e.op, Want: "a free lock", Now: seen}
	case !seen.Exists:
		token = max(token, time.Now().UnixMilli())
	}
	token++

	u, err := c.update(seen, e, token)
	if err != nil {
		return c.fail(seen.Job, e.op, err)
	}

	r, err := c.send(ctx, seen.Job, e.op, u)
	switch {
	case err != nil:
		return err
	case r.rejected && (!r.uncertain || r.now.Token != token || !e.applied(r.now)):
		// No earlier attempt of this request was applied, so another client has changed the item.
		return r.changed(e.op, fmt.Sprintf("a free lock with token %d", seen.Token))
	case seen.partitionOf != "":
		if err := c.Renew(ctx, seen.partitionOf); err != nil && !errors.Is(err, ErrNoChain) {
			return fmt.Errorf("the %s was applied, but the job may need a resume: %w", e.op, err)
		}
	}
	return nil
}

// update builds the request for an edit.
func (c *Controls) update(seen State, e edit, token int64) (wire.Update, error) {
	u := wire.Update{
		Expression: "SET #type = :lock, #fence = :token",
		Names:      map[string]string{"#type": lockitem.AttrType, "#fence": lockitem.AttrFence},
		Values:     lockkit.Item{":lock": attribute.String("LOCK"), ":token": attribute.Number(token)},
	}
	name := func(attr string) string {
		placeholder := fmt.Sprint("#n", len(u.Names))
		u.Names[placeholder] = attr
		return placeholder
	}

	if seen.progress.Within > 0 {
		renewed := wire.Progress{Pending: seen.LastQueued, Chain: seen.progress}
		renewed.Renew(time.Now())
		u.Expression += ", " + name(lockitem.AttrChain) + " = :chain"
		u.Values[":chain"] = renewed.Chain.Value()
	}

	for i, attr := range slices.Sorted(maps.Keys(e.set)) {
		value := fmt.Sprint(":v", i)
		u.Expression += ", " + name(attr) + " = " + value
		u.Values[value] = e.set[attr]
	}

	var remove []string
	for _, attr := range append(e.remove, c.locks.TTLAttribute()) { // If TTL deleted the item, the edit would be lost.
		if attr != "" && e.set[attr] == nil {
			remove = append(remove, name(attr))
		}
	}
	if len(remove) > 0 {
		u.Expression += " REMOVE " + strings.Join(remove, ", ")
	}

	if seen.Exists {
		u.Condition = "#type = :lock AND #fence = :seen AND attribute_not_exists(" + name(lockitem.AttrOwner) + ")"
		u.Values[":seen"] = attribute.Number(seen.Token)
		return u, nil
	}

	key, err := c.key(seen.Job)
	if err != nil {
		return u, err
	}
	u.Condition = "attribute_not_exists(" + name(slices.Sorted(maps.Keys(key))[0]) + ")"
	return u, nil
}
