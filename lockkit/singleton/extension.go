package singleton

import (
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/deployed/attribute"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/internal/wire"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// runExtension is what a run knows of the lock's item and what it puts there. It is the
// extension of the lease: lockkit asks it before and after each write, so that the run's
// record, its tick and its transactions are part of writes that are made anyway. It serves
// one acquire and its lease.
type runExtension struct {
	lockkit.NoExtension

	spec       job.Spec
	request    request
	serverTime *serverTime

	mu       sync.Mutex   // guards what follows
	tick     events.Tick  // the run's own
	began    time.Time    // when the run did: a tick that was too old then is not run
	started  time.Time    // when the acquire was sent, or the tick taken on
	found    lockkit.Item // what the acquire found, or left when its answer was lost
	interval interval     // what the run covers
	ending   ending

	transactions *transactions     // of the run
	stop         *Stop             // who asked the run to stop; nil: nobody
	endWork      func(cause error) // ends the work's ctx

	// doneSince is the last completed tick on an item that showed a release that the lock
	// is another's.
	doneSince time.Time

	expired  time.Time    // the newest tick that waited and was too old when its turn came
	handover *handover    // the renewal under way from one tick to the next
	rejected lockkit.Item // the item whose stop or pause rejected a handover
}

// ending is what the release is to write.
type ending struct {
	at        time.Time
	outcome   Outcome
	err       string
	committed bool // the tick is completed already
	takesNext bool // the release is refused while a tick waits
	restores  bool // the item is left as the acquire found it
}

func newRunExtension(spec job.Spec, tick events.Tick, req request, by *serverTime, began time.Time) *runExtension {
	e := &runExtension{spec: spec, request: req, serverTime: by, tick: tick, began: began}
	e.transactions = &transactions{ext: e}
	return e
}

// once reports whether the tick may run only if no newer one, and not itself, is
// done.
func (e *runExtension) once() bool { return !e.tick.Time.IsZero() && !e.tick.Force }

// Add implements [lockkit.Extension].
func (e *runExtension) Add(w lockkit.Write) lockkit.Addition {
	e.mu.Lock()
	defer e.mu.Unlock()
	switch w.Verb {
	case lockkit.VerbAcquire:
		return e.addToAcquire(w)
	case lockkit.VerbTransact:
		return e.transactions.add(w.Token)
	case lockkit.VerbRenew:
		return e.addToRenewal(w)
	case lockkit.VerbRelease:
		return e.addToRelease(w)
	default:
		return lockkit.Addition{}
	}
}

// Refuse implements [lockkit.Extension]: it says whether what was added is the reason
// for which the item refuses a write.
func (e *runExtension) Refuse(w lockkit.Write, item lockkit.Item) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	if w.Verb == lockkit.VerbAcquire {
		return e.explainRefusedAcquire(item)
	}
	e.noteStop(w, item)
	switch w.Verb {
	case lockkit.VerbTransact:
		return e.transactions.explainRefusal(item)
	case lockkit.VerbRelease:
		return e.explainRefusedRelease(w, item)
	default:
		return e.explainRefusedRenewal(w, item)
	}
}

// Wrote implements [lockkit.Extension]: it notes what the acquire found, what the item
// shows after each write of the lease, and who asks this run to stop.
func (e *runExtension) Wrote(w lockkit.Write, item lockkit.Item) {
	e.mu.Lock()
	defer e.mu.Unlock()
	switch w.Verb {
	case lockkit.VerbAcquire:
		e.found = item
		return
	case lockkit.VerbRenew:
		e.noteStop(w, item)
		e.confirmHandover(w, item)
	case lockkit.VerbTransact:
		e.noteStop(w, item)
	default: // a release is the end
	}
	e.transactions.observeStep(w.Owner, w.Token, item)
}

// Landed implements [lockkit.Extension]. It recognises this run's release by the record it
// left, under whoever holds the lock now, or by the tick it completed while nobody has
// acquired the lock since. It recognises a transaction by its step, under this lease.
func (e *runExtension) Landed(w lockkit.Write, item lockkit.Item) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	if w.Verb == lockkit.VerbTransact {
		return e.transactions.wasApplied(item)
	}
	if e.ending.restores {
		return e.NoExtension.Landed(w, item)
	}
	done, err := doneTick(item)
	if err == nil && w.Verb == lockkit.VerbRelease {
		e.doneSince = done
	}
	// A lease that ran several ticks has left the record of each but the last before.
	if prev, ok := wire.ReadRecord(item[lockkit.AttrPrev]); ok && prev.Owner == w.Owner {
		return prev.Outcome == string(e.ending.outcome) && prev.Tick.Equal(e.ranTick())
	}
	return e.NoExtension.Landed(w, item) && e.completes() && err == nil && done.Equal(e.newestDone())
}

// addToAcquire has the acquire leave the run's record, on condition that the tick is not
// done and the job not paused.
func (e *runExtension) addToAcquire(w lockkit.Write) lockkit.Addition {
	e.started = w.Sent
	add := newAddition()
	set(&add, lockkit.AttrRun, e.workingRecord(e.record(w.Owner)))
	// A record that is still in run is of a run that did not release. It is
	// moved and not dropped, so that this acquire, sent again after its answer
	// was lost, still finds it. Both clauses read the item before the write.
	add.Set = append(add.Set, "#prev = if_not_exists(#run, if_not_exists(#prev, :none))")
	add.Names["#prev"] = lockkit.AttrPrev
	add.Values[":none"] = &types.AttributeValueMemberM{Value: map[string]types.AttributeValue{}}
	remove(&add, lockkit.AttrStop) // it was addressed to a holder who is gone
	e.proposeStart(&add)
	if e.once() {
		newest, err := newestTick(e.tick, w.Seen, e.spec, e.serverTime, e.began)
		if err != nil { // explainRefusedAcquire has said so, or will
			newest = e.tick.Time
		}
		add.Condition = "attribute_not_exists(#tick) OR #tick < :tick"
		add.Names["#tick"] = lockkit.AttrTick
		add.Values[":tick"] = attribute.Number(newest.UnixMilli())
	}
	requireNotPaused(&add, w.Sent)
	return add
}

// explainRefusedAcquire says whether an item that the acquire was shown has the tick as done
// or the job as paused. Such a delivery costs one request in all. A tick that is done is called so during a pause
// too: there is nothing that the pause holds back.
func (e *runExtension) explainRefusedAcquire(item lockkit.Item) error {
	if item == nil {
		return nil
	}
	if e.once() {
		done, err := doneTick(item)
		if err != nil {
			return err
		}
		newest, err := newestTick(e.tick, item, e.spec, e.serverTime, e.began)
		if err != nil {
			return err
		}
		if !done.IsZero() && !done.Before(newest) {
			return &doneError{tick: e.tick.Time, done: done, item: item}
		}
	}
	return checkPaused(item, time.Now())
}

// beginRun works out what the run is to cover from what its acquire found.
func (e *runExtension) beginRun() (interval, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.transactions = e.transactions.next()
	var err error
	e.interval, err = planInterval(e.tick, e.found, e.spec, e.serverTime, e.began)
	return e.interval, err
}

// setEnding says what the release is to write.
func (e *runExtension) setEnding(end ending) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.ending = end
}

// addToRelease has the release leave the run's record with its outcome, and complete the
// tick where no Commit has.
func (e *runExtension) addToRelease(w lockkit.Write) lockkit.Addition {
	add := newAddition()
	remove(&add, lockkit.AttrRun)
	if e.ending.restores {
		e.withdrawStart(&add)
		return add
	}
	set(&add, lockkit.AttrPrev, e.endedRecord(w.Owner).Value())
	if e.completes() {
		e.completeTick(&add)
	} else if e.ending.outcome != Completed {
		e.settleStart(&add)
	}
	if e.ending.takesNext {
		e.requireNonePending(&add)
	}
	return add
}

// record is the run's on the item.
func (e *runExtension) record(owner string) wire.Record {
	return wire.Record{Owner: owner, Tick: e.tick.Time, Started: e.started, RequestID: e.request.id, LogStream: e.request.logStream}
}

// workingRecord encodes the record of a run while it works.
func (e *runExtension) workingRecord(r wire.Record) types.AttributeValue {
	if e.spec.Policy == job.Queue {
		return r.Queueing()
	}
	return r.Value()
}

// endedRecord is the run's once it has ended.
func (e *runExtension) endedRecord(owner string) wire.Record {
	r := e.record(owner)
	r.Tick, r.Ended, r.Outcome, r.Err = e.ranTick(), e.ending.at, string(e.ending.outcome), e.ending.err
	if e.ending.outcome == Completed && !r.Tick.IsZero() {
		r.Function = e.request.function
	}
	return r
}

// ranTick is the tick that the run was for, also where it could not begin.
func (e *runExtension) ranTick() time.Time {
	if e.interval.tick.IsZero() {
		return e.tick.Time
	}
	return e.interval.tick
}

// completes reports whether the release completes a tick.
func (e *runExtension) completes() bool {
	return e.ending.outcome == Completed && !e.ending.committed && !e.interval.tick.IsZero()
}

// newestDone is the last completed tick once the run's is: never one before the one that is
// done already, which force may re-run. Only the holder of the lock changes the
// attribute, so what the acquire found is what is there now.
func (e *runExtension) newestDone() time.Time {
	if done, err := doneTick(e.found); err == nil && done.After(e.interval.tick) {
		return done
	}
	return e.interval.tick
}

// completeTick has a write complete the run's tick: the tick's cursor goes, and what the
// interval leaves out is written with it. A process may die before its log line.
func (e *runExtension) completeTick(add *lockkit.Addition) {
	set(add, lockkit.AttrTick, attribute.Number(e.newestDone().UnixMilli()))
	c, known := &e.interval, wire.ReadGap(e.found)
	if c.ownsCursor {
		remove(add, lockkit.AttrCursor)
	}
	remove(add, lockkit.AttrStart)
	switch {
	case c.gap != nil:
		set(add, lockkit.AttrGap, wire.Gap(*c.gap).Value())
	case c.first && !c.since.IsZero():
		set(add, lockkit.AttrGap, wire.Gap{To: c.since}.Value())
	case c.rerun && known != (wire.Gap{}) && !c.since.After(known.From) && !c.tick.Before(known.To):
		remove(add, lockkit.AttrGap) // it is covered after all
	}
}

// completedSince reports whether a release that found the lock another's was shown that
// the run's tick, or a newer one, has been completed since the acquire. Where an
// earlier try of the release had no answer, that may have been it, and a successor
// that came and went has left no trace of who it was.
func (e *runExtension) completedSince() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	before, err := doneTick(e.found)
	return err == nil && e.completes() && before.Before(e.interval.tick) && !e.doneSince.Before(e.interval.tick)
}

// takeover describes the dead holder that the lock was taken over from, if there was one.
// The record on the item is reported only if it is of that very holder: another client
// leaves the record of whoever ran before it in place.
func (e *runExtension) takeover(lease *lockkit.Lease) *Takeover {
	former, ok := lease.Takeover()
	if !ok {
		return nil
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	t := &Takeover{Holder: former.Holder, Token: former.Token}
	r, ok := wire.ReadRecord(e.found[lockkit.AttrRun])
	if !ok || r.Owner != former.Owner { // it is in prev where the item is the one that this run's own acquire made
		r, ok = wire.ReadRecord(e.found[lockkit.AttrPrev])
	}
	if !ok || r.Owner != former.Owner {
		t.UnknownClient = true
		return t
	}
	if !r.Ended.IsZero() {
		// It released just before the acquire that was to take the lock over was
		// applied, and that one's answer, which would have told, was lost.
		return nil
	}
	t.Tick, t.Started, t.RequestID, t.LogStream = r.Tick, r.Started, r.RequestID, r.LogStream
	if c, err := wire.ReadCursor(e.found); err == nil {
		t.Cursor = wire.Truncate(c.Data, maxShownCursor)
	}
	return t
}

const maxShownCursor = 120 // bytes

func newAddition() lockkit.Addition {
	return lockkit.Addition{Names: map[string]string{}, Values: map[string]types.AttributeValue{}}
}

// set has a write set an attribute.
func set(add *lockkit.Addition, attr string, value types.AttributeValue) {
	add.Set = append(add.Set, "#"+attr+" = :"+attr)
	add.Names["#"+attr], add.Values[":"+attr] = attr, value
}

// remove has a write remove an attribute.
func remove(add *lockkit.Addition, attr string) {
	add.Remove = append(add.Remove, "#"+attr)
	add.Names["#"+attr] = attr
}
