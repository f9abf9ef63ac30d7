package observer

import (
	"testing"
	"time"

	"github.com/solotick/solotick/internal/monitor/catalog"
)

func TestLongJobNeedsDeadlineTicksAndRoom(t *testing.T) {
	for _, c := range []struct {
		name string
		edit func(*catalog.Job)
		want bool
	}{
		{"long", func(*catalog.Job) {}, true},
		{"plain", func(j *catalog.Job) { j.Spec.FinishWithin = 0 }, false},
		{"without ticks", func(j *catalog.Job) { j.Tickless = true }, false},
		{"too large", func(j *catalog.Job) { j.TooLarge = true }, false},
	} {
		var j catalog.Job
		j.Spec.FinishWithin = time.Hour
		c.edit(&j)
		if got := canContinue(j); got != c.want {
			t.Errorf("%s: canContinue = %t, want %t", c.name, got, c.want)
		}
	}
}
