package singleton

import (
	"crypto/sha256"
	"encoding/binary"

	"github.com/solotick/solotick/lockkit/singleton/internal/plan"
)

// ErrTickOpen means that a partitioned tick is unfinished. Until that tick is completed or
// skipped, runs that do not use partitions fail with this error.
var ErrTickOpen = plan.ErrTickOpen

// WithFinal sets a handler that runs after all partitions of a tick are done. It can combine
// their results and [Run.Commit] exactly once, or use checkpoints like any handler. The job must
// set Partitions.
//
// The final handler also follows a forced rerun or a run without a tick, in the same invocation.
// Those runs have one partition. If the final handler of a rerun does not finish, forcing the tick
// again resumes the rerun from its last Commit or Checkpoint.
//
// Two reruns do only part of a tick's work, and therefore keep its partition count. A retry of skipped
// items calls the main handler for each partition in turn, and then the final handler. It has the count of
// the tick's latest full run. A rerun that resumes a final handler has that handler's count.
func WithFinal(final Work) Option {
	return func(r *runner) { r.final = final }
}

// Owns reports whether key belongs to this run's partition. The partition of a key is the first
// four bytes of its SHA-256 hash, as a big-endian number, modulo Partitions. This never changes.
// A run without partitions and the final handler own every key.
//
// Do not combine Owns with a Scan's Segment. They divide keys differently, so rows would be lost.
func (r *Run) Owns(key string) bool {
	if r.Partitions <= 1 || r.Final {
		return true
	}
	sum := sha256.Sum256([]byte(key))
	return int64(binary.BigEndian.Uint32(sum[:]))%int64(r.Partitions) == int64(r.Partition)
}
