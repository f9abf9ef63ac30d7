package show

import (
	"fmt"
	"strings"
	"time"

	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

// Invocations formats a number of invocations.
func Invocations(n int) string {
	if n == 1 {
		return "1 invocation"
	}
	return fmt.Sprintf("%d invocations", n)
}

// Progress summarizes the invocations and partitions of an unfinished tick. The text contains
// no times, so it changes only if the state does. It is empty if s.Chain is nil.
func Progress(s control.State) string {
	if s.Chain == nil {
		return ""
	}
	text := Invocations(s.Chain.Invocations)
	if len(s.Partitions) > 0 {
		text += "; partitions: " + s.PartitionSummary()
	}
	return text
}

// Chain describes a job's unfinished tick. It returns the text of [Progress], followed by the
// age of the last checkpoint, the time of the next attempt, and the time left until
// FinishWithin ends.
func Chain(s control.State, now time.Time) string {
	c := s.Chain
	if c == nil {
		return ""
	}
	parts := []string{Progress(s)}
	if !c.Checkpointed.IsZero() {
		parts = append(parts, "last checkpoint "+Ago(now, c.Checkpointed))
	}
	if next := NextAttempt(s, now); next.After(now) {
		parts = append(parts, "next attempt in "+Between(now, next, 0)+" at the earliest")
	}
	switch {
	case c.Expired(now):
		parts = append(parts, "FinishWithin ended "+Ago(now, c.Deadline))
	case !c.Deadline.IsZero():
		parts = append(parts, Between(now, c.Deadline, time.Second)+" left")
	}
	return strings.Join(parts, "; ")
}

// Continues reports whether the observer will keep invoking a job for its unfinished tick.
func Continues(s control.State, now time.Time) bool {
	return s.Chain != nil && !s.Rests && s.Chain.StoppedBy == "" && !s.Chain.Expired(now)
}

// NextAttempt returns the earliest time at which the observer will retry the job or one of its
// partitions. It returns the now argument if a retry can start immediately, and zero if no
// retry is pending.
func NextAttempt(s control.State, now time.Time) (next time.Time) {
	if !Continues(s, now) {
		return next
	}
	consider := func(t time.Time) {
		if t.Before(now) {
			t = now
		}
		if next.IsZero() || t.Before(next) {
			next = t
		}
	}
	partitionsDone := true
	for _, p := range s.Partitions {
		partitionsDone = partitionsDone && p.Status == control.PartitionDone
		if p.Status == control.PartitionFailed || p.Status == control.PartitionWaiting && p.Attempts > 1 {
			consider(p.NextAttempt)
		}
	}
	if partitionsDone && (Failure(s, now) != "" || !s.Held() && s.Chain.Attempts > 1) {
		consider(s.Chain.NextAttempt)
	}
	return next
}

// Failure describes why the lock's latest run left its tick unfinished. It returns "" if that
// run is still running or did not fail.
func Failure(s control.State, now time.Time) string {
	r := s.Prev
	switch {
	case s.Held() && HealthOf(s, now).SeemsDead():
		return "seems to have died, last heartbeat " + Ago(now, s.Renewed)
	case s.Held() || r == nil || !r.Tick.After(s.Tick):
		return ""
	}
	outcome := singleton.Outcome(r.Outcome)
	if !outcome.Err() && outcome != Released {
		return ""
	}
	verb, _ := In(time.UTC).Outcome(singleton.Result{Outcome: outcome})
	return strings.TrimSuffix(verb+": "+r.Err, ": ")
}

// Partition describes the state of a partition.
func Partition(p control.Partition, now time.Time) string {
	text := string(p.Status)
	if p.Status == control.PartitionDone {
		return text
	}
	if failure := Failure(p.State, now); failure != "" {
		text = failure
	}
	if p.State.Cursor != "" {
		text += "; cursor " + Quote(p.State.Cursor)
	}
	return text
}

// continued describes the progress of a run whose outcome is Continued, such as "finished
// partition 3".
func continued(r singleton.Result) string {
	switch {
	case r.Partition != nil && r.PartitionDone:
		return fmt.Sprintf("finished partition %d", *r.Partition)
	case r.Partition != nil:
		return fmt.Sprintf("made progress on partition %d", *r.Partition)
	case r.Partitions > 0 && !r.Final:
		return "started its partitions"
	}
	return "made progress"
}
