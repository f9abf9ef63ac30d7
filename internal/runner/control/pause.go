package control

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/runner/wire"
	"github.com/solotick/solotick/lockkit"
)

// Pause keeps a job from running.
type Pause struct {
	ID    string    `json:"id"`             // set by Controls.Pause and Replace
	By    string    `json:"by"`             // the operator, up to MaxBy bytes
	Why   string    `json:"why"`            // up to MaxNote bytes
	At    time.Time `json:"at"`             // set by Controls.Pause and Replace
	Until time.Time `json:"until,omitzero"` // when the pause expires; zero means never
}

// String describes the pause.
func (p Pause) String() string {
	at, until := "", ""
	if !p.At.IsZero() {
		at = " at " + p.At.Format(time.RFC3339)
	}
	if !p.Until.IsZero() {
		until = " until " + p.Until.Format(time.RFC3339)
	}
	return fmt.Sprintf("by %s%s%s (%s, id %.64q)", quote(p.By), at, until, quote(p.Why), p.ID)
}

// Pause prevents new runs of a job, including manual runs. A run in progress continues. A job
// can be paused before its first run. By and Why are required, and Until must be zero or in
// the future. Pause returns the stored pause with its ID.
//
// If the job is already paused, Pause returns a [PausedError]. It overwrites a pause that has
// expired or has no valid ID.
func (c *Controls) Pause(ctx context.Context, job string, p Pause) (Pause, error) {
	return c.pause(ctx, job, p, "")
}

// Replace replaces the pause with this ID, for example to change its reason or expiry. It
// returns a [ChangedError] if the job has a different pause or none.
func (c *Controls) Replace(ctx context.Context, job, id string, p Pause) (Pause, error) {
	if id == "" {
		return Pause{}, fmt.Errorf("control: replace the pause of job %s: the pause ID is empty: get it from Look", quoteJob(job))
	}
	return c.pause(ctx, job, p, id)
}

func (c *Controls) pause(ctx context.Context, job string, p Pause, replaces string) (Pause, error) {
	now := time.Now()
	p, err := p.prepare(now)
	if err != nil {
		return Pause{}, err
	}
	key, err := c.key(job)
	if err != nil {
		return Pause{}, c.fail(job, "pause", err)
	}

	op, u := "pause", wire.Update{
		// If the pause creates the item, initialize the fencing token to the current Unix time in
		// milliseconds. An existing token must not change, because the lock may be held.
		Expression: "SET #type = :lock, #fence = if_not_exists(#fence, :base), #paused = :pause",
		Names:      map[string]string{"#type": lockitem.AttrType, "#fence": lockitem.AttrFence, "#paused": lockitem.AttrPaused, "#id": wire.KeyID},
		Values:     lockkit.Item{":lock": attribute.String("LOCK"), ":base": attribute.Number(now.UnixMilli()), ":pause": wire.Pause(p).Value()},
	}
	// If TTL deleted the item, the pause and the last completed tick would be lost.
	if ttl := c.locks.TTLAttribute(); ttl != "" {
		u.Expression += " REMOVE #ttl"
		u.Names["#ttl"] = ttl
	}

	if replaces != "" {
		op = "replacing the pause"
		u.Condition = "#type = :lock AND #paused.#id = :old"
		u.Values[":old"] = attribute.String(replaces)
	} else {
		for name := range key {
			u.Names["#key"] = name // any key attribute proves that the item exists
		}
		u.Condition = "attribute_not_exists(#key) OR #type = :lock AND (attribute_not_exists(#paused) OR NOT attribute_type(#paused.#id, :string) OR #paused.#id = :empty OR #paused.#until <= :now)"
		u.Names["#until"] = wire.KeyUntil
		u.Values[":string"] = attribute.String("S")
		u.Values[":empty"] = attribute.String("")
		u.Values[":now"] = attribute.Number(now.UnixMilli())
	}

	r, err := c.send(ctx, job, op, u)
	switch {
	case err != nil:
		return Pause{}, err
	case !r.rejected:
		return p, nil
	case r.now.Paused != nil && r.now.Paused.ID == p.ID:
		return p, nil // an earlier attempt was applied
	case replaces != "" || r.now.Paused == nil:
		return Pause{}, r.changed(op, "the pause with id "+replaces)
	default:
		return Pause{}, &PausedError{Job: job, Table: c.locks.Table(), Pause: *r.now.Paused}
	}
}

// prepare validates a pause and sets its ID and time.
func (p Pause) prepare(now time.Time) (Pause, error) {
	if err := checkText("the operator's name", p.By, MaxBy); err != nil {
		return Pause{}, err
	}
	if err := checkText("the reason for the pause", p.Why, MaxNote); err != nil {
		return Pause{}, err
	}
	if !p.Until.IsZero() && !p.Until.After(now) {
		return Pause{}, fmt.Errorf("control: invalid pause expiry %s: must be after the current time, %s", p.Until.UTC().Format(time.RFC3339), now.UTC().Format(time.RFC3339))
	}
	p.ID = rand.Text()[:idLength]
	p.At = now.UTC().Truncate(time.Millisecond)
	if !p.Until.IsZero() {
		p.Until = p.Until.UTC().Truncate(time.Millisecond)
	}
	return p, nil
}

// idLength gives 80 random bits, which keeps IDs unique and the item small.
const idLength = 16

// Resume ends the pause with this ID, even if it has already expired. The next tick's interval
// includes the paused time, up to the job's CatchUp. Resume returns a [ChangedError] if the
// job has a different pause or none. It also restarts a [Chain], like [Controls.Renew].
func (c *Controls) Resume(ctx context.Context, job, id string) error {
	if id == "" {
		return fmt.Errorf("control: resume of job %s: the pause ID is empty: get it from Look", quoteJob(job))
	}
	r, err := c.sendUnlessChained(ctx, job, "resume", resumeRequest(id))
	if r.now.chained && r.now.Paused != nil && r.now.Paused.ID == id {
		if err := c.Renew(ctx, job); err != nil && !errors.Is(err, ErrNoChain) {
			return err
		}
		r, err = c.send(ctx, job, "resume", resumeRequest(id))
	}
	switch {
	case err != nil || !r.rejected:
		return err
	case r.uncertain && r.now.Exists && r.now.Paused == nil:
		return nil // an earlier attempt was applied
	default:
		return r.changed("resume", "the pause with id "+id)
	}
}

func resumeRequest(id string) wire.Update {
	return wire.Update{
		Expression: "REMOVE #paused",
		Condition:  "#type = :lock AND #paused.#id = :id",
		Names:      map[string]string{"#type": lockitem.AttrType, "#paused": lockitem.AttrPaused, "#id": wire.KeyID},
		Values:     lockkit.Item{":lock": attribute.String("LOCK"), ":id": attribute.String(id)},
	}
}
