package job_test

import (
	"testing"

	"github.com/solotick/solotick/internal/repo/stored"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// A stack's manifest and the observer's stored jobs contain the settings.
func TestStoredFormatOfSpec(t *testing.T) {
	stored.JSON[job.Spec](t, `{
		"Name": "report", "Schedule": "rate(1 hour)", "TimeZone": "UTC", "Lease": 1, "ContendMargin": 2, "Timeout": 3, "Reserve": 4,
		"MemoryMB": 5, "Retries": 6, "MaxAge": 7, "ExpectedInterval": 8, "CatchUp": 9, "MaxCursor": 10, "Policy": "wait", "WorkTime": 11,
		"FinishWithin": 12, "Partitions": 13, "After": "export"
	}`)
	stored.Values(t, map[string]job.Policy{
		"skip_when_alive": job.SkipWhenAlive, "skip_at_once": job.SkipAtOnce, "wait": job.Wait, "queue": job.Queue, "supersede": job.Supersede,
	})
}

func TestStoredFormatOfPartitionLock(t *testing.T) {
	const literal = "report#p07"
	stored.Values(t, map[string]string{literal: job.PartitionLock("report", 7)})
	if name, partition, _ := job.SplitPartitionLock(literal); name != "report" || partition != 7 {
		t.Errorf("%s is partition %d of %q", literal, partition, name)
	}
}
