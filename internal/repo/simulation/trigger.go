package simulation

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/solotick/solotick/internal/contract/schedule"
	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/internal/repo/accounttest"
)

// timer is a rule or schedule of the account.
type timer struct {
	trigger.Source
	name, target     string
	expression, zone string
	enabled          bool
}

// triggers returns the account's rules and schedules, sorted by ARN.
func (s *Installation) triggers() (all []timer) {
	s.Account.Edit(func() {
		for _, rule := range s.Account.Rules {
			targets, _ := rule["Targets"].([]accounttest.Object)
			for _, target := range targets {
				all = append(all, newTimer(rule, target))
			}
		}
		for _, sched := range s.Account.Schedules {
			target, _ := sched["Target"].(accounttest.Object)
			all = append(all, newTimer(sched, target))
		}
	})
	slices.SortStableFunc(all, func(a, b timer) int { return cmp.Compare(a.ARN, b.ARN) })
	return all
}

// withDeleted adds a disabled timer for each deployed function that has lost its trigger, because its work is
// still due.
func (s *Installation) withDeleted(all []timer) []timer {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, f := range s.functions {
		qualified := f.Target()
		targets := func(t timer) bool { return t.target == f.Name || t.target == qualified }
		if f.Schedule != "" && !slices.ContainsFunc(all, targets) {
			all = append(all, timer{target: f.Name, expression: f.Schedule})
		}
	}
	return all
}

func newTimer(resource, target accounttest.Object) timer {
	t := timer{
		Source: trigger.Source{ARN: text(resource["Arn"]), Input: text(target["Input"])},
		name:   text(resource["Name"]), target: strings.TrimPrefix(text(target["Arn"]), accounttest.FunctionARN),
		enabled: resource["State"] == "ENABLED" && withinDates(resource),
	}
	t.expression, t.zone = scheduleOf(resource)
	if transformer, ok := target["InputTransformer"].(accounttest.Object); ok {
		t.Input = text(transformer["InputTemplate"])
		t.Paths = stringMap(transformer["InputPathsMap"])
	}
	return t
}

func scheduleOf(resource accounttest.Object) (expression, zone string) {
	return text(resource["ScheduleExpression"]), text(resource["ScheduleExpressionTimezone"])
}

// withinDates reads a schedule's StartDate and EndDate, which are int64 Unix times.
func withinDates(resource accounttest.Object) bool {
	start, _ := resource["StartDate"].(int64)
	end, ends := resource["EndDate"].(int64)
	now := time.Now().Unix()
	return now >= start && (!ends || now <= end)
}

func text(value any) string {
	s, _ := value.(string)
	return s
}

func stringMap(value any) map[string]string {
	object, _ := value.(accounttest.Object)
	values := map[string]string{}
	for name, v := range object {
		values[name] = text(v)
	}
	return values
}

// nextDue returns the first due time after a time, or the zero time if there is none.
func nextDue(expression, zone string, after time.Time) time.Time {
	parsed, _ := schedule.Parse(expression, zone) // an invalid schedule is never due
	return parsed.From(Night).Next(after).UTC()
}

// dueTimes caches the next due time of each expression and time zone.
type dueTimes map[[2]string]time.Time

func (d dueTimes) isDue(expression, zone string, minute time.Time) bool {
	key := [2]string{expression, zone}
	due := d[key]
	if due.Before(minute) {
		due = nextDue(expression, zone, minute.Add(-time.Second))
		d[key] = due
	}
	return due.Equal(minute)
}

// dueTriggers returns the triggers that are due in a minute, including disabled and deleted triggers.
func (s *Installation) dueTriggers(times dueTimes, minute time.Time) []timer {
	if !s.anyDue(times, minute) { // true of most minutes, and much cheaper than listing the triggers
		return nil
	}

	notDue := func(t timer) bool { return !times.isDue(t.expression, t.zone, minute) }
	return slices.DeleteFunc(s.withDeleted(s.triggers()), notDue)
}

// anyDue reports whether the expression of any rule, schedule or function is due in a minute.
func (s *Installation) anyDue(times dueTimes, minute time.Time) (found bool) {
	s.Account.Edit(func() {
		for _, resources := range []map[string]accounttest.Object{s.Account.Rules, s.Account.Schedules} {
			for _, resource := range resources {
				expression, zone := scheduleOf(resource)
				found = found || times.isDue(expression, zone, minute)
			}
		}
	})

	s.mu.Lock()
	defer s.mu.Unlock()
	for _, f := range s.functions {
		found = found || (f.Schedule != "" && times.isDue(f.Schedule, "", minute))
	}
	return found
}

// NextDue returns a function's first due time after a time. A job with after has the due times of its
// first upstream job.
func (s *Installation) NextDue(f *Function, after time.Time) time.Time {
	s.Helper()
	source := s.source(f)
	next := nextDue(source.Schedule, "", after)
	if next.IsZero() {
		s.Fatalf("function %s has no due time after %s", f.Name, after)
	}
	return next
}

// onDue records a due time, and delivers its tick if the trigger is enabled.
func (s *Installation) onDue(t timer, due time.Time) {
	f := s.Function(t.target)
	s.mu.Lock()
	f.dues = append(f.dues, Due{At: due, Off: !t.enabled})
	s.lastActive = due
	delivers, second := t.enabled && !s.DropTicks, s.RuleSecond
	s.mu.Unlock()
	if !delivers {
		return
	}
	tick := due.Add(second)
	if t.Scheduler() {
		tick = due
	}
	s.deliver(t, tick, second)
}

func (s *Installation) deliver(t timer, tick time.Time, delay time.Duration) {
	event, err := t.Event(tick)
	if err != nil {
		s.Errorf("trigger %s: %v", t.name, err)
		return
	}
	s.Send(t.target, event, delay)
}

// Fire makes a rule or schedule deliver a tick, even if it is disabled. The invocation is asynchronous,
// and starts at the tick, or now if the tick is in the past.
func (s *Installation) Fire(name string, tick time.Time) {
	s.Helper()
	all := slices.DeleteFunc(s.triggers(), func(t timer) bool { return t.name != name })
	if len(all) == 0 {
		s.Fatalf("no trigger %q", name)
	}
	for _, t := range all {
		s.deliver(t, tick, time.Until(tick))
	}
}

// EditTrigger changes a rule or schedule, in the format of AWS's responses. The trigger of a deployed
// function has the function's name.
func (s *Installation) EditTrigger(name string, edit func(accounttest.Object)) {
	s.Helper()
	found := false
	s.Account.Edit(func() {
		if rule, ok := s.Account.Rules[name]; ok {
			found = true
			edit(rule)
		}
		if sched, ok := s.Account.Schedules[name]; ok {
			found = true
			edit(sched)
			sched["LastModificationDate"] = s.Account.NextRevision()
		}
	})
	if !found {
		s.Fatalf("no trigger %q", name)
	}
}

// Disable disables a rule or schedule.
func (s *Installation) Disable(name string) { s.setState(name, "DISABLED") }

// Enable enables a rule or schedule.
func (s *Installation) Enable(name string) { s.setState(name, "ENABLED") }

func (s *Installation) setState(name, state string) {
	s.Helper()
	s.Note("trigger %s is %s", name, state)
	s.EditTrigger(name, func(t accounttest.Object) { t["State"] = state })
}

// Reschedule changes the expression of a function's trigger, without a deployment of the function. A stack
// is deployed again, because its manifest has the expression too.
func (s *Installation) Reschedule(f *Function, expression string) {
	s.Helper()
	s.Note("trigger %s becomes %s", f.Name, expression)
	f.Schedule = expression
	if f.Runtime == GoStack {
		s.deployInStack(f)
		return
	}

	s.EditTrigger(f.Name, func(t accounttest.Object) { t["ScheduleExpression"] = expression })
}

// DeleteTrigger deletes a rule or schedule. [Installation.Deploy] creates a function's trigger again.
func (s *Installation) DeleteTrigger(name string) {
	s.Note("trigger %s is deleted", name)
	s.Account.Edit(func() {
		delete(s.Account.Rules, name)
		delete(s.Account.Schedules, name)
	})
}
