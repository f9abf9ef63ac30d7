package ui

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"
	"time"

	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/ops/status"
)

// revisionOf returns a text that changes with a job's settings, status or recent runs. An open panel compares it to
// notice that it is out of date. A heartbeat is not a change, and neither is a growing age.
func revisionOf(j catalog.Job, s status.Status, recent recentRuns) string {
	activity := s.Dated().Activity()

	s.Renewed = time.Time{}
	s.Partitions = slices.Clone(s.Partitions)
	for i := range s.Partitions {
		lock := &s.Partitions[i].State
		lock.Renewed = time.Time{}
		lock.Version = ""
	}

	sum := sha256.New()
	_ = json.NewEncoder(sum).Encode([]any{j.Spec.Schedule, j.Spec.TimeZone, j.Spec.After, s, activity, recent.runs}) // the commands print these values as JSON too
	return hex.EncodeToString(sum.Sum(nil)[:8])
}
