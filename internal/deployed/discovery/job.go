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

// lambdaRetries is Lambda's default and maximum number of retries. If a function has fewer,
// its overdue alert is only delayed.
const lambdaRetries = 2

// Job is one lock of an adopted function.
type Job struct {
	// Name is the function's name. If the function has several jobs, it also has the suffix of
	// the lock, as in "report#rule/nightly".
	Name     string
	Spec     job.Spec // Spec.Name is the lock
	Function *Function
	// Trigger and Guarantee are zero if no trigger takes a lock. If several triggers share the
	// lock, Trigger is the first that is enabled.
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
		if f.Adopted && count[f.Name] == 0 { // another service may send it ticks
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
	spec, _ := f.Config.Spec(lock, f.Timeout) // Problems reports a short timeout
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

// Matches reports whether name selects the job, its lock, its trigger, its alias or its whole function.
func (j Job) Matches(name string) bool {
	f := j.Function
	return slices.Contains([]string{j.fullName(), j.Spec.Name, f.Name, f.Target(), f.ARN}, name) ||
		j.Trigger.ARN != "" && name == f.Target()+"#"+j.Trigger.Name()
}

// FunctionName returns the function in a name that [Job.Matches] accepts.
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
		return nil, fmt.Errorf("%s has no rule or schedule that takes a lock, so its event is unknown: see `solotick scan %s`", j.Name, j.Function.Name)
	}
	return j.Function.Config.Payload(j.Trigger.Source, tick)
}
