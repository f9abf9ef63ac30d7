package observer_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/repo/conflicts"
	"github.com/solotick/solotick/internal/repo/seed"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// TestRecoveryProperties runs random jobs through random faults in a simulated stack. It checks:
//
//   - Catch-up: after the faults end, the job catches up without an operator.
//   - No silence: if a lasting fault keeps the job from completing ticks, an alert names the cause.
//   - Each row is handled once, or is in a recorded gap. A forced rerun handles each row once more.
//   - A loop over items repeats only the row at which a run was interrupted, with the same
//     idempotency key. An alert lists each row that it skips.
//   - A write after Commit is rejected once the run's tick is closed.
//   - With tick order, no run overtakes an older tick that is waiting.
//   - The numbers of alerts and invocations are bounded.
//
// TestHandlerShapeProperties covers handlers that have code around their loop.
//
// To repeat a plan, set TEST_SEED=N and pass -run 'Properties/^N$'.
// Concurrent requests can be ordered differently, so a rare failure may need -count.
func TestRecoveryProperties(t *testing.T) {
	slow.SkipIfRace(t)
	t.Parallel()
	first := seed.First(t)
	for i := range uint64(seed.Cases(t, 16)) {
		t.Run(fmt.Sprint(first+i), func(t *testing.T) {
			t.Parallel()
			r := &trial{plan: drawPlan(first + i)}
			inStack(t, function{spec: r.spec, work: r.work, final: r.final, ordered: r.ordered}, r.simulate)
		})
	}
}

// plan is the random input of one simulation.
type plan struct {
	seed     uint64
	spec     job.Spec
	ordered  bool
	items    bool          // the job uses singleton.Items
	period   time.Duration // between ticks
	pageTime time.Duration

	chaos   troubleWindow // the time of the random steps
	steps   []step
	lasting troubleWindow // a single fault that outlasts every time limit, before or after the chaos
	calm    time.Duration // when the last fault has ended
}

type step struct {
	at time.Duration
	do func(*trial, *rand.Rand)
}

func below(rng *rand.Rand, limit time.Duration) time.Duration {
	return time.Duration(rng.Int64N(int64(limit)))
}

func drawPlan(seed uint64) plan {
	rng := rand.New(rand.NewPCG(seed, 0))
	p := plan{seed: seed, items: seed/8%2 == 1, period: pick(rng, 10*time.Minute, 20*time.Minute), pageTime: time.Second}
	p.spec = job.Spec{Timeout: 2 * time.Minute, Policy: pick(rng, job.SkipWhenAlive, job.SkipAtOnce, job.Wait, job.Queue)}
	troubles := []trouble{databaseDown, runsCrash, runsHang, initCrashes, scheduleDisabled, scheduleDeleted}
	switch seed % 8 { // consecutive seeds cover every kind of job
	case 0:
		p.ordered, p.period, p.spec.Policy, p.spec.Timeout = true, 2*time.Minute, job.Wait, 8*time.Minute
		fallthrough
	case 1:
		troubles = append(troubles, deliveriesLost)
	case 2, 3, 4:
		p.spec.Partitions = pick(rng, 1, 2, 3)
		fallthrough
	default:
		p.spec.FinishWithin, p.pageTime = pick(rng, 10*time.Minute, 25*time.Minute), 25*time.Second
		if !p.items {
			troubles = append(troubles, cursorEndless)
		}
	}
	p.spec.Schedule = fmt.Sprintf(pick(rng, "cron(0/%.0f * * * ? *)", "rate(%.0f minutes)"), p.period.Minutes())

	chaos, lasts := 40*time.Minute, p.silenceLimit()
	p.lasting.trouble = pick(rng, troubles...)
	if p.chaos.from = 0; rng.IntN(2) == 0 {
		p.lasting.from = below(rng, 2*p.period)
		p.chaos.from = p.lasting.from + lasts
	} else {
		p.lasting.from = chaos + stepTime
	}
	p.chaos.to, p.lasting.to = p.chaos.from+chaos, p.lasting.from+lasts
	p.calm = max(p.chaos.to+stepTime, p.lasting.to)
	actions := p.actions()
	for range 6 + rng.IntN(12) {
		p.steps = append(p.steps, step{p.chaos.from + below(rng, chaos), pick(rng, actions...)})
	}
	return p
}

// silenceLimit is how long a job may complete no tick without an alert. The first tick that is
// affected must come due and use up its time, and the observer must check the schedule.
func (p plan) silenceLimit() time.Duration {
	return p.period + 2*overdue.RetryWindow(p.spec, 0) + p.spec.FinishWithin + 12*time.Minute
}

// random returns a generator that depends only on the seed, the time and the salt. The order in
// which goroutines call it therefore does not matter.
func (p plan) random(salt int) *rand.Rand {
	return rand.New(rand.NewPCG(p.seed, uint64(elapsed())+uint64(salt)))
}

func (p plan) inChaos() bool { return p.chaos.from <= elapsed() && elapsed() < p.chaos.to }

// trial runs one plan.
type trial struct {
	plan
	*stack
	held   *conflicts.Transactions
	called sync.Map // the processes that have called a handler
	ledger
}

func (r *trial) simulate(s *stack) {
	t := s.T
	r.stack = s
	r.held = conflicts.Block(s.DB, 200*time.Millisecond)
	s.Edit(func() { s.Transit = r.unreliableTransit })
	s.Note("%+v, chaos %v, lasting fault %v", r.spec, r.chaos, r.lasting)
	s.suffer(r.lasting.trouble, r.lasting.from, r.lasting.to)
	var steps sync.WaitGroup
	for i, step := range r.steps {
		steps.Go(func() {
			until(step.at)
			step.do(r, r.random(i))
		})
	}
	until(r.lasting.to - time.Second)
	r.checkNoSilence(t)
	steps.Wait()
	if elapsed() > r.calm {
		t.Fatalf("the steps ended at %s, but must end by %s", elapsed(), r.calm)
	}
	until(r.calm)
	last := r.checkCatchUp(t)
	r.checkAlerts(t)
	r.checkInvocations(t)
	r.checkData(t, last)
	if r.items {
		r.checkSkipsReported(t, last)
	}
	t.Logf("%s; %d invocations, %d alerts, %d conflicts", r.lasting.trouble, len(r.invokedSince(0)), len(r.alertsSince(0)), r.held.Rejected())
}

// alertsSince omits the alerts about errors after Commit, and about a skip whose event was lost. They
// change no state, so no recovery follows.
func (r *trial) alertsSince(at time.Duration) []sentAlert {
	return slices.DeleteFunc(r.stack.alertsSince(at), func(a sentAlert) bool {
		return strings.HasSuffix(a.subject, "dropped data") || (strings.HasSuffix(a.subject, "despite an error") && strings.Contains(a.text, "failed after Commit"))
	})
}

func (r *trial) problemsSince(at time.Duration) []sentAlert {
	return slices.DeleteFunc(r.alertsSince(at), sentAlert.recovery)
}

// checkNoSilence runs at the end of the lasting fault.
func (r *trial) checkNoSilence(t *testing.T) {
	t.Helper()
	all, during := r.alertsSince(-day), r.problemsSince(r.lasting.from)
	if len(all) == 0 || all[len(all)-1].recovery() {
		t.Errorf("%s since %s, but the operator has no open alert: %v", r.lasting.trouble, r.lasting.from, all)
		return
	}
	// After the chaos, an alert about one of its faults may still be open. It is not repeated.
	if r.lasting.from > r.chaos.from && (len(during) == 0 || during[len(during)-1].at < r.lasting.from+r.period+5*time.Minute) {
		return
	}
	open := len(all) // that alert can also have the same cause as the lasting fault
	for open > 0 && !all[open-1].recovery() {
		open--
	}
	if !slices.ContainsFunc(slices.Concat(during, all[open:]), func(a sentAlert) bool { return a.names(r.lasting.trouble) }) {
		t.Errorf("%s since %s, but no alert names that cause: %v", r.lasting.trouble, r.lasting.from, all)
	}
}

// checkCatchUp waits for the first tick after the faults, and returns it.
func (r *trial) checkCatchUp(t *testing.T) time.Duration {
	t.Helper()
	// The slack covers a dead holder's lease, one retry delay, and runs that open and close ticks.
	const slack = 8 * time.Minute
	tick := r.calm.Truncate(r.period) + r.period
	until(tick)
	deadline, work := tick, r.workTime(tick-max(r.Completed(jobName).Sub(night), -rowsBefore))
	// Each tick grants one FinishWithin period. A backlog may need more than one.
	for within := r.spec.FinishWithin; within > 0 && within < r.period && work+slack/4 > within; deadline += r.period {
		work += r.workTime(r.period) - within
	}
	if deadline += max(work, 0) + slack; !r.completes(tick, deadline) {
		t.Fatalf("the faults ended at %s, but tick %s is not completed at %s: %+v", r.calm, tick, deadline, r.look().Chain)
	}
	return tick
}

// checkAlerts waits for the job to be reported as recovered, and then limits the number of alerts.
func (r *trial) checkAlerts(t *testing.T) {
	t.Helper()
	caughtUp := elapsed()
	recovered := func() bool {
		all := r.alertsSince(-day)
		return len(all) > 0 && all[len(all)-1].recovery()
	}
	if !eventually(caughtUp+75*time.Minute, recovered) {
		t.Errorf("the job caught up at %s, but is not reported as recovered: %v", caughtUp, r.alertsSince(-day))
	}
	if late := r.problemsSince(caughtUp + time.Second); len(late) > 0 {
		t.Errorf("the job caught up at %s, but caused more alerts: %v", caughtUp, late)
	}
	all, began, recoveries := r.alertsSince(-day), 0, 0
	var actions []time.Duration
	r.locked(func() { actions = slices.Clone(r.intervened) })
	used := make([]int, len(actions))
	// An action counts from the start of the reported problem, which is this long before its alert at most.
	alertDelay := r.period + overdue.RetryWindow(r.spec, 0) + overdue.Every
	for i, a := range all {
		incident := all[began:i]
		if a.reminder() { // no trial lasts for a day
			t.Errorf("alert %d is an early reminder: %v", i, all)
		}
		if a.relapse() {
			if slices.ContainsFunc(all[:i], sentAlert.relapse) {
				t.Errorf("alert %d reports the second relapse of a day: %v", i, all)
			}
			if len(incident) == 0 || !a.completed.After(all[i-1].completed) {
				t.Errorf("alert %d reports a relapse without an open incident or a completed tick: %v", i, all)
			}
			continue
		}
		if !a.recovery() {
			// Only an alert about the schedule or an operator's action allows "failing" and "overdue" to be
			// sent again.
			for _, earlier := range slices.Backward(incident) {
				if n := slices.IndexFunc(actions, func(at time.Duration) bool { return at > earlier.at-alertDelay && at < a.at }); n >= 0 && earlier.subject == a.subject {
					// An action allows each of the two alerts once.
					if used[n]++; used[n] == 2 {
						actions, used = slices.Delete(actions, n, n+1), slices.Delete(used, n, n+1)
					}
					break
				}
				if earlier.subject == a.subject {
					t.Errorf("alert %d repeats an earlier alert: %v", i, all)
				}
				if a.disabled() || earlier.disabled() {
					break
				}
			}
			continue
		}
		if recoveries++; len(incident) == 0 || recoveries > 1 && a.at-all[i-1].at < time.Hour-time.Minute {
			t.Errorf("alert %d reports a recovery too soon after the last alert: %v", i, all)
		}
		if slices.ContainsFunc(incident, func(p sentAlert) bool { return p.overdue() && !a.completed.After(p.completed) }) {
			t.Errorf("alert %d reports a recovery, but no tick was completed since the job was overdue: %v", i, all)
		}
		began = i + 1
	}
	off := 0
	r.locked(func() {
		off = len(slices.DeleteFunc(slices.Clone(r.troubles), func(w troubleWindow) bool { return w.trouble != scheduleDisabled && w.trouble != scheduleDeleted }))
	})
	if n := len(slices.DeleteFunc(all, func(a sentAlert) bool { return !a.disabled() })); n > off {
		t.Errorf("the schedule was turned off %d times, but %d alerts report that", off, n)
	}
}

// checkInvocations limits the invocations that the observer sends without a reason.
func (r *trial) checkInvocations(t *testing.T) {
	t.Helper()
	continuations := func(from, to time.Duration) (n int) {
		for _, inv := range r.invokedSince(from) {
			if arrival(inv) < to && inv.Tick.Source == events.KindContinuation {
				n++
			}
		}
		return n
	}
	total := continuations(0, elapsed())
	if r.spec.FinishWithin == 0 && total > 0 {
		t.Errorf("a job without FinishWithin got %d continuations", total)
	}
	locks, ticks := 1, func(d time.Duration) int { return int(d/r.period) + 1 }
	if r.spec.Partitions > 0 {
		locks += maxPartitions
	}
	// Each handler call that made progress, each tick and each step justifies one invocation of a
	// lock. So does each check during the faults. Lambda repeats some invocations in the chaos.
	if limit := 2*int(r.progressed.Load()) + locks*(ticks(elapsed())+len(r.steps)+int(r.calm/time.Minute)); total > limit {
		t.Errorf("the job got %d continuations, want at most %d", total, limit)
	}
	if r.lasting.trouble != cursorEndless { // without progress, the delay doubles up to a sixth of FinishWithin
		lasts := r.lasting.to - r.lasting.from
		limit := max(locks-1, 1)*(int(lasts/max(r.spec.FinishWithin/6, time.Minute))+ticks(lasts)+4) + 1
		if n := continuations(r.lasting.from, r.lasting.to); n > limit {
			t.Errorf("the job got %d continuations during the lasting fault, want at most %d", n, limit)
		}
	}
}
