package observer_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/ops/status"
	"github.com/solotick/solotick/internal/repo/seed"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton"
)

// TestMissedTickProperties runs an adopted function and a catch-up job through failures, undelivered ticks,
// table outages, pauses, manual runs and reruns. Events arrive late, twice and in any order. Half of
// the plans also lose events or change the schedule. After each step, it checks the output of status:
//
//   - No completed tick is missed, unless the event of its rerun is lost or still on the bus. If a
//     rule that is due every minute slips into the next minute, a real miss can be off by one. That also
//     applies until a check has seen that rule's edit. A manual run proves nothing if another schedule
//     of the job would have been due between the covered tick and the run.
//   - Only due times of the current or an earlier schedule are missed, and the catch-up job has none. During a pause,
//     a replaced schedule applies until a check has seen the edit. After an edit to every minute, an earlier tick
//     that slipped into the next minute can be listed again under that minute. After any two edits, that is
//     also allowed if the tick has failed.
//   - With an unchanged schedule and no lost events, every due time after the first completion is
//     completed, covered, within its grace period, missed or overdue.
//   - With no lost events, a failed tick that a later tick has passed is missed, once a check has seen any edit.
//     Plans with edits exempt two cases of health/ledger_edit.go: the failure is still on the bus at the next
//     completion, or two schedules deliver ticks in one minute.
//   - Alerts that report only missed ticks are a day apart.
//
// To repeat a plan, set TEST_SEED=N and pass -run 'MissedTickProperties/^N$'.
func TestMissedTickProperties(t *testing.T) {
	slow.SkipIfRace(t)
	t.Parallel()
	first := seed.First(t)
	for i := range uint64(seed.Cases(t, 12)) {
		t.Run(fmt.Sprint(first+i), func(t *testing.T) {
			t.Parallel()
			runMissedTrial(t, first+i, missedTrial{})
		})
	}
}

// In this plan, a failed tick slips into the next minute, and is still the last run after an edit to every minute.
func TestCheckAfterEditListsLastFailureOnce(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	runMissedTrial(t, 239, missedTrial{noDuplicates: true})
}

func runMissedTrial(t *testing.T, n uint64, r missedTrial) {
	t.Helper()
	r.rng = rand.New(rand.NewPCG(n, 0))
	r.rate = n%2 == 0
	r.loses = n/2%4 == 1
	r.reschedules = n/2%4 == 3

	inMonitoring(t, func(f *stepped) {
		r.stepped = f
		r.run()
	})
}

type missedTrial struct {
	*stepped
	rng                      *rand.Rand
	rate, loses, reschedules bool
	noDuplicates             bool // not even of the ticks in doubled

	period   time.Duration
	second   time.Duration // the second of the minute at which the trigger usually fires
	dues     []time.Time   // of the current schedule
	earlier  []time.Time   // of earlier schedules, or before the first delivery
	slipped  []time.Time   // the due times whose triggers fired in the next minute
	observed time.Duration // the period that the last check saw
	assumed  []time.Time   // the due times that a replaced schedule would have had until a check saw the edit
	doubled  []time.Time   // the due times that slipped before an edit to every minute
	jobs     []*trialJob
	noticed  time.Time // the last alert that reported only missed ticks

	twoEditsAgo []time.Time // the due times from before the last two edits
}

// trialJob records what really happened to a job's due times.
type trialJob struct {
	catalog.Job
	first    time.Time          // the first due time that was completed
	done     map[time.Time]bool // completed or covered
	failed   []time.Time        // the due times whose delivery failed in the handler
	unproven map[time.Time]bool // completed by a rerun whose event was lost, or by an ambiguous manual run
	// shifted has the due times that completed in the next minute, right after a due time that did not.
	// No record shows which of the two is missing.
	shifted map[time.Time]bool
	manual  map[time.Time]time.Time // the ticks of manual runs, by the due time that each covered
	resume  func()
}

func (r *missedTrial) run() {
	r.Account.Adopted("adopted")
	r.Account.Go("native", `{"name":"native","timeout":"30s","lease":"5s"}`)
	r.second = pick(r.rng, 5*second, 30*second, 58*second)
	r.setSchedule()
	r.check()
	r.observed = r.period
	for _, name := range []string{"adopted", "native"} {
		r.jobs = append(r.jobs, &trialJob{
			Job: r.job(name), done: map[time.Time]bool{}, unproven: map[time.Time]bool{},
			shifted: map[time.Time]bool{}, manual: map[time.Time]time.Time{},
		})
	}
	r.held, r.Copies = true, r.unreliableCopies
	due, nextCheck, missed := night, night, 0
	notDue := time.Now() // the newest time that cannot have been due
	// A rate starts when its rule is created, so it can also fire later in the current minute.
	if r.rate {
		notDue = notDue.Add(-r.second)
	}
	for undelivered := night.Add(-r.period); undelivered.After(notDue); undelivered = undelivered.Add(-r.period) {
		r.earlier = append(r.earlier, undelivered)
	}
	for step := range 30 {
		r.dues = append(r.dues, due)
		r.deliver(due)
		if r.reschedules && step%10 == 9 {
			r.editSchedule(due, nextCheck)
		}
		next := due.Add(r.period)
		if !r.rate {
			next = due.Truncate(r.period).Add(r.period)
		}
		time.Sleep(max(time.Until(next)-2*minute, 0) / 2)
		r.operate(pick(r.rng, r.jobs...))
		if r.rng.IntN(4) > 0 {
			r.rng.Shuffle(len(r.Held), func(a, b int) { r.Held[a], r.Held[b] = r.Held[b], r.Held[a] })
			r.Must(r.DeliverHeld())
		}
		if !time.Now().Before(nextCheck) {
			nextCheck = time.Now().Add(10 * minute)
			r.checkAlerts()
			r.observed = r.period
		}
		missed = max(missed, r.checkStatus())
		due = next
	}
	r.Logf("period %s, up to %d missed ticks", r.period, missed)
}

func (r *missedTrial) setSchedule() {
	old := r.period
	for r.period == old {
		r.period = pick(r.rng, minute, 5*minute, 20*minute, 30*minute)
	}
	expression := fmt.Sprintf("cron(0/%.0f * * * ? *)", r.period.Minutes())
	if r.rate {
		expression = fmt.Sprintf("rate(%.0f minutes)", r.period.Minutes())
	}
	r.Account.Rule("adopted", expression, "adopted", "")
	r.Account.Rule("native", expression, "native", "")
	r.earlier, r.dues = append(r.earlier, r.dues...), nil
}

// editSchedule replaces the schedule after one of its due times.
func (r *missedTrial) editSchedule(due, nextCheck time.Time) {
	replaced := r.period
	r.twoEditsAgo = slices.Clone(r.earlier)
	r.setSchedule()

	for d := due.Add(replaced); d.Before(nextCheck.Add(r.period)); d = d.Add(replaced) {
		r.assumed = append(r.assumed, d)
	}
	r.doubtManualRuns(r.jobs[0], r.period)
	if r.period == minute {
		r.doubled = slices.Clone(r.slipped)
	}
}

// doubtManualRuns marks the due times that their manual runs would not have covered under another period.
func (r *missedTrial) doubtManualRuns(j *trialJob, period time.Duration) {
	for due, tick := range j.manual {
		next := due.Truncate(period).Add(period)
		if r.rate {
			next = due.Add(period - minute) // a rate's tick can be a minute early
		}
		if !tick.Before(next) {
			j.unproven[due.Add(r.second)] = true
		}
	}
}

func (r *missedTrial) unreliableCopies(d events.Detail) int {
	if !r.loses || r.rng.IntN(5) > 0 {
		return pick(r.rng, 1, 1, 1, 2)
	}
	if run, is := d.(events.RunEnded); is && run.Forced && run.Job == r.jobs[0].Spec.Name {
		r.jobs[0].unproven[run.Tick] = true
	}
	return 0
}

// deliver fires both triggers. They can be a few seconds late, but a trigger that fires every minute
// stays within its minute unless events are lost, because a missed tick is then ambiguous.
func (r *missedTrial) deliver(due time.Time) {
	late := r.second + time.Duration(r.rng.IntN(6))*second
	if r.period == minute && !r.loses {
		late = min(late, 59*second)
	}
	if late >= minute {
		r.slipped = append(r.slipped, due)
	}

	time.Sleep(time.Until(due.Add(late)))
	if r.rng.IntN(10) == 0 {
		defer r.DB.Inject(dynamotest.Fault{Kind: dynamotest.FaultError, Code: "ResourceNotFoundException", Count: -1})()
		defer func() {
			r.flush()
			if r.Observer.Handle(r.Context(), json.RawMessage(`{"overdue":[]}`)) == nil {
				r.Error("a check succeeded without the table")
			}
		}()
	}
	for _, j := range r.jobs {
		if r.rng.IntN(8) == 0 {
			continue
		}
		outcome := r.invoke(j.Job, events.Tick{Time: due.Add(late)}, pick(r.rng, nil, nil, nil, errExport))
		if outcome == singleton.Failed {
			j.failed = append(j.failed, due)
		}
		if outcome == singleton.Completed {
			j.shifted[due] = min(r.period, r.observed) == minute && late >= minute && !j.done[due.Add(-minute)]
			r.completed(j, due)
		}
	}
}

// completed records an unforced completion. A catch-up job's run also covers all earlier due times.
func (r *missedTrial) completed(j *trialJob, due time.Time) {
	if j.first.IsZero() {
		j.first = due
	}
	if r.reschedules {
		j.failed = slices.DeleteFunc(j.failed, func(failed time.Time) bool { return r.onBus(j, failed) })
	}
	for _, d := range r.dues {
		j.done[d] = j.done[d] || d.Equal(due) || (j.CatchesUp() && d.Before(due))
	}
}

// onBus reports whether an event of a due time has not reached the observer.
func (r *missedTrial) onBus(j *trialJob, due time.Time) bool {
	return slices.ContainsFunc(r.Held, func(event []byte) bool {
		e, err := events.DecodeOutbound(event)
		return err == nil && e.Detail.About().Job == j.Spec.Name && e.Detail.About().Tick.Sub(due.Add(r.second)).Abs() < 10*second
	})
}

// sharesMinute reports whether a slip has put a due time's tick into one minute with another due time's tick.
func (r *missedTrial) sharesMinute(due time.Time) bool {
	nextMinuteDue := slices.ContainsFunc(slices.Concat(r.earlier, r.dues), due.Add(minute).Equal)
	return slices.ContainsFunc(r.doubled, due.Add(-minute).Equal) || (nextMinuteDue && slices.ContainsFunc(r.doubled, due.Equal))
}

func (r *missedTrial) operate(j *trialJob) {
	if j.resume != nil {
		j.resume()
		j.resume = nil
		return
	}
	switch n := r.rng.IntN(8); {
	case len(r.dues) == 0 || j.first.IsZero():
	case n == 0:
		j.resume = r.pause(j.Job, pick(r.rng, 0, 2*r.period))
	case n == 1 && r.period > minute:
		if r.runManually(j.Job, time.Now().Truncate(second), false, nil) == singleton.Completed {
			due := r.dues[len(r.dues)-1]
			if !j.done[due] {
				j.manual[due] = time.Now()
				r.doubtManualRuns(j, r.observed)
			}
			r.completed(j, due)
		}
	case n <= 3: // like the CLI, force only a tick that is not newer than the last completed one
		lock, err := r.controls.Look(r.Context(), j.Spec.Name)
		r.Must(err)
		due := pick(r.rng, r.dues...)
		if tick := due.Add(r.second); tick.Before(lock.Tick) && r.runManually(j.Job, tick, true, pick(r.rng, nil, nil, errExport)) == singleton.Completed {
			j.done[due] = true
		}
	}
}

func (r *missedTrial) checkAlerts() {
	for _, m := range r.check() {
		if !strings.HasSuffix(m.Subject, "missed ticks") {
			continue
		}
		if !strings.Contains(m.Subject, "adopted") || time.Since(r.noticed) < day {
			r.Errorf("at %s: unexpected alert %s", elapsed(), m.Text)
		}
		r.noticed = time.Now()
	}
}

// checkStatus returns the number of missed ticks.
func (r *missedTrial) checkStatus() (missed int) {
	c, jobs := r.Client()
	all, _, err := status.Read(r.Context(), c, jobs)
	r.Must(err)
	for i, j := range r.jobs {
		r.checkFailures(j, all[i])
		reported, _ := health.CountMissed(all[i].Missed)
		if matched := r.checkDueTimes(j, all[i]); matched != reported || (reported > 0 && j.CatchesUp()) {
			r.Fatalf("at %s: %s has %d missed ticks, of which %d were due: %v", elapsed(), j.Name(), reported, matched, all[i].Missed)
		}
		missed += reported
	}
	return missed
}

// checkFailures checks that no failed tick is hidden.
func (r *missedTrial) checkFailures(j *trialJob, status status.Status) {
	if j.CatchesUp() || r.loses || len(r.Held) > 0 || r.observed != r.period {
		return
	}

	for _, due := range j.failed {
		passed := due.Before(status.Done) && time.Since(due) > 4*minute
		if !passed || j.done[due] || r.sharesMinute(due) {
			continue
		}
		if !slices.ContainsFunc(status.Missed, func(m health.MissedTicks) bool { return r.lists(m, due) }) {
			r.Fatalf("at %s: the failed tick %s is hidden: missed %v", elapsed(), due, status.Missed)
		}
	}
}

// lists reports whether a range includes a due time. After a schedule edit, the observer may know only the minute
// in which an earlier tick was delivered. That minute stands for the due time, unless it was itself due.
func (r *missedTrial) lists(m health.MissedTicks, due time.Time) bool {
	// Includes also accepts any time between two due times of the range, such as a tick of another schedule.
	tick := due.Add(r.second)
	if m.Includes(tick) && m.Only(tick).Includes(tick) {
		return true
	}

	nextMinute := due.Add(minute)
	slippedBeforeEdit := slices.ContainsFunc(r.slipped, due.Equal) && slices.ContainsFunc(r.earlier, due.Equal)
	alsoDue := slices.ContainsFunc(slices.Concat(r.earlier, r.dues), nextMinute.Equal)
	return slippedBeforeEdit && !alsoDue && m.First.Equal(nextMinute)
}

// checkDueTimes returns how many due times the status reports as missed.
func (r *missedTrial) checkDueTimes(j *trialJob, status status.Status) (matched int) {
	// Around an edit, two due times can resemble one listed tick, which must count only once.
	used := make([]int, len(status.Missed))
	match := func(lists func(health.MissedTicks) bool) bool {
		for i, m := range status.Missed {
			if used[i] < m.Count && lists(m) {
				used[i]++
				matched++
				return true
			}
		}
		return false
	}

	for _, due := range slices.Concat(r.earlier, r.dues) {
		tick := due.Add(r.second)
		missed := match(func(m health.MissedTicks) bool { return r.lists(m, due) })
		rerunInFlight := slices.ContainsFunc(r.Held, func(event []byte) bool {
			e, err := events.DecodeOutbound(event)
			return err == nil && e.Detail.About().Tick.Equal(tick)
		})
		underOwnTime := slices.ContainsFunc(status.Missed, func(m health.MissedTicks) bool { return m.Includes(tick) })
		duplicate := !r.noDuplicates && !underOwnTime && slices.ContainsFunc(r.doubled, due.Equal)
		if missed && j.done[due] && !j.unproven[tick] && !j.shifted[due] && !rerunInFlight && !duplicate {
			r.Fatalf("at %s: %s completed %s, but missed %v", elapsed(), j.Name(), due, status.Missed)
		}
		if r.loses || r.reschedules || len(r.Held) > 0 || j.first.IsZero() || due.Before(j.first) {
			continue
		}
		open := due.After(status.Done)
		covered := j.done[due] || (open && j.CatchesUp()) // the next run covers it
		inGrace := time.Since(tick) <= j.RetryWindow+minute
		if !covered && !inGrace && !missed && (!open || !status.Overdue) {
			r.Fatalf("at %s: nothing reports tick %s of %s: done %s, missed %v", elapsed(), due, j.Name(), status.Done, status.Missed)
		}
	}

	for _, due := range r.assumed {
		match(func(m health.MissedTicks) bool { return m.Cause == health.CausePaused && r.lists(m, due) })
	}
	for _, due := range r.doubled {
		next := due.Add(minute)
		match(func(m health.MissedTicks) bool {
			return !r.noDuplicates && !next.Before(m.First) && !next.After(m.Last) && m.Only(next).First.Equal(next)
		})
	}
	for _, due := range r.slipped {
		if r.mayListFailureTwice(j, due) {
			match(func(m health.MissedTicks) bool { return isSlippedFailure(m, due) })
		}
	}
	return matched
}

// mayListFailureTwice reports whether a slipped tick can have the duplicate that health/ledger_edit.go documents
// for a second edit. This allows only an extra tick in the list, so checkFailures does not use it.
func (r *missedTrial) mayListFailureTwice(j *trialJob, due time.Time) bool {
	return slices.ContainsFunc(r.twoEditsAgo, due.Equal) && !j.done[due] && !r.noDuplicates
}

// isSlippedFailure reports whether a range is a single failure in the minute after a due time.
func isSlippedFailure(m health.MissedTicks, due time.Time) bool {
	return m.Cause == health.CauseFailed && m.Count == 1 && m.First.Truncate(minute).Equal(due.Add(minute))
}
