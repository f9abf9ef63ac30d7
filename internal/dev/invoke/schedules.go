package invoke

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/solotick/solotick/internal/dev/project"
	"github.com/solotick/solotick/internal/dev/project/schema"
	"github.com/solotick/solotick/internal/function/trigger"
)

// EachSchedule calls the run callback once for each schedule of a function. Each entry of
// o.Functions is one schedule. If o.Event is set, the callback is called only once.
// EachSchedule reports whether all calls succeeded.
func EachSchedule(o Options, run func(Options) (bool, error)) (bool, error) {
	all := o.Functions
	if o.Event != "" && all[0].Adopted() != nil {
		due, err := LastDue(all[0].Spec, time.Now())
		if err != nil {
			return false, err
		}
		event, err := Input(o.Event, due, 0)
		if err != nil {
			return false, err
		}
		if event[0] == '{' || event[0] == '[' {
			o.Event = string(event) // a pipe can be read only once
		}

		locks := func(f project.Function) bool { return f.Adopted().Config.Classify(event).Guarantee != trigger.Unlocked }
		i := slices.IndexFunc(all, locks)
		if i < 0 {
			i = 0
			o.Notes = append(slices.Clip(o.Notes), "This event runs without the lock, because it is not a scheduled event and is not listed in SOLOTICK_INPUTS.")
		}
		all = all[i : i+1]
	}

	succeeded := true
	for i, f := range all {
		o.Functions = all[i : i+1]
		if a := f.Adopted(); a != nil && errors.Is(a.Trigger.Off, schema.ErrDisabled) {
			o.Notes = append(slices.Clip(o.Notes), fmt.Sprintf("Running %s although %v.", f.Spec.Name, schema.ErrDisabled))
		} else if a != nil && a.Trigger.Off != nil {
			o.Notes = append(slices.Clip(o.Notes), fmt.Sprintf("%s: %v", f.Spec.Name, a.Trigger.Off))
		} else if len(all) > 1 {
			o.Notes = append(slices.Clip(o.Notes), fmt.Sprintf("Running %s.", f.Spec.Name))
		}

		ok, err := run(o)
		if err != nil && f.Adopted() != nil {
			err = fmt.Errorf("%s: %w", f.Spec.Name, err)
		}
		if err != nil {
			return false, err
		}
		succeeded = succeeded && ok
		o.Notes = nil
	}

	return succeeded, nil
}
