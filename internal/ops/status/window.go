package status

import (
	"time"

	"github.com/solotick/solotick/internal/contract/schedule"
	"github.com/solotick/solotick/internal/monitor/catalog"
)

// windowWarnings returns a warning for each enabled job of a stack whose flexible window is too long. It skips
// adopted functions, because discovery reports their windows.
func windowWarnings(jobs []catalog.Job, now time.Time) (warnings []string) {
	for _, j := range jobs {
		if j.Adopted() || j.Disabled {
			continue
		}
		if text := schedule.WindowWarning(j.Spec, j.Window, now); text != "" {
			warnings = append(warnings, j.Name()+": "+text)
		}
	}
	return warnings
}
