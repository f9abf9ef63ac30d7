package discovery

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/deployed/trigger"
	"github.com/solotick/solotick/internal/schedule"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// lambdaRetries is Lambda's default and maximum number of asynchronous retries. Discovery
// assumes this number for every function. If a function has fewer retries, its overdue alert
// merely arrives later than necessary.
const lambdaRetries = 2

// Job is a job of an adopted function. A function has one job for each lock that its triggers
// take.
type Job struct {
	// Name is the function's name. If the function has several jobs, Name also includes the
	// suffix of the job's lock name, as in "report#rule/nightly".
	Name     string
	Spec     job.Spec // Spec.Name is the name of the job's lock
	Function *Function
	// Trigger is the rule or schedule that invokes the job. If several share the job's lock, it
	// is the first enabled one. Trigger and Guarantee are zero if no rule or schedule takes a
	// lock.
	Trigger   Trigger
	Guarantee trigger.Guarantee
}

// Jobs returns the jobs of the adopted functions, sorted by name.
func Jobs(functions []*Function) []Job {
	var jobs []Job
	index, count := map[string]int{}, map[string]int{}
	add := func(f *Function, t Trigger, event trigger.Event) {
		j := newJob(f, t, event)
		if i, ok := index[j.Spec.Name]; !ok {
			index[j.Spec.Name], jobs = len(jobs), append(jobs, j)
			count[f.Name]++
		} else if jobs[i].Trigger.Disabled && t.ARN != "" {
			jobs[i] = j
		}
	}
	for _, f := range functions {
		for _, t := range f.Triggers {
			if event, _ := f.Config.Predict(t.Source); f.Adopted && event.Guarantee != trigger.Unlocked {
				add(f, t, event)
			}
		}
	}
	for _, f := range functions {
		if f.Adopted && count[f.Name] == 0 { // even without a schedule, another service may invoke it with ticks
			add(f, Trigger{}, trigger.Event{})
		}
	}
	for i, j := range jobs {
		if count[j.Function.Name] == 1 {
			jobs[i].Name = j.Function.Name
		}
	}
	slices.SortStableFunc(jobs, func(a, b Job) int { return cmp.Compare(a.Name, b.Name) })
	return jobs
}

func newJob(f *Function, t Trigger, event trigger.Event) Job {
	lock := f.Lock(event.Trigger)
	spec, _ := f.Config.Spec(lock, f.Timeout) // Function.Problems reports a timeout that is too short
	spec.Name, spec.Timeout, spec.Retries = lock, f.Timeout, lambdaRetries
	spec.Schedule, spec.TimeZone = "", ""
	if _, err := schedule.Parse(t.Schedule, t.TimeZone); err == nil {
		spec.Schedule, spec.TimeZone = t.Schedule, t.TimeZone
	}
	j := Job{Spec: spec, Function: f, Trigger: t, Guarantee: event.Guarantee}
	j.Name = j.fullName()
	return j
}

// fullName returns a name that selects only this job.
func (j Job) fullName() string {
	suffix := strings.TrimPrefix(j.Spec.Name, cmp.Or(j.Function.Config.Name, j.Function.ARN))
	return j.Function.Name + cmp.Or(suffix, "#tick")
}

// Matches reports whether name refers to the job. The name can be the job's full name, its
// lock name, FUNCTION#TRIGGER, FUNCTION:ALIAS, or the function's name or ARN.
func (j Job) Matches(name string) bool {
	f := j.Function
	return slices.Contains([]string{j.fullName(), j.Spec.Name, f.Name, f.Target(), f.ARN}, name) ||
		j.Trigger.ARN != "" && name == f.Target()+"#"+j.Trigger.Name()
}

// FunctionName extracts the Lambda function's name from a job name, lock name or ARN. For
// example, it returns "report" for "report#rule/nightly".
func FunctionName(name string) string {
	name, _, _ = strings.Cut(name, "#")
	if _, rest, ok := strings.Cut(name, ":function:"); ok {
		name = rest
	}
	name, _, _ = strings.Cut(name, ":")
	return name
}

// Tickless reports whether the job's trigger sends a constant input, which has no tick.
func (j Job) Tickless() bool { return j.Guarantee == trigger.OneAtATime }

// Payload returns the event that the job's trigger would send for a tick.
func (j Job) Payload(tick events.Tick) ([]byte, error) {
	if j.Trigger.ARN == "" {
		return nil, fmt.Errorf("%s has no rule or schedule that takes a lock, so solotick does not know which event to send: see `solotick scan %s`", j.Name, j.Function.Name)
	}
	return j.Function.Config.Payload(j.Trigger.Source, tick)
}
