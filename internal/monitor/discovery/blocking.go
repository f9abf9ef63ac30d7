package discovery

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/solotick/solotick/internal/contract/describe"
	"github.com/solotick/solotick/internal/contract/schedule"
	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// maxQuotedSpec keeps the cause of an error, which follows the quoted settings, within an alert.
const maxQuotedSpec = 200

var variableName = regexp.MustCompile(`[A-Z][A-Z\d_]+`)

// checkSettings records errs, the errors in a function's variables, as problems. Their texts can quote secret
// values, so it also sets two fields that are safe for alerts: f.badSpec is the error of SOLOTICK_SPEC on one
// line, and f.badVariables names the variable of each other error.
func (f *Function) checkSettings(variables map[string]string, load func(func(string) string) (trigger.Config, error), errs []error) {
	specText := variables[describe.Spec]
	config, specErr := load(specOnly(variables)) // specErr can quote no other variable
	// Validate the schedule of a job with After here, because only the observer reads it and load does not.
	settings := config.Settings
	if specErr == nil && settings.After != "" && settings.Schedule != "" {
		if _, err := schedule.Parse(settings.Schedule, settings.TimeZone); err != nil {
			specErr = fmt.Errorf("invalid %s %q: %w", describe.Spec, specText, err)
			errs = append(errs, specErr)
		}
	}
	if specErr != nil {
		f.badSpec = strings.ReplaceAll(specErr.Error(), "\n", "; ")
	}
	if len(specText) > maxQuotedSpec { // shorten the quoted settings in the error's text
		shortened := fmt.Sprintf("%.*q...", maxQuotedSpec, specText)
		f.badSpec = strings.Replace(f.badSpec, strconv.Quote(specText), shortened, 1)
	}
	for _, err := range errs {
		f.reject("settings", err.Error())
		isSpecError := specErr != nil && err.Error() == specErr.Error()
		if isSpecError {
			continue // f.badSpec covers it
		}
		f.badVariables = append(f.badVariables, blamedVariable(err, variables))
	}
}

// specOnly returns a getenv function that hides all variables except SOLOTICK_SPEC, so that an error from
// loading the settings cannot quote them. Of [trigger.PartitionedVariable], it shows only whether it is "true".
func specOnly(variables map[string]string) func(string) string {
	partitioned := variables[trigger.PartitionedVariable] == "true"
	visible := map[string]string{describe.Spec: variables[describe.Spec], trigger.PartitionedVariable: strconv.FormatBool(partitioned)}
	return func(name string) string { return visible[name] }
}

// blamedVariable returns the first variable that the error names and that has a value, or else a
// generic phrase.
func blamedVariable(err error, variables map[string]string) string {
	for _, name := range variableName.FindAllString(err.Error(), -1) {
		if variables[name] != "" {
			return name
		}
	}
	return "an environment variable"
}

// checkedLock returns the name of a trigger's lock. It also reports whether the lock name that the user has set in
// [trigger.NameVariable] is valid, which it is if unset. With an invalid name no run can start, and checkedLock
// returns the default name, under which the job is still monitored.
func (f *Function) checkedLock(triggerName string) (_ string, valid bool) {
	config := f.Config
	lock := config.LockName(f.ARN+":"+f.Qualifier, triggerName)
	// The name must also be valid with the suffix that a partition's lock adds.
	longestLock := job.Spec{Name: lock}
	if config.Settings.Partitions > 0 {
		longestLock.Name = job.PartitionLock(lock, 0)
	}
	usesDefaultName := config.Name == ""
	if usesDefaultName || longestLock.Validate() == nil {
		return lock, true
	}
	config.Name = "" // config is a copy, which now gives the default name
	return config.LockName(f.ARN+":"+f.Qualifier, triggerName), false
}

// settings returns the settings of the function's jobs. If they are invalid, it returns only After and
// FinishWithin, which say what kind of job it is, because the other values can be out of any range. An
// invalid SOLOTICK_SPEC returns no error, because f.badSpec already has it.
func (f *Function) settings() (job.Spec, error) {
	configured := f.Config.Settings
	clampedFinishWithin := min(max(configured.FinishWithin, 0), job.MaxFinishWithin)
	kindOnly := job.Spec{After: configured.After, FinishWithin: clampedFinishWithin}
	if f.badSpec != "" {
		return kindOnly, nil
	}
	spec, err := f.Config.SpecWithin("", f.Timeout, 0) // has no lock name; fails if the timeout is too short
	if err != nil {
		return kindOnly, err
	}
	return spec, nil
}

// Problem says why the job cannot run, or returns "". It joins these parts with semicolons: an invalid
// SOLOTICK_SPEC, other invalid variables, a short timeout, a problem of After, the layer or the runtime,
// runs that bypass the lock meanwhile, and a rejected input.
//
// [Function.Problems] reports the same causes. Problem quotes no variable except SOLOTICK_SPEC, so it is
// safe for alerts and logs.
func (j AdoptedJob) Problem() string {
	f := j.Function
	nothingStartsIt := j.Spec.After == "" && len(f.Triggers) == 0
	if nothingStartsIt {
		// A template can give the layer to functions that never get a tick, so ignore their problems.
		// Report only an invalid SOLOTICK_SPEC, because it may contain an After that could not be parsed.
		return f.badSpec
	}
	parts := []string{f.badSpec}
	invalidVariables := j.invalidVariables()
	if len(invalidVariables) > 0 {
		parts = append(parts, fmt.Sprintf("invalid value of %s: see `%s`", strings.Join(invalidVariables, " and "), f.Command("scan", f.Name)))
	}
	if _, err := f.settings(); errors.As(err, new(*trigger.TimeoutError)) { // the function's timeout is too short
		parts = append(parts, err.Error())
	}
	parts = append(parts, f.setupProblems()...)
	if len(invalidVariables) > 0 || f.badSpec != "" {
		parts = append(parts, j.eventsWarning())
	}
	parts = append(parts, j.triggerProblem())
	return strings.Join(slices.DeleteFunc(parts, func(text string) bool { return text == "" }), "; ")
}

// setupProblems returns the texts of the problems of After, the layer and the runtime that prevent every run.
func (f *Function) setupProblems() (texts []string) {
	for _, p := range f.problems {
		preventsRuns := !p.Warning && !p.mayRun
		if preventsRuns && slices.Contains([]string{"after", "layer", "runtime"}, p.Code) {
			texts = append(texts, p.Text)
		}
	}
	return texts
}

// invalidVariables returns the names of the job's invalid variables other than SOLOTICK_SPEC, sorted and
// each once.
func (j AdoptedJob) invalidVariables() []string {
	names := slices.Clone(j.Function.badVariables)
	if j.badName {
		names = append(names, trigger.NameVariable)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// eventsWarning says what happens to scheduled events while the settings
// are invalid, or returns "". There are two cases:
//
//   - No trigger takes the job's lock, and the function has an enabled trigger that runs without a lock.
//   - The job has a constant input, and [trigger.InputsVariable], which lists such inputs, is not a JSON array.
func (j AdoptedJob) eventsWarning() string {
	f := j.Function
	if f.Config.CallsStart() { // solotick.Start never runs the handler without the lock
		return ""
	}
	for _, t := range f.Triggers {
		runsUnlocked := !t.Disabled && !t.takesLock() && !t.constantTime
		if !j.hasTrigger() && runsUnlocked {
			return "meanwhile, " + t.Name() + " runs the handler without the lock"
		}
	}
	if j.Tickless() && f.Config.Garbled() { // the list of constant inputs is not a JSON array
		return "its events fail"
	}
	return ""
}

// triggerProblem says why the function rejects the job's events, or returns "". A long job rejects an
// input without a tick, and solotick.Start rejects an input that takes no lock. Disabled triggers do
// not count.
func (j AdoptedJob) triggerProblem() string {
	f := j.Function
	sendsConstantInput := j.Tickless() && !j.Trigger.Disabled
	if sendsConstantInput && f.badSpec == "" {
		text, _ := f.continuationProblem(j.Trigger) // "" unless the job is long
		return text
	}
	// A job without a trigger means that none of the function's triggers takes a lock.
	neverLocks := !j.hasTrigger() && j.Spec.After == ""
	callsStart := f.Config.CallsStart()
	t, hasEnabledTrigger := f.firstEnabledTrigger()
	if neverLocks && callsStart && hasEnabledTrigger {
		return fmt.Sprintf("the input of %s is rejected by solotick.Start: see `%s`", t.Name(), f.Command("scan", f.Name))
	}
	return ""
}
