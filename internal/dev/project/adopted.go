package project

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/shell"
	"github.com/solotick/solotick/internal/contract/describe"
	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/dev/project/schema"
	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// Adopted is one schedule of an existing function that runs under solotick's wrapper, or calls
// solotick.Wrap, and still receives its original events. Each schedule has its own lock, so it is a separate local job.
type Adopted struct {
	Function string
	Trigger  schema.Trigger
	Env      map[string]string // the wrapper's variables
	Config   trigger.Config    // parsed from Env
	Retries  int               // Lambda's retry limit, which also applies with FinishWithin
	// Reference names the job in another function's After, both locally and on AWS. It may need !Sub.
	Reference string

	flags   []string // flags to include when a message suggests a solotick command
	missing []string // notes about the values that the function lacks
}

// Adopted returns the existing schedule whose original events the function receives. It
// returns nil if the function receives solotick's tick events.
func (f Function) Adopted() *Adopted {
	if f.Runtime == nil {
		return f.adopted
	}
	return f.Runtime.Adopted
}

// Name returns the function's name. A function with several schedules is loaded as several
// jobs, which all return the same name.
func (f Function) Name() string {
	if a := f.Adopted(); a != nil {
		return a.Function
	}
	return f.Spec.Name
}

// Off returns the reason why the schedule does not fire locally, or nil if it fires.
func (a *Adopted) Off() error {
	if err := a.Trigger.InputErr; err != nil {
		return errors.Join(a.Trigger.Off, a.inputError(err))
	}
	return a.Trigger.Off
}

func (a *Adopted) inputError(err error) error {
	return fmt.Errorf("%w; to pass the event yourself, run: %s EVENT", err, shell.Line(append([]string{"solotick", "invoke", a.Function}, a.flags...)...))
}

// input converts an encoded tick to the trigger's event.
func (a *Adopted) input(encoded []byte) ([]byte, error) {
	tick, err := events.Decode(encoded, time.Now().AddDate(200, 0, 0)) // simulated dates can be in the future
	if err != nil {
		return nil, err
	}
	if tick.Time.IsZero() {
		tick.Time = time.Now()
	}
	event, err := a.Config.Payload(a.Trigger.Source(), tick)
	if err := cmp.Or(a.Trigger.InputErr, err); err != nil {
		return nil, withNotes(a.inputError(err), a.missing)
	}
	return event, nil
}

// applyTriggers expands a command into local jobs. A function that receives its original
// events becomes one job per schedule. Any other function remains a single job.
func (in *input) applyTriggers(c command, o Options) []command {
	j := in.schema.Jobs[c.spec.Name]
	a := j.Adoption
	keepsByFlag := c.fromFlag && o.KeepEvent
	keepsByTemplate := !c.fromFlag && a != nil
	if keeps := keepsByFlag || keepsByTemplate; !keeps {
		if c.spec.Timeout != 0 { // only raise the timeout here; a lower --timeout is applied after validation
			c.spec.Timeout = max(c.spec.Timeout, o.Timeout)
		}
		if a != nil {
			c.mergeTrigger(a.Triggers)
		}
		return []command{c}
	}
	return in.keepTriggers(c, j, o)
}

// keepTriggers returns one job for each schedule of a function that receives its original events.
func (in *input) keepTriggers(c command, j schema.JobSettings, o Options) (all []command) {
	name, a := c.spec.Name, j.Adoption
	if a == nil {
		a = &schema.Adoption{Triggers: []schema.Trigger{{Name: name, Resource: name}}}
		if c.event != nil {
			c.err = errors.New("--keep-event cannot be used for a job whose template already sends solotick's tick event")
		}
	}

	flags := o.templateFlags()
	if c.fromFlag {
		flags = append(flags, "--keep-event")
		for _, text := range o.Commands {
			flags = append(flags, "--command", text)
		}
	}

	local := j.Spec.Timeout
	usesLocal := local != 0 && local == c.spec.Timeout
	differsOnAWS := j.Timeout != 0 && local != j.Timeout
	if usesLocal && differsOnAWS && o.Timeout == 0 {
		c.notes = append(c.notes, fmt.Sprintf("%s: warning: local runs use the timeout in %s, %s, but Lambda uses the function's Timeout, %s: remove the timeout from %[2]s",
			name, describe.Spec, describe.FormatDuration(local), describe.FormatDuration(j.Timeout)))
	}

	advice, env := inputsAdvice(a), map[string]string{}
	for _, variable := range []string{trigger.InputsVariable, trigger.PartitionedVariable, describe.Final} {
		env[variable] = cmp.Or(in.env[variable], a.Variables[variable], j.Settings[variable])
	}

	for _, t := range a.Triggers {
		c := c
		if len(a.Triggers) > 1 {
			c.spec.Name += "/" + t.Name
			in.schema.Jobs[c.spec.Name] = j
		}
		c.adopted = &Adopted{Function: name, Trigger: t, Reference: a.Reference(name, t), flags: flags, missing: in.missingNotes(o, name)}
		c.notes = slices.Clone(c.notes)
		c.err = errors.Join(c.err, a.Err, c.adopt(a, maps.Clone(env), advice, o))
		c.notes = append(c.notes, tagNotes(name, c.spec, a)...)
		all = append(all, c)
	}

	return all
}

// tagNotes warns if the installation's observer could not invoke a template's function.
func tagNotes(name string, spec job.Spec, a *schema.Adoption) []string {
	if spec.FinishWithin == 0 || !a.Untagged {
		return nil
	}
	return []string{fmt.Sprintf("%s: warning: on AWS, the observer cannot continue this job unless the function or its stack has a tag with exactly this value: add %q: %q to Tags", name, installation.ContinueTag, installation.ContinueTagValue)}
}

// adopt adds the wrapper's other variables to env, and derives the job's settings from them
// in the same way as the deployed wrapper. The advice argument is the function's [inputsAdvice].
func (c *command) adopt(function *schema.Adoption, env map[string]string, advice string, o Options) (err error) {
	a, settings := c.adopted, c.spec
	if text := function.Variables[describe.Spec]; text != "" {
		if settings, err = describe.ReadSpec(settings, text); err != nil {
			return err
		}
	}

	settings.Name = ""
	settings.Timeout = 0
	settings.Lease = cmp.Or(o.Lease, settings.Lease)

	a.Env = env
	env[describe.Spec] = describe.WriteSpec(settings)
	env[trigger.NameVariable] = c.spec.Name
	getenv := func(name string) string { return a.Env[name] }
	a.Config, err = trigger.Load(getenv)
	if err != nil {
		return err
	}

	if t := a.Trigger; t.InputErr == nil && !t.Observer {
		if err := a.Config.CheckSource(t.Source()); err != nil {
			return err
		}
	}

	preview := !function.Installed && env[trigger.InputsVariable] == "" && !a.Trigger.Observer
	c.notes = append(c.notes, guaranteeNotes(c.spec.Name, a, advice, preview)...)
	if other := sharesLock(a, function.Triggers); other != "" {
		c.notes = append(c.notes, fmt.Sprintf("%s: warning: on AWS, this schedule shares a lock with %s. If both are due at the same time, only one runs. To run both, add a field that distinguishes their inputs.", c.spec.Name, other))
	}

	if preview {
		a.Env[trigger.InputsVariable] = localInputs(declaration(a.Trigger))
		a.Config, err = trigger.Load(getenv)
		if err != nil {
			return err
		}
	}
	if event, err := a.Trigger.Event(time.Now()); err == nil {
		a.Env[trigger.PrimaryVariable] = a.Config.Classify(event).Trigger
	}

	spec, err := a.Config.Spec(c.spec.Name, cmp.Or(o.Timeout, c.spec.Timeout, job.DefaultTimeout))
	if short, ok := errors.AsType[*trigger.TimeoutError](err); ok && !function.Installed && o.Timeout == 0 && o.Lease == 0 {
		// Lambda's default timeout is too short for the lock. Raise it locally, so that users can
		// try a function before they change its template.
		c.notes = append(c.notes, fmt.Sprintf("%s: warning: %v before you deploy the wrapper. Local runs use %s.", a.Function, err, short.Min))
		spec, err = a.Config.Spec(c.spec.Name, short.Min)
	}
	if err != nil {
		return err
	}

	spec.Schedule = cmp.Or(a.Trigger.Schedule, spec.Schedule)
	spec.TimeZone = cmp.Or(a.Trigger.TimeZone, spec.TimeZone)
	a.Retries = cmp.Or(spec.Retries, function.Retries)
	if spec.FinishWithin == 0 {
		spec.Retries = a.Retries
	}
	c.spec = spec
	return nil
}

// guarantee predicts how the wrapper will lock the trigger's events; see
// [trigger.Config.Predict]. It returns Unlocked if the trigger's input could not be resolved.
func guarantee(config trigger.Config, t schema.Trigger) (g trigger.Guarantee, stuck bool) {
	if t.InputErr != nil {
		return trigger.Unlocked, false
	}
	event, stuck := config.Predict(t.Source())
	return event.Guarantee, stuck
}

// sharesLock returns the name of an earlier trigger that the deployed wrapper cannot distinguish
// from this trigger. It returns "" if there is none.
func sharesLock(a *Adopted, all []schema.Trigger) string {
	own, _ := a.Config.Predict(a.Trigger.Source())
	for _, t := range all {
		if t.Name == a.Trigger.Name || own.Guarantee != trigger.OncePerTick {
			break
		}
		if other, _ := a.Config.Predict(t.Source()); other == own && t.InputErr == nil {
			return t.Name
		}
	}
	return ""
}

// declaration returns the value that SOLOTICK_INPUTS needs so that the wrapper recognizes the
// triggers' constant inputs and runs them under the lock. It returns "" if the variable is not
// needed.
func declaration(triggers ...schema.Trigger) string {
	var sources []trigger.Source
	for _, t := range triggers {
		if t.InputErr == nil {
			sources = append(sources, t.Source())
		}
	}
	return trigger.Config{}.SuggestInputs(sources...)
}

// localInputs shortens a value of SOLOTICK_INPUTS for a local run, if possible.
func localInputs(value string) string {
	if short, err := trigger.FitInputs(value, 0); err == nil {
		return short
	}
	return value
}

// inputsAdvice returns the end of a warning about constant inputs. It says how to bring them
// under the lock on AWS.
func inputsAdvice(function *schema.Adoption) string {
	listed := declaration(function.Triggers...)
	value, err := trigger.FitInputs(listed, function.EnvironmentSize)
	if err != nil {
		return "; " + err.Error()
	}
	caveat := "use the deployed values of any references"
	if value != listed {
		caveat = "hashed to fit Lambda's limit, which needs the current layer; if an input contains references, take the value from `solotick scan`"
	}
	return fmt.Sprintf(" unless you set %s: %s (%s)", trigger.InputsVariable, yamlString(value), caveat)
}

// guaranteeNotes returns warnings and remedies for a schedule that the wrapper cannot limit to
// one run per tick. The preview argument is true if the schedule's input is listed in
// SOLOTICK_INPUTS only locally, and not in the template.
func guaranteeNotes(name string, a *Adopted, advice string, preview bool) []string {
	g, stuck := guarantee(a.Config, a.Trigger)
	if g == trigger.OncePerTick || a.Trigger.InputErr != nil || a.Trigger.Observer {
		return nil
	}
	if a.Trigger.Source().EscapesTick() {
		return []string{name + ": warning: the input has no tick, because " + trigger.EscapedTickAdvice + "."}
	}

	weak := name + ": runs do not overlap, but a duplicate delivery runs again, because the input has no tick."
	risk := "a schedule with a constant input runs without the lock"
	if stuck {
		risk = "a schedule with a constant time in its input runs only once"
	}
	declare := risk + advice
	lines := []string{name + ": warning: " + declare}
	switch {
	case g == trigger.OneAtATime:
		lines = []string{weak}
	case declaration(a.Trigger) == "":
		lines = []string{name + ": warning: runs can overlap on AWS, because the input changes with each delivery. Only the scheduled time may vary."}
	case preview:
		lines = []string{weak, a.Function + ": warning: on AWS, " + declare}
	}
	return append(lines, a.Function+": "+tickChange(a.Trigger))
}

// tickChange describes the template change that adds the scheduled time to an input.
func tickChange(t schema.Trigger) string {
	switch {
	case t.Scheduler:
		return `to run once per tick, make the input a JSON object with "tick": "<aws.scheduler.scheduled-time>".`
	case t.SAM:
		return `to run once per tick, use Type: ScheduleV2 and an input object with "tick": "<aws.scheduler.scheduled-time>".`
	}
	return `to run once per tick, use InputTransformer: {InputPathsMap: {time: $.time}, InputTemplate: '{"tick": <time>, ...}'}.`
}

func yamlString(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }

// mergeTrigger copies the template's schedule to a job that uses --command without --keep-event.
// Such a job receives solotick's tick event, merged with the fields of the schedule's input.
func (c *command) mergeTrigger(triggers []schema.Trigger) {
	if c.spec.Lease == 0 && c.spec.Validate() != nil { // the default lease may not fit the timeout
		if derived, err := (trigger.Config{}).Spec(c.spec.Name, c.spec.Timeout); err == nil {
			c.spec.Lease = derived.Lease
			c.spec.Reserve = cmp.Or(c.spec.Reserve, derived.Reserve)
		}
	}

	t := triggers[0]
	fields, isObject := t.Fields()
	_, reserved := manifest.Job{Event: fields}.Input([]byte("{}"))

	note := func(effect string) {
		c.notes = append(c.notes, fmt.Sprintf("%s: --command %s: add --keep-event to run the function unchanged", c.spec.Name, effect))
	}

	if len(triggers) > 1 || !isObject || reserved != nil {
		note("cannot use the template's schedules and inputs, and sends only a tick")
	} else {
		c.spec.Schedule = cmp.Or(c.spec.Schedule, t.Schedule)
		c.spec.TimeZone = cmp.Or(c.spec.TimeZone, t.TimeZone)
		c.event = fields
		note("overwrites the input fields tick, attempt and execution_id, and wraps the response in a run result")
	}

	if t.Off != nil {
		note(fmt.Sprintf("ignores that the schedule is off (%v)", t.Off))
	}
}
