package acceptance

import (
	"testing"

	"github.com/solotick/solotick/internal/repo/simulation"
)

func TestStoppedJobPagesIfCronStepHasNoStart(t *testing.T) {
	t.Parallel()
	for name, f := range map[string]simulation.Function{
		"plain":    {},
		"schedule": {Scheduler: true},
		"Go":       {Runtime: simulation.GoStart},
		"long":     {Spec: `{"finishWithin":"10m"}`},
		"stack":    {},
	} {
		t.Run(name, func(t *testing.T) {
			f.Schedule = "cron(/10 * * * ? *)"
			runSampled(t, f, name == "stack", func(p *pager) {
				p.f.Crashes = true // even if the observer starts the tick
				p.checkForAnHour()
				p.WantMessages("export is overdue")
			})
		})
	}
}
