package health

import (
	"testing"
	"time"

	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// The gap attribute repeats the oldest tick with work left.
func TestDroppedIgnoresGapOfTickWithWorkLeft(t *testing.T) {
	hour := func(n int) time.Time { return time.Date(2000, 1, 1, n, 0, 0, 0, time.UTC) }
	r := Report{Lock: control.State{Tick: hour(9), Gap: &control.Gap{From: hour(1), To: hour(2)}}}
	r.job.Spec = job.Spec{Name: "report", After: "import", CatchUp: 2 * time.Hour}
	if _, found := r.CatchUpNotice(); !found {
		t.Error("an unexplained gap has no notice")
	}
	r.Lock.Undone = []control.Undone{{Since: hour(1), Tick: hour(2)}, {Since: hour(8), Tick: hour(9)}}
	if n, found := r.CatchUpNotice(); found {
		t.Errorf("got the notice %q", n.Text)
	}
}

func TestDroppedNeedsUpstreamGapBeyondCatchUp(t *testing.T) {
	for _, c := range []struct {
		name string
		edit func(*Report)
		want bool
	}{
		{"cut off", func(*Report) {}, true},
		{"no upstream job", func(r *Report) { r.job.Spec.After = "" }, false},
		{"no limit", func(r *Report) { r.job.Spec.CatchUp = 0 }, false},
		{"no gap", func(r *Report) { r.Lock.Gap = nil }, false},
		{"no start", func(r *Report) { r.Lock.Gap.From = time.Time{} }, false},
		{"within the limit", func(r *Report) { r.job.Spec.CatchUp = 3 * time.Hour }, false},
	} {
		r := Report{Lock: lockWithCutOffGap()}
		r.job.Spec.After = "export"
		r.job.Spec.CatchUp = time.Hour
		c.edit(&r)
		if _, got := r.CatchUpNotice(); got != c.want {
			t.Errorf("%s: dropped = %t, want %t", c.name, got, c.want)
		}
	}
}
