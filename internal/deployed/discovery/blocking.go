package discovery

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/solotick/solotick/internal/deployed/trigger"
	"github.com/solotick/solotick/internal/describe"
	"github.com/solotick/solotick/internal/schedule"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// maxQuotedSpec keeps the cause of an error, which follows the quoted settings, within an alert.
const maxQuotedSpec = 200

var variableName = regexp.MustCompile(`[A-Z][A-Z\d_]+`)

// checkSettings records the errors in a function's variables, both in full and in the form that
// [Job.Problem] may use.
func (f *Function) checkSettings(variables map[string]string, load func(func(string) string) (trigger.Config, error), errs []error) {
	// An error that arises without the other variables cannot quote them.
	text := variables[describe.Spec]
	partitioned := variables[trigger.PartitionedVariable] == "true"
	alone := map[string]string{describe.Spec: text, trigger.PartitionedVariable: strconv.FormatBool(partitioned)}
	config, specErr := load(func(name string) string { return alone[name] })
	if s := config.Settings; specErr == nil && s.After != "" && s.Schedule != "" { // only the observer reads this schedule
		if _, err := schedule.Parse(s.Schedule, s.TimeZone); err != nil {
			specErr = fmt.Errorf("invalid %s %q: %w", describe.Spec, text, err)
			errs = append(errs, specErr)
		}
	}
	if specErr != nil {
		f.badSpec = strings.ReplaceAll(specErr.Error(), "\n", "; ")
	}
	if len(text) > maxQuotedSpec {
		f.badSpec = strings.Replace(f.badSpec, strconv.Quote(text), fmt.Sprintf("%.*q...", maxQuotedSpec, text), 1)
	}
	for _, err := range errs {
		f.reject("settings", err.Error())
		if specErr != nil && err.Error() == specErr.Error() {
			continue
		}
		f.badVariables = append(f.badVariables, blamedVariable(err, variables))
	}
}

// blamedVariable returns the first variable that the error names and that has a value.
func blamedVariable(err error, variables map[string]string) string {
	for _, name := range variableName.FindAllString(err.Error(), -1) {
		if variables[name] != "" {
			return name
		}
	}
	return "an environment variable"
}

// lock is like [Function.Lock], but also reports whether [trigger.NameVariable] gives a valid name.
// If it does not, no run can start, and the job is monitored under its default name.
func (f *Function) lock(name string) (_ string, valid bool) {
	config := f.Config
	lock := config.LockName(f.ARN+":"+f.Qualifier, name)
	longest := job.Spec{Name: lock}
	if config.Settings.Partitions > 0 {
		longest.Name = job.PartitionLock(lock, 0)
	}
	if config.Name == "" || longest.Validate() == nil {
		return lock, true
	}
	config.Name = ""
	return config.LockName(f.ARN+":"+f.Qualifier, name), false
}

// settings returns the settings of the function's jobs. Of invalid settings, it keeps only those
// that say what kind of job it is, because the other values can be out of any range.
func (f *Function) settings() (job.Spec, error) {
	s := f.Config.Settings
	kind := job.Spec{After: s.After, FinishWithin: min(max(s.FinishWithin, 0), job.MaxFinishWithin)}
	if f.badSpec != "" {
		return kind, nil
	}
	spec, err := f.Config.SpecWithin("", f.Timeout, 0)
	if err != nil {
		return kind, err
	}
	return spec, nil
}

// Problem says why the job cannot run, or returns "". Each part is also among the function's
// [Function.Problems]. Unlike them, it quotes no variable except SOLOTICK_SPEC, so it is safe for
// alerts and logs.
func (j Job) Problem() string {
	f := j.Function
	if j.Spec.After == "" && len(f.Triggers) == 0 {
		// A template can give the layer to functions that never get a tick. Invalid settings may
		// hide After.
		return f.badSpec
	}
	all := []string{f.badSpec}
	names := slices.Clone(f.badVariables)
	if j.badName {
		names = append(names, trigger.NameVariable)
	}
	slices.Sort(names)
	names = slices.Compact(names)
	if len(names) > 0 {
		all = append(all, fmt.Sprintf("invalid value of %s: see `%s`", strings.Join(names, " and "), f.Command("scan", f.Name)))
	}
	if _, err := f.settings(); errors.As(err, new(*trigger.TimeoutError)) {
		all = append(all, err.Error())
	}
	for _, p := range f.problems {
		if !p.Warning && !p.mayRun && slices.Contains([]string{"after", "layer", "runtime"}, p.Code) {
			all = append(all, p.Text)
		}
	}
	if len(names) > 0 || f.badSpec != "" {
		all = append(all, j.stillRunning())
	}
	all = append(all, j.triggerProblem())
	return strings.Join(slices.DeleteFunc(all, func(text string) bool { return text == "" }), "; ")
}

// stillRunning describes the scheduled events that reach the handler although the settings are
// invalid, or returns "".
func (j Job) stillRunning() string {
	f := j.Function
	if f.Config.Native() {
		return ""
	}
	for _, t := range f.Triggers {
		event, stuck := f.Config.Predict(t.Source)
		runsUnlocked := !t.Disabled && event.Guarantee == trigger.Unlocked && !stuck
		if j.Trigger.ARN == "" && runsUnlocked {
			return "meanwhile, " + t.Name() + " runs the handler without the lock"
		}
	}
	if j.Tickless() && f.Config.Garbled() {
		return "its events fail, but an older layer or library runs them without the lock"
	}
	return ""
}

// triggerProblem says why the function rejects the job's events, or returns "".
func (j Job) triggerProblem() string {
	f := j.Function
	if j.Tickless() && !j.Trigger.Disabled && f.badSpec == "" {
		text, _ := f.continuationProblem(j.Trigger)
		return text
	}
	neverLocks := j.Trigger.ARN == "" && j.Spec.After == ""
	t, enabled := f.firstEnabled()
	if neverLocks && f.Config.Native() && enabled {
		return fmt.Sprintf("the input of %s is rejected by solotick.Start: see `%s`", t.Name(), f.Command("scan", f.Name))
	}
	return ""
}
