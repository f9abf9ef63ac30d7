package discovery

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/solotick/solotick/internal/contract/schedule"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// dependency is the resolved After setting of a function.
type dependency struct {
	locks   string      // After, with the lock's name in place of each job's name
	problem string      // why After is invalid
	related []*Function // includes every function that is upstream

	cron, zone string // see [schedule.Graph.SharedCron]
}

// upstream returns the names in an adopted function's After setting, or nil.
func (f *Function) upstream() []string {
	if !f.Adopted {
		return nil
	}
	return f.Config.Settings.Upstream()
}

func (f *Function) hasAfter() bool { return f.upstream() != nil }

// Related returns all jobs that the search read to resolve j's After setting. They include everything
// upstream of j, even if the query did not select it. The result is empty for a job without After.
func (j AdoptedJob) Related() []AdoptedJob { return Jobs(j.Function.after.related) }

var isFunctionName = regexp.MustCompile(`^[\w-]{1,64}$`).MatchString

// withUpstream returns the found functions, and the direct and indirect upstream functions that a query
// with Names has omitted. It searches once for each level of dependencies. A query without Names has
// omitted none, so it needs no search.
func withUpstream(ctx context.Context, cfg aws.Config, q Query, found []*Function) ([]*Function, error) {
	all := slices.Clone(found)
	if len(q.Names) == 0 {
		return all, nil
	}
	asked := slices.Clone(q.Names)
	for {
		q.Names = unaskedUpstream(all, asked) // the next level of dependencies; q is a copy
		if len(q.Names) == 0 {
			return all, nil
		}
		asked = append(asked, q.Names...)
		more, err := find(ctx, cfg, q)
		if err != nil {
			return nil, err
		}
		all = append(all, more...)
	}
}

// unaskedUpstream returns the valid function names in the functions' After settings, each once. It
// omits the names in asked.
//
// For example, for After "extract#rule/nightly,load" and asked ["load"], it returns ["extract"].
func unaskedUpstream(functions []*Function, asked []string) (names []string) {
	for _, f := range functions {
		for _, upstream := range f.upstream() {
			name := FunctionName(upstream)
			known := slices.Contains(asked, name) || slices.Contains(names, name)
			if isFunctionName(name) && !known {
				names = append(names, name)
			}
		}
	}
	return names
}

// resolveAfter resolves and validates the After setting of each function, and stores the result in its
// after field. A function without a schedule inherits one if several upstream jobs share it. An invalid
// setting becomes a problem of the function, unless an unread schedule may be the cause.
func resolveAfter(functions []*Function) {
	jobs := Jobs(functions)
	index := indexJobs(jobs)
	inheritPartial(functions, index)

	// Build the dependency graph.
	specs := make([]job.Spec, len(jobs))
	ambiguities := make([]string, len(jobs)) // the problem, if a name in After matches several jobs
	var adopted []string                     // the jobs that do not call solotick.Start
	for i, j := range jobs {
		if !j.Function.Config.CallsStart() {
			adopted = append(adopted, j.Name)
		}
		specs[i] = j.graphSpec()
		if j.Function.hasAfter() {
			specs[i].After, ambiguities[i] = j.Function.resolveUpstreamNames(functions, index)
		}
	}
	for _, f := range functions {
		f.rejectAfterIfTriggered(functions)
	}
	graph := schedule.NewGraph(specs, adopted...)

	// Check each job with After against the graph.
	for i, spec := range specs {
		if spec.After == "" {
			continue
		}
		f := jobs[i].Function
		err := graph.Check(spec.Name, time.Now())
		switch {
		case err == nil && ambiguities[i] == "": // After is valid
			f.after.cron, f.after.zone = graph.SharedCron(spec.Name) // the inherited schedule, if there is one
			if warning := graph.CatchUpWarning(spec.Name); warning != "" {
				f.warn("after", warning)
			}
		case f.Partial: // record no problem, because an unread schedule may be the cause
		case ambiguities[i] != "":
			f.rejectAfter(ambiguities[i])
		default:
			f.rejectAfter(err.Error())
		}
	}
}

// graphSpec returns the job's settings for the dependency graph. The graph identifies the job by its Name
// instead of its lock, so that its errors name jobs.
func (j AdoptedJob) graphSpec() job.Spec {
	spec := j.Spec
	spec.Name = j.Name
	if j.Tickless() { // it completes no ticks that another job could follow
		spec.Schedule = ""
	}
	return spec
}

// inheritPartial sets Partial on a function if a job in its After setting belongs to a partial function, and the
// search has found no single job with a trigger under that name. The trigger may be among the unread schedules, and
// it determines the upstream job's lock.
//
// The mark spreads: if c runs after b, and b after such a job, both b and c become partial.
func inheritPartial(functions []*Function, jobs jobIndex) {
	triggerMayBeUnread := func(upstream string) bool {
		matches := jobs.matching(upstream)
		triggerUnknown := len(matches) != 1 || !matches[0].hasTrigger()
		upstreamIsPartial := Unread(functions, upstream)
		return upstreamIsPartial && triggerUnknown
	}
	// Repeat until the mark has reached the end of every chain of dependencies.
	for changed := true; changed; {
		changed = false
		for _, f := range functions {
			if !f.Partial && slices.ContainsFunc(f.upstream(), triggerMayBeUnread) {
				f.Partial = true
				changed = true
			}
		}
	}
}

// jobIndex holds each job under its function's name, and under the [FunctionName] of its lock if that
// differs. [jobIndex.matching] thus needs to test only a few jobs.
type jobIndex map[string][]AdoptedJob

// indexJobs builds the index. A job appears only once under each key.
func indexJobs(jobs []AdoptedJob) jobIndex {
	index := jobIndex{}
	for _, j := range jobs {
		keys := []string{j.Function.Name, FunctionName(j.Spec.Name)} // equal, unless the lock has a configured name
		for _, key := range slices.Compact(keys) {
			index[key] = append(index[key], j)
		}
	}
	return index
}

// matching returns the jobs that a name refers to; see [AdoptedJob.Matches].
func (index jobIndex) matching(name string) []AdoptedJob {
	candidates := slices.Clone(index[FunctionName(name)])
	return slices.DeleteFunc(candidates, func(j AdoptedJob) bool { return !j.Matches(name) })
}

// rejectAfterIfTriggered records a problem if the function has After, and it or any of its aliases and versions
// has an enabled trigger.
func (f *Function) rejectAfterIfTriggered(functions []*Function) {
	if !f.hasAfter() {
		return
	}
	for _, other := range functions {
		t, enabled := other.firstEnabledTrigger()
		sameFunction := other.ARN == f.ARN // the ARN has no qualifier
		if enabled && sameFunction {
			f.rejectAfter("a function with After must have no scheduled trigger, because the observer starts it: remove " + t.Name())
		}
	}
}

// firstEnabledTrigger returns the function's first enabled trigger.
func (f *Function) firstEnabledTrigger() (_ Trigger, found bool) {
	for _, t := range f.Triggers {
		if !t.Disabled {
			return t, true
		}
	}
	return Trigger{}, false
}

// rejectAfter records a problem of the function's After setting, unless it already has one.
func (f *Function) rejectAfter(problem string) {
	if f.after.problem == "" {
		f.after.problem = problem
		f.reject("after", problem)
	}
}

// resolveUpstreamNames returns After with each name replaced by the Name of the job that it matches. It also stores
// the same list with the jobs' locks in f.after.locks, and the functions in f.after.related.
//
// A name that matches no job stays unchanged in both lists, for [schedule.Graph.Check] to report. A name that matches
// several jobs also stays, and the last such name is returned as the problem.
//
// For After "extract", it returns "extract" and stores that job's lock, which is usually the function's ARN.
func (f *Function) resolveUpstreamNames(functions []*Function, jobs jobIndex) (after, problem string) {
	names := f.upstream()
	locks := f.upstream() // a separate copy
	for i, name := range names {
		matches := jobs.matching(name)
		if len(matches) == 1 {
			names[i] = matches[0].Name
			locks[i] = matches[0].Spec.Name
		} else if len(matches) > 1 {
			problem = fmt.Sprintf("invalid After: %q has %d jobs; name one of them, such as %q", name, len(matches), matches[0].Name)
		}
	}
	f.after.locks = strings.Join(locks, ",")
	f.after.related = functions
	return strings.Join(names, ","), problem
}
