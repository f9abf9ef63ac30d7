package job_test

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/lockkit/singleton/job"
)

func TestValidateLongJob(t *testing.T) {
	valid := job.Spec{Name: "report", FinishWithin: 6 * time.Hour, Partitions: job.MaxPartitions, ExpectedInterval: time.Hour, CatchUp: 7 * time.Hour}
	if err := valid.Validate(); err != nil {
		t.Fatal(err)
	}
	for want, change := range map[string]func(*job.Spec){
		"-1h":          func(s *job.Spec) { s.FinishWithin = -time.Hour },
		"168h":         func(s *job.Spec) { s.FinishWithin = 200 * time.Hour },
		"FinishWithin": func(s *job.Spec) { s.FinishWithin = 0 },
		"Retries":      func(s *job.Spec) { s.Retries = 1 },
		"supersede":    func(s *job.Spec) { s.Policy = job.Supersede },
		"7h":           func(s *job.Spec) { s.CatchUp -= time.Minute },
		"101":          func(s *job.Spec) { s.Partitions++ },
		"-1":           func(s *job.Spec) { s.Partitions = -1 },
		"IAM":          func(s *job.Spec) { s.Name = "report*" },
		"2039":         func(s *job.Spec) { s.Name = strings.Repeat("x", job.MaxName) },
	} {
		s := valid
		change(&s)
		if err := s.Validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}

func TestSplitPartitionLock(t *testing.T) {
	for want := range job.MaxPartitions {
		if name, p, ok := job.SplitPartitionLock(job.PartitionLock("a#p01", want)); !ok || name != "a#p01" || p != want {
			t.Errorf("partition %d: %q, %d, %t", want, name, p, ok)
		}
	}
	for _, lock := range []string{"", "report", "#p01", "a#p1", "a#p-1", "a#p+1", "a#p100", "a#q01"} {
		if _, _, ok := job.SplitPartitionLock(lock); ok {
			t.Errorf("%q is not a partition lock", lock)
		}
	}
}
