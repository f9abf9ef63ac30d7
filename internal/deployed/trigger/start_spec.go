package trigger

import (
	"errors"
	"fmt"

	"github.com/solotick/solotick/internal/describe"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// CheckStartSpec returns an error unless the value of SOLOTICK_SPEC has every setting of a
// job that the installation's observer uses; see [Config.CallsStart].
func CheckStartSpec(variable string, spec job.Spec) error {
	if seen, _ := describe.DecodeSpec(job.Spec{}, variable); observed(seen).WithDefaults() == observed(spec).WithDefaults() {
		return nil
	}
	return errors.New("the observer cannot read the job's compiled settings: " + StartSpecAdvice(spec))
}

// StartSpecAdvice tells the user how to mark a job for the installation's observer.
func StartSpecAdvice(spec job.Spec) string {
	return fmt.Sprintf("set %s to %s", describe.Spec, describe.WriteSpec(observed(spec)))
}

// observed returns the settings that the installation's observer reads from SOLOTICK_SPEC. It takes the
// others from the function's configuration and triggers.
func observed(spec job.Spec) job.Spec {
	spec.Timeout = 0
	spec.MemoryMB = 0
	spec.Retries = 0
	if spec.After == "" { // otherwise the job has no trigger
		spec.Schedule, spec.TimeZone = "", ""
	}
	return spec
}
