package scenario

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/solotick/solotick/internal/dev/endpoint"
	"github.com/solotick/solotick/internal/dev/playground/board"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton"
)

// result holds the runs and data of one job, which the demo checks after the last step.
type result interface {
	common() jobResult
	// checks returns the checks that always apply, and the checks that apply only if all steps
	// ran.
	checks() (always, complete []check)
	// summary describes the resulting data.
	summary(t *timeline)
}

// check calls the fail function for each violation.
type (
	check    = func(fail failFunc)
	failFunc func(format string, args ...any)
)

// jobResult holds what the demo records for every job, such as its runs and DynamoDB requests.
type jobResult struct {
	job      string
	lock     control.State
	runs     []run           // in start order
	calls    []endpoint.Call // DynamoDB requests from all jobs
	expected []expectation
	steps    []stepResult
	failed   error // the failed step's error, if any
}

func (r jobResult) common() jobResult { return r }

// run is one invocation of a job, with a display name such as T1; see [runName].
type run struct {
	board.Run
	name string
}

func (s *scenario) jobResult(ctx context.Context) (r jobResult, err error) {
	r = jobResult{job: s.spec.Name, expected: s.expected, steps: s.executed, calls: s.calls.all(), failed: s.failed}
	for _, of := range s.Board.Since(0).Runs {
		if of.Job == s.spec.Name {
			r.runs = append(r.runs, run{of, runName(of, s.ticks)})
		}
	}
	r.lock, err = s.LockState(ctx, s.spec.Name)
	return r, err
}

// printVerdict prints each job's steps and data, the failed checks, and the verdict. It
// reports whether all checks passed.
func (t *timeline) printVerdict(results []result) bool {
	for _, r := range results {
		t.printSteps(r.common())
		r.summary(t)
	}
	t.printf("\n")
	passed := true
	for _, r := range results {
		runChecks(r, func(format string, args ...any) {
			t.printf("failed check of %s: %s\n", r.common().job, fmt.Sprintf(format, args...))
			passed = false
		})
	}
	verdict := "FAILED"
	if passed {
		verdict = "ok"
	}
	t.printf("verdict: %s\n", verdict)
	return passed
}

// printSteps prints the observed outcomes of each step's runs.
func (t *timeline) printSteps(r jobResult) {
	t.printf("\n%s\n", r.job)
	for _, step := range r.steps {
		var outcomes []string
		for _, concurrent := range step.deliveries {
			outcomes = append(outcomes, r.outcomesOf(concurrent)...)
		}
		t.printf("  %-45s %s\n", step.title, strings.Join(outcomes, ", "))
	}
}

// outcomesOf returns the outcomes of concurrent deliveries. They are sorted, because any of the runs can win.
func (r jobResult) outcomesOf(concurrent []delivery) []string {
	var outcomes []string
	for _, d := range concurrent {
		outcomes = append(outcomes, cmp.Or(r.runFor(d).Outcome, "running"))
	}
	slices.Sort(outcomes)
	return outcomes
}

// runFor returns a delivery's run, or a placeholder if there was none.
func (r jobResult) runFor(d delivery) run {
	if i := slices.IndexFunc(r.runs, func(of run) bool { return of.delivery() == d }); i >= 0 {
		return r.runs[i]
	}
	return run{name: "not delivered", Run: board.Run{Outcome: "missing"}}
}

func runChecks(r result, fail failFunc) {
	common := r.common()
	all, complete := r.checks()
	all = append(all, common.checkOutcomes)
	if common.failed == nil {
		all = slices.Concat(all, []check{common.checkUnexpected}, complete, []check{common.checkLock})
	} else {
		fail("%v", common.failed)
	}
	for _, check := range all {
		check(fail)
	}
}

func (r jobResult) tokenName(token int64) string {
	return fmt.Sprintf("token %d (%s)", token, cmp.Or(r.runOf(token), "no known run"))
}

// runOf returns the name of the run that held a token, or "" if no run did.
func (r jobResult) runOf(token int64) string {
	for _, of := range r.runs {
		if of.Token == token && token != 0 {
			return of.name
		}
	}
	return ""
}

// checkOutcomes verifies the outcome of every expected delivery.
func (r jobResult) checkOutcomes(fail failFunc) {
	for _, e := range r.expected {
		var names []string
		for _, d := range e.deliveries {
			of := r.runFor(d)
			names = append(names, of.name)
			if e.takeover && (of.Result == nil || of.Result.Takeover == nil) {
				fail("%s (%s): the result reports no takeover", e.what, of.name)
			}
			if lock := r.costOf(of).lock; e.requests != 0 && lock != e.requests {
				fail("%s (%s): the run made %d lock requests, but should have made %d", e.what, of.name, lock, e.requests)
			}
		}
		if outcomes := r.outcomesOf(e.deliveries); !slices.Equal(outcomes, e.outcomes) {
			fail("%s (%s): the outcome was %s, but should have been %s", e.what, strings.Join(slices.Compact(names), ", "), strings.Join(outcomes, " and "), strings.Join(e.outcomes, " and "))
		}
	}
}

func (r run) delivery() delivery { return delivery{r.Request, r.Attempt} }

// checkUnexpected verifies that every run was started by one of the scenario's steps.
func (r jobResult) checkUnexpected(fail failFunc) {
	for _, of := range r.runs {
		if !slices.ContainsFunc(r.expected, func(e expectation) bool { return slices.Contains(e.deliveries, of.delivery()) }) {
			fail("unexpected delivery %s (attempt %d) with outcome %s", of.name, of.Attempt, of.Outcome)
		}
	}
}

// checkLock verifies that the lock is free and records the latest completed tick.
func (r jobResult) checkLock(fail failFunc) {
	var newest int64
	for _, of := range r.runs {
		if of.Outcome == string(singleton.Completed) {
			newest = max(newest, of.Tick)
		}
	}
	if done := r.lock.Tick; done.IsZero() || done.UnixMilli() != newest {
		fail("the lock records tick %s as completed, but the latest completed run had tick %s", clock(done), clock(time.UnixMilli(newest)))
	}
	if r.lock.Held() {
		fail("the lock is still held after the last run")
	}
}

// cost counts a run's DynamoDB requests.
type cost struct{ lock, other int }

func (c *cost) add(other cost) {
	c.lock += other.lock
	c.other += other.other
}

// costOf counts the requests that a process sent between the start of this run and the start
// of its next run.
func (r jobResult) costOf(of run) (sum cost) {
	var next time.Time
	for _, other := range r.runs {
		if other.Caller == of.Caller && other.Delivered.After(of.Delivered) && (next.IsZero() || other.Delivered.Before(next)) {
			next = other.Delivered
		}
	}
	for _, c := range r.calls {
		inLaterRun := !next.IsZero() && !c.Sent.Before(next)
		switch {
		case c.Caller != of.Caller || c.Sent.Before(of.Delivered) || inLaterRun:
		case c.OnLock:
			sum.lock++
		default:
			sum.other++
		}
	}
	return sum
}

// printCosts prints each run's request counts, grouped by job.
func (t *timeline) printCosts(results []result) {
	t.printf("\nDynamoDB requests at the endpoint (reported: lock requests according to the run; ' marks a Lambda retry)\n")
	var all cost
	calls := 0
	for _, of := range results {
		r := of.common()
		calls = len(r.calls)
		var sum cost
		t.printf("  %-16s %-9s %-10s %-12s %5s %9s %7s\n", r.job, "due", "process", "outcome", "lock", "reported", "others")
		for _, of := range r.runs {
			reported := "-"
			if of.Result != nil {
				reported = fmt.Sprint(of.Result.Requests)
			}
			c := r.costOf(of)
			sum.add(c)
			t.printf("    %-14s %-9s %-10s %-12s %5d %9s %7d\n", of.name, clock(time.UnixMilli(of.Tick)), board.NumberOf(of.Environment), of.Outcome, c.lock, reported, c.other)
		}
		t.printf("    %-48s %5d %9s %7d\n", "total", sum.lock, "", sum.other)
		all.add(sum)
	}
	if rest := calls - all.lock - all.other; rest > 0 {
		t.printf("  requests outside any run: %d\n", rest)
	}
}
