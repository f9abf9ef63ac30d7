package discovery

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/scheduler/types"
)

// targeted is a function with the triggers of all its aliases and versions. A search reads them
// together, because a job's name and lock depend on the function's other triggers.
type targeted struct {
	function  *Function
	rules     map[string][]Trigger               // by qualifier
	schedules map[string][]types.ScheduleSummary // by qualifier
}

// qualifiers returns the aliases and versions that have a trigger, sorted. It uses "" for $LATEST.
func (t *targeted) qualifiers() []string {
	all := slices.Concat(slices.Collect(maps.Keys(t.rules)), slices.Collect(maps.Keys(t.schedules)))
	slices.Sort(all)
	return slices.Compact(all)
}

// groupByFunction returns the listed functions that are the target of a rule or schedule, by unqualified ARN. It
// ignores the triggers of any other target.
func (f *finder) groupByFunction(rules []Trigger, schedules []types.ScheduleSummary) map[string]*targeted {
	all := map[string]*targeted{}
	// getOrAdd returns the entry of a target's function, or nil if the search has not listed that function.
	getOrAdd := func(target string) (_ *targeted, qualifier string) {
		arn, qualifier := splitARN(target)
		if fn := f.functions[arn]; fn != nil && all[arn] == nil {
			all[arn] = &targeted{function: fn, rules: map[string][]Trigger{}, schedules: map[string][]types.ScheduleSummary{}}
		}
		return all[arn], qualifier
	}
	for _, r := range rules {
		if t, qualifier := getOrAdd(r.target); t != nil {
			t.rules[qualifier] = append(t.rules[qualifier], r)
		}
	}
	for _, s := range schedules {
		if t, qualifier := getOrAdd(targetOf(s)); t != nil {
			t.schedules[qualifier] = append(t.schedules[qualifier], s)
		}
	}
	return all
}

// needsNoRequest reports whether a function can be read from the listings and the cache alone. All its
// triggers must target $LATEST, because an alias or version takes a request. If the search selects the
// function, all its schedules must also be cached.
func (f *finder) needsNoRequest(t *targeted) bool {
	onlyLatest := slices.Equal(t.qualifiers(), []string{""})
	if !onlyLatest {
		return false
	}
	uncached := func(s types.ScheduleSummary) bool {
		_, cached := f.Cache.get(aws.ToString(s.Arn))
		return !cached
	}
	// The search does not read the schedules of a function that it does not select.
	return !f.selects(t.function) || !slices.ContainsFunc(t.schedules[""], uncached)
}

// readTargets gives the selected functions their triggers, or marks them as partial. Time can run out,
// so it reads them by priority: those that need no request, upstream functions, adopted functions and
// the rest. It sets f.behind if an upstream function stays unread, or if the adopted functions would
// need more than [maxSearches] searches.
func (f *finder) readTargets(ctx context.Context, rules []Trigger, schedules []types.ScheduleSummary) {
	// A job with After can be resolved only by a search that reads all its upstream functions.
	isUpstream := map[string]bool{}
	for _, fn := range f.functions {
		for _, name := range fn.upstream() {
			isUpstream[FunctionName(name)] = true
		}
	}

	upstream := map[string]*targeted{}
	adopted := map[string]*targeted{}
	unadopted := map[string]*targeted{}
	for _, t := range f.groupByFunction(rules, schedules) {
		fn := t.function
		// After can also name a job by its configured lock name.
		lockIsUpstream := fn.Config.Name != "" && isUpstream[FunctionName(fn.Config.Name)]
		switch {
		case f.needsNoRequest(t): // read it immediately, because that takes no time
			f.readTargeted(ctx, t)
		case isUpstream[fn.Name] || lockIsUpstream:
			upstream[fn.Name] = t
		case f.Skip != nil && f.Skip(fn):
			fn.Partial = true
		case fn.Adopted || fn.Incomplete:
			adopted[fn.Name] = t
		default:
			unadopted[fn.Name] = t
		}
	}

	// Each list is read until a percentage of the search's time has passed.
	if unread := f.readList(ctx, "upstream", upstream, adoptedShare); unread > 0 {
		f.behind = fmt.Sprintf("%d functions that other jobs run after were not read", unread)
	}

	unread := f.readList(ctx, "adopted", adopted, adoptedShare)
	read := len(adopted) - unread
	tooSlow := read*maxSearches < len(adopted) // at this rate, maxSearches searches would not read them all
	if tooSlow && len(f.failures) == 0 {
		f.behind = fmt.Sprintf("only %d of %d adopted functions were read", read, len(adopted))
	}

	f.readList(ctx, "unadopted", unadopted, unadoptedShare)
}

// readList reads functions until a percentage of the search's time has passed, or [maxFailures]
// requests have failed. It marks the unread functions as partial, and returns their number.
func (f *finder) readList(ctx context.Context, list string, targets map[string]*targeted, stopAtPercent int) int {
	stop := func() bool { return len(f.failures) >= maxFailures || f.hasUsed(stopAtPercent) }
	unread := readInRotation(ctx, f, list, targets, stop, func(t *targeted) { f.readTargeted(ctx, t) })
	for _, t := range unread {
		t.function.Partial = true
	}
	return len(unread)
}

// readTargeted sets the Triggers of one function and of each of its aliases and versions, if the search selects
// them. A schedule that cannot be decrypted becomes a warning instead of a trigger, and unread schedules make their
// target partial. If any version is adopted, it also records the triggers of the versions that are not.
func (f *finder) readTargeted(ctx context.Context, t *targeted) {
	var versions []*Function // that have a trigger
	for _, qualifier := range t.qualifiers() {
		if qualifier == "" {
			versions = append(versions, t.function)
		} else if fn := f.readQualified(ctx, t.function, qualifier); fn != nil {
			versions = append(versions, fn)
		}
	}

	adopted := firstAdopted(append([]*Function{t.function}, versions...))
	for _, fn := range versions {
		if !f.selects(fn) && adopted == nil {
			f.noteOutsider(fn, t.rules[fn.Qualifier], t.schedules[fn.Qualifier])
			continue
		}

		schedules, complete := f.readSchedules(ctx, "schedules of "+fn.Target(), t.schedules[fn.Qualifier])
		fn.Partial = fn.Partial || !complete
		slices.SortFunc(schedules, func(a, b Trigger) int { return cmp.Compare(a.ARN, b.ARN) })
		triggers := slices.Concat(t.rules[fn.Qualifier], schedules)

		if adopted != nil && !fn.Adopted {
			adopted.noteUnadopted(fn, triggers)
		}
		if f.selects(fn) {
			fn.setTriggers(triggers)
		}
	}
}

// firstAdopted returns the first adopted version, or nil.
func firstAdopted(versions []*Function) *Function {
	for _, fn := range versions {
		if fn.Adopted {
			return fn
		}
	}
	return nil
}

func (f *Function) setTriggers(triggers []Trigger) {
	for _, t := range triggers {
		if t.encrypted {
			f.encrypted = append(f.encrypted, t.Name())
			f.warn("schedule", "cannot read "+t.Name()+", so commands and alerts ignore it: allow kms:Decrypt on its key")
		} else {
			t.event, t.constantTime = f.Config.Predict(t.Source)
			f.Triggers = append(f.Triggers, t)
		}
	}
}

// readQualified reads an alias or version, whose layers and environment variables can differ from those
// of $LATEST, and adds it to f.functions. It returns nil if the alias does not exist or cannot be read.
//
// It can also change latest. A failed read marks latest as partial. If latest is adopted but the alias
// or version is not, latest gets a problem.
func (f *finder) readQualified(ctx context.Context, latest *Function, qualifier string) *Function {
	published, exists, err := f.readFunction(ctx, latest.Name, &qualifier)
	f.recordFailure(ctx, err)
	if err != nil {
		latest.Partial = true
	}
	if !exists { // also after a failed read
		return nil
	}
	if latest.Adopted && !published.Adopted {
		latest.reject("alias", unadoptedVersion(published.Target()))
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.functions[latest.ARN+":"+qualifier] = published
	return published
}
