package job

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Limits of FinishWithin and Partitions.
const (
	MinFinishWithin = time.Second
	MaxFinishWithin = 7 * 24 * time.Hour
	MaxPartitions   = 100
)

// PartitionLock returns the name of a partition's lock, such as "report#p07".
func PartitionLock(name string, partition int) string {
	return fmt.Sprintf("%s#p%02d", name, partition)
}

// SplitPartitionLock reverses [PartitionLock]. It reports false for any other lock name.
func SplitPartitionLock(lock string) (name string, partition int, ok bool) {
	at := len(lock) - len("#p00")
	if at < 1 {
		return "", 0, false
	}
	partition, err := strconv.Atoi(lock[at+len("#p"):])
	if err != nil || partition < 0 || PartitionLock(lock[:at], partition) != lock {
		return "", 0, false
	}
	return lock[:at], partition, true
}

func (s Spec) checkFinishWithin(report reportFunc) {
	if s.FinishWithin == 0 {
		return
	}
	if s.FinishWithin < MinFinishWithin || s.FinishWithin > MaxFinishWithin {
		report("FinishWithin is %s: must be between %s and %s, or 0 to disable it", s.FinishWithin, MinFinishWithin, MaxFinishWithin)
		return
	}
	if s.Retries > 0 {
		report("Retries is %d: must be 0 with FinishWithin, which already retries failed runs", s.Retries)
	}
	if s.Policy == Supersede {
		report("Policy %q cannot be used with FinishWithin, which must finish each tick before a newer one starts: use %q", s.Policy, DefaultPolicy)
	}
	if need := s.FinishWithin + s.ExpectedInterval; s.CatchUp > 0 && s.CatchUp < need {
		report("CatchUp is %s: must be at least %s (FinishWithin plus ExpectedInterval) so that a long tick leaves no gap, or 0 for no limit", s.CatchUp, need)
	}
}

func (s Spec) checkPartitions(report reportFunc) {
	if s.Partitions == 0 {
		return
	}
	if s.Partitions < 0 || s.Partitions > MaxPartitions {
		report("Partitions is %d: choose 1 to %d, or 0 for none", s.Partitions, MaxPartitions)
	}
	if s.FinishWithin == 0 {
		report("Partitions requires FinishWithin: set it to the time that a tick may take, such as 6h")
	}
	if strings.ContainsAny(s.Name, "*?$") {
		report("Name must not contain *, ? or $ if Partitions is set, because these characters have a special meaning in IAM policies")
	}
	if limit := MaxName - len("#p00"); len(s.Name) > limit {
		report("Name has %d bytes: must be at most %d with Partitions", len(s.Name), limit)
	}
}
