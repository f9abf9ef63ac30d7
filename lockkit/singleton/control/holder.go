package control

import (
	"context"
	"fmt"
	"math"
	"time"

	"github.com/solotick/solotick/internal/deployed/attribute"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/internal/wire"
)

// Stop asks the run with this fencing token to stop, in the name of by. The run's
// next renewal brings it along, a third of its lease later at most; then the
// context of its work ends, and it ends as stopped, without an error and without
// completing its tick. A run that has sent its Commit is not stopped any more.
//
// It is a [ChangedError] when the lock has another holder or none, and another
// error for a holder that is no run of package singleton, which would not notice.
// Asking a run again changes nothing but the name.
func (c *Controls) Stop(ctx context.Context, job string, token int64, by string) error {
	if err := checkText("the name of who stops the run", by, MaxBy); err != nil {
		return err
	}
	r, err := c.send(ctx, job, "stop", wire.Update{
		Expression: "SET #stop = :stop",
		Condition:  "#type = :lock AND #fence = :token AND #run.#owner = #owner",
		Names: map[string]string{
			"#type": lockkit.AttrType, "#fence": lockkit.AttrFence, "#run": lockkit.AttrRun, "#owner": lockkit.AttrOwner, "#stop": lockkit.AttrStop,
		},
		Values: lockkit.Item{
			":lock": attribute.String("LOCK"), ":token": attribute.Number(token), ":stop": wire.Stop{Token: token, By: by}.Value(),
		},
	})
	switch {
	case err != nil || !r.rejected:
		return err
	case r.uncertain && showsStop(r.now, token):
		return nil // an earlier send had been applied, and the run has stopped since
	case r.now.Held() && r.now.Token == token:
		return fmt.Errorf("control: stop of job %s in table %q: %s is no run of the job but another client of the lock, which does not know of stops: end its process, and then release the lock if it did not", quoteJob(job), c.locks.Table(), describeHolder(r.now.Holder))
	default:
		return r.changed("stop", fmt.Sprintf("the holder with token %d", token))
	}
}

// showsStop reports whether the run with this token was the last one to end, and was
// stopped, also under the holder that came after it.
func showsStop(s State, token int64) bool {
	if s.Held() {
		token++
	}
	return s.Token == token && s.Prev != nil && s.Prev.Outcome == "stopped"
}

// Release frees the lock of a holder that is certainly dead, as seen by Look,
// so that the next run need not wait out its lease. It is for leases that are
// too long to be waited out: a run takes over by itself after one lease.
//
// It raises the token, so that a holder that lives after all fails its held
// checks at once and, where the highest token is kept, from the next holder's
// first write on. The run's record says from then on that it was released, by
// whom and why: up to MaxBy and MaxReason bytes, both required.
//
// It is a [ChangedError] when another one holds the lock, and when the holder has
// renewed its lease since it was seen: it lives. Who is not sure waits between the
// look and the release, for half of the lease.
func (c *Controls) Release(ctx context.Context, seen State, by, why string) error {
	if err := checkText("the name of who releases the lock", by, MaxBy); err != nil {
		return err
	}
	if err := checkText("the reason for the release", why, MaxReason); err != nil {
		return err
	}
	switch {
	case !seen.Held():
		return fmt.Errorf("control: release of job %s in table %q: what was seen has no holder: there is nothing to release", quoteJob(seen.Job), c.locks.Table())
	case seen.Table != c.locks.Table():
		return fmt.Errorf("control: release of job %s: it was seen in table %q, and these are the controls of table %q", quoteJob(seen.Job), seen.Table, c.locks.Table())
	case seen.Token == math.MaxInt64:
		return fmt.Errorf("control: release of job %s in table %q: its token %d cannot be raised: use a new job name, and reset what compares tokens", quoteJob(seen.Job), seen.Table, seen.Token)
	}
	left := wire.Record{Owner: seen.Owner}
	if seen.Run != nil {
		left = wire.Record(*seen.Run)
	}
	left.Ended, left.Outcome, left.Err = time.Now().UTC().Truncate(time.Millisecond), wire.Released, by+": "+why
	r, err := c.send(ctx, seen.Job, "release", wire.Update{
		// The record version stays: only a holder changes it, and whoever watches
		// must not take this for its sign of life.
		Expression: "SET #fence = #fence + :one, #prev = :prev REMOVE #owner, #lease, #holder, #at, #until, #run",
		Condition:  "#type = :lock AND #owner = :owner AND #fence = :token AND #version = :version",
		Names: map[string]string{
			"#type": lockkit.AttrType, "#owner": lockkit.AttrOwner, "#fence": lockkit.AttrFence, "#lease": lockkit.AttrLease,
			"#version": lockkit.AttrVersion, "#holder": lockkit.AttrHolder, "#at": lockkit.AttrAt, "#until": lockkit.AttrUntil, "#run": lockkit.AttrRun, "#prev": lockkit.AttrPrev,
		},
		Values: lockkit.Item{
			":lock": attribute.String("LOCK"), ":owner": attribute.String(seen.Owner), ":token": attribute.Number(seen.Token),
			":version": attribute.String(seen.Version), ":one": attribute.Number(1), ":prev": left.Value(),
		},
	})
	switch {
	case err != nil || !r.rejected:
		return err
	case r.uncertain && showsRelease(r.now, left):
		return nil
	}
	want := fmt.Sprintf("the holder with owner %.64q and token %d", seen.Owner, seen.Token)
	if r.now.Owner == seen.Owner {
		want += ", which has renewed its lease since it was seen"
		r.uncertain = false // no release that was applied would have left it there
	}
	return r.changed("release", want)
}

// showsRelease reports whether the item shows the record that this release left,
// under whoever holds the lock now.
func showsRelease(s State, left wire.Record) bool {
	return s.Prev != nil && s.Prev.Owner == left.Owner && s.Prev.Outcome == wire.Released && s.Prev.Ended.Equal(left.Ended)
}
