package discovery

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws/arn"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/shell"
	"github.com/solotick/solotick/internal/contract/schedule"
	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// lambdaRetries is Lambda's default and maximum number of asynchronous retries. Discovery
// assumes this number for every function. If a function has fewer retries, its overdue alert
// merely arrives later than necessary.
const lambdaRetries = 2

// AdoptedJob is a job of an adopted function. A function has one job for each lock that its triggers
// take.
type AdoptedJob struct {
	// Name is the function's name. If the function has several jobs, Name also includes the
	// trigger, as in "report#rule/nightly". It has the lock's input hash only if one trigger
	// sends the function several inputs.
	Name     string
	Spec     job.Spec // Spec.Name is the name of the job's lock
	Function *Function
	// Trigger is the rule or schedule that invokes the job. If several share the job's lock, it
	// is the first enabled one, preferably with a tick. Trigger and Guarantee are zero if no rule or schedule takes a
	// lock.
	Trigger   Trigger
	Guarantee trigger.Guarantee
	// Unlocked is the same for all jobs of a function.
	Unlocked Unlocked

	byTrigger []string // the job's name after each trigger that shares its lock
	badName   bool     // see [Function.checkedLock]
}

// Jobs returns the jobs of the adopted functions, sorted by name. A function gets one job for each lock
// that its triggers take. If they take none, or if the function has After, it gets one job without a
// trigger.
func Jobs(functions []*Function) []AdoptedJob {
	set := jobSet{index: map[string]int{}, count: map[string]int{}, locks: map[string][]string{}}
	for _, f := range functions {
		for _, t := range f.Triggers {
			if f.Adopted && t.takesLock() && !f.hasAfter() {
				set.add(newJob(f, t))
			}
		}
	}

	// Give each remaining function a job, because even without a schedule, another service may invoke it with ticks.
	for _, f := range functions {
		hasNoJob := set.count[f.Name] == 0 // the count includes the function's aliases and versions
		if f.Adopted && hasNoJob {
			set.add(newJob(f, Trigger{}))
		}
	}

	unlocked := FindUnlocked(functions)
	for i, j := range set.jobs {
		set.jobs[i].Unlocked = unlocked[j.Function.Name]
	}

	set.shortenNames()
	slices.SortStableFunc(set.jobs, func(a, b AdoptedJob) int { return cmp.Compare(a.Name, b.Name) })
	return set.jobs
}

// jobSet collects one job for each lock.
type jobSet struct {
	jobs  []AdoptedJob
	index map[string]int      // the position in jobs, by lock
	count map[string]int      // the number of jobs, by function name
	locks map[string][]string // the locks that a trigger takes, by its [Function.triggerJobName]
}

// add adds a job. If another job has the same lock, only one of the two stays; see [AdoptedJob.replaces]. Either way,
// the name of j's trigger becomes another name of the job that stays.
func (s *jobSet) add(j AdoptedJob) {
	lock := j.Spec.Name
	i, lockHasJob := s.index[lock]
	if !lockHasJob {
		i = len(s.jobs)
		s.jobs = append(s.jobs, j)
		s.index[lock] = i
		s.count[j.Function.Name]++
	} else if j.replaces(s.jobs[i]) {
		j.byTrigger = s.jobs[i].byTrigger // keep the earlier job's other names
		s.jobs[i] = j
	}
	// Record once that the trigger takes this lock, so that the trigger's name selects the job.
	triggerName := j.Function.triggerJobName(j.Trigger)
	if j.hasTrigger() && !slices.Contains(s.locks[triggerName], lock) {
		s.locks[triggerName] = append(s.locks[triggerName], lock)
		s.jobs[i].byTrigger = append(s.jobs[i].byTrigger, triggerName)
	}
}

// replaces reports whether j should take the place of an earlier job with the same lock. It should if it
// has a trigger and the earlier trigger is disabled, or if only j has ticks and its trigger is enabled.
func (j AdoptedJob) replaces(earlier AdoptedJob) bool {
	followsDisabled := earlier.Trigger.Disabled && j.hasTrigger()
	addsTicks := earlier.Tickless() && !j.Tickless() && !j.Trigger.Disabled
	return followsDisabled || addsTicks
}

// shortenNames replaces each job's full name with a shorter one that selects only this job. A
// function's only job gets the function's name. A trigger's only job gets the trigger's name instead of
// an input hash.
//
// For example, "report#tick" becomes "report" if the function has no other job.
func (s *jobSet) shortenNames() {
	for i := range s.jobs {
		j := &s.jobs[i]
		// Drop the name of a trigger that takes several locks. That name can also be the full name of
		// one of the jobs, and must then select only that job.
		takesSeveralLocks := func(name string) bool { return len(s.locks[name]) > 1 }
		j.byTrigger = slices.DeleteFunc(j.byTrigger, takesSeveralLocks)
		triggerName := j.Function.triggerJobName(j.Trigger)
		hasInputHash := strings.Contains(j.Name, "input/")
		switch {
		case s.count[j.Function.Name] == 1:
			j.Name = j.Function.Name
		case hasInputHash && len(s.locks[triggerName]) == 1:
			j.Name = triggerName
		default: // the job keeps its full name
		}
	}
}

// newJob returns the job for a trigger's event, with its full name. A job without After gets the
// trigger's schedule, or no schedule if that is invalid. A job with After keeps the schedule in its
// settings, unless it has inherited one from several upstream jobs; see [resolveAfter].
func newJob(f *Function, t Trigger) AdoptedJob {
	lock, validName := f.checkedLock(t.event.Trigger)
	spec, _ := f.settings() // AdoptedJob.Problem reports the error
	spec.Name = lock
	spec.Timeout = f.Timeout
	spec.Retries = lambdaRetries
	if spec.FinishWithin > 0 {
		spec.Retries = 0 // FinishWithin covers Lambda's retries
	}
	if spec.After != "" {
		spec.After = cmp.Or(f.after.locks, spec.After) // the locks are known only after [resolveAfter]
		inheritsSchedule := f.after.cron != ""
		if inheritsSchedule {
			spec.Schedule = f.after.cron
			spec.TimeZone = f.after.zone
		}
	} else if _, err := schedule.Parse(t.Schedule, t.TimeZone); err == nil {
		spec.Schedule = t.Schedule
		spec.TimeZone = t.TimeZone
	} else {
		spec.Schedule = ""
		spec.TimeZone = ""
	}
	j := AdoptedJob{Spec: spec, Function: f, Trigger: t, Guarantee: t.event.Guarantee, badName: !validName}
	j.Name = j.fullName()
	return j
}

// triggerJobName names a job after its trigger, as in "report#rule/nightly" or "report#alias/live#rule/nightly".
func (f *Function) triggerJobName(t Trigger) string {
	aliasSuffix := f.lockSuffix(f.Lock("")) // such as "#alias/live", or ""
	return f.Name + aliasSuffix + "#" + t.Name()
}

// fullName returns a name that selects only this job: the function's name and the lock's suffix. A lock
// without a suffix gets "#tick", because the function's name alone matches all its jobs.
//
// Examples are "report#rule/nightly" and "report#tick".
func (j AdoptedJob) fullName() string {
	return j.Function.Name + cmp.Or(j.Function.lockSuffix(j.Spec.Name), "#tick")
}

// lockSuffix returns the part of a lock's name that identifies the alias and the trigger, such as
// "#alias/live#rule/nightly". It is "" if the lock's name has neither.
func (f *Function) lockSuffix(lock string) string {
	// A lock's name starts with the configured name, or else with the function's ARN.
	withoutName := strings.TrimPrefix(lock, f.Config.Name)
	return strings.TrimPrefix(withoutName, f.ARN)
}

// Matches reports whether name refers to the job. The name can be the job's full name, its
// lock name, FUNCTION#TRIGGER, FUNCTION:ALIAS, or the function's name or ARN.
func (j AdoptedJob) Matches(name string) bool {
	f := j.Function
	names := []string{j.fullName(), j.Spec.Name, f.Name, f.Target(), f.ARN}
	names = append(names, j.byTrigger...)
	if j.hasTrigger() {
		names = append(names, f.Target()+"#"+j.Trigger.Name())
	}
	return slices.Contains(names, name)
}

// Unverified returns a warning if the function may run without the wrapper, and "" otherwise. A
// run's record in the job's lock proves that the wrapper starts. A fencing token does not, because
// a pause also sets one.
func (j AdoptedJob) Unverified(lock control.State) string {
	hasRun := lock.Run != nil || lock.Prev != nil
	if hasRun || !j.Function.MayIgnoreWrapper {
		return ""
	}
	return fmt.Sprintf("the protection of %s is unverified: no run has acquired the lock yet, so the function may ignore the lock and pauses; see `%s`", j.Name, j.Function.Command("scan", j.Function.Name))
}

// Bypassing explains a job that [Jobs] no longer returns, given its last Name, its lock, and its trigger's name if known.
// It returns the job's trigger if that trigger is enabled and still invokes the function, but without a
// lock. It finds none for a function that calls solotick.Start, which rejects such an event.
func Bypassing(functions []*Function, name, lock, triggerName string) (Trigger, bool) {
	for _, f := range functions {
		for _, t := range f.Triggers {
			if f.Name != FunctionName(name) || t.Disabled || f.Config.CallsStart() {
				continue
			}
			stillTakesLock := f.Adopted && t.takesLock()
			if stillTakesLock {
				continue
			}

			// The trigger runs without a lock. It belonged to the job if it started the function's only job, if
			// the job was named after the trigger, or if the trigger's input leads to the job's lock.
			unrelated := triggerName != "" && t.Name() != triggerName && !t.takesLock() // such as a warm-up rule
			startedOnlyJob := name == f.Name && !unrelated
			if startedOnlyJob || name == f.triggerJobName(t) || f.wouldLock(t, lock) {
				return t, true
			}
		}
	}
	return Trigger{}, false
}

// FiresUnlocked reports whether an enabled trigger invokes a job's function without a lock. That
// trigger can be a warm-up rule, or a replacement that does the job's work.
func FiresUnlocked(functions []*Function, name string) bool {
	return slices.ContainsFunc(functions, func(f *Function) bool {
		fires := func(t Trigger) bool { return !t.Disabled && !t.takesLock() }
		return f.Name == FunctionName(name) && !f.Config.CallsStart() && slices.ContainsFunc(f.Triggers, fires)
	})
}

// takesLock reports whether the function's settings put a trigger's events under a lock. It does not check that
// the function is adopted, or that the trigger is enabled.
func (t Trigger) takesLock() bool { return t.event.Guarantee != trigger.Unlocked }

// wouldLock reports whether a trigger would take the lock if [trigger.InputsVariable] listed its input.
func (f *Function) wouldLock(t Trigger, lock string) bool {
	variables := map[string]string{trigger.InputsVariable: "[" + t.Input + "]"}
	// Predict the event under settings that list only this input. Ignore the error: an input that is not JSON
	// fails to load, and never had a lock.
	config, _ := trigger.Load(func(name string) string { return variables[name] })
	event, _ := config.Predict(t.Source)
	return event.Guarantee != trigger.Unlocked && lock == f.Lock(event.Trigger)
}

// Unread reports whether a search may have missed the job with this Name, because it did not read
// all schedules of the job's function. Such a job has not necessarily disappeared.
func Unread(functions []*Function, name string) bool {
	return slices.ContainsFunc(functions, func(f *Function) bool { return f.Partial && f.Name == FunctionName(name) })
}

// FunctionName extracts the Lambda function's name from a job name, lock name or ARN. For
// example, it returns "report" for "report#rule/nightly", for "report:live" and for that function's ARN.
func FunctionName(name string) string {
	name, _, _ = strings.Cut(name, "#")
	if _, rest, ok := strings.Cut(name, ":function:"); ok {
		name = rest
	}
	name, _, _ = strings.Cut(name, ":")
	return name
}

// Tickless reports whether the job's trigger sends a constant input, which has no tick.
func (j AdoptedJob) Tickless() bool { return j.Guarantee == trigger.OneAtATime }

// hasTrigger reports whether a rule or schedule takes the job's lock.
func (j AdoptedJob) hasTrigger() bool { return j.Trigger.ARN != "" }

// Payload returns the event that the job's trigger would send for a tick. It fails for a job that has
// neither a trigger nor After.
func (j AdoptedJob) Payload(tick events.Tick) ([]byte, error) {
	if !j.hasTrigger() && j.Spec.After == "" {
		return nil, fmt.Errorf("%s has no rule or schedule that takes a lock, so solotick does not know which event to send: see `%s`", j.Name, j.Function.Command("scan", j.Function.Name))
	}
	return j.Function.Config.Payload(j.Trigger.Source, tick)
}

// Command returns a solotick command line for the function's Region.
func (f *Function) Command(args ...string) string {
	parsed, _ := arn.Parse(f.ARN) // without a Region, the command uses the operator's default
	return shell.Solotick{Region: parsed.Region}.Command(args...)
}
