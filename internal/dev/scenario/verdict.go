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
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

// result is what the verdict on one job is based on.
type result interface {
	common() jobResult
	// checks returns the job's own checks: those that hold in any case, and those that hold
	// if all steps were run.
	checks() (always, complete []check)
	// summary prints what the tables show.
	summary(t *timeline)
}

// check calls fail for each thing that is wrong.
type (
	check    = func(fail failFunc)
	failFunc func(format string, args ...any)
)

// jobResult is what is known of every job.
type jobResult struct {
	job      string
	lock     control.State
	runs     []run           // in the order of their beginning
	calls    []endpoint.Call // of all functions
	expected []expectation
	failed   error // of the step that failed
}

func (r jobResult) common() jobResult { return r }

// run is a delivery with its name; see [runName].
type run struct {
	board.Run
	name string
}

func (s *scenario) jobResult(ctx context.Context) (r jobResult, err error) {
	r = jobResult{job: s.spec.Name, expected: s.expected, calls: s.calls.all(), failed: s.failed}
	for _, of := range s.Board.Since(0).Runs {
		if of.Job == s.spec.Name {
			r.runs = append(r.runs, run{of, runName(of, s.ticks)})
		}
	}
	r.lock, err = s.LockState(ctx, s.spec.Name)
	return r, err
}

// printVerdict prints what the tables and the target show, the checks that failed, and the
// verdict. It reports whether all checks passed.
func (t *timeline) printVerdict(results []result) bool {
	t.printf("\n")
	for _, r := range results {
		t.printf("%s\n", r.common().job)
		r.summary(t)
	}
	passed := true
	for _, r := range results {
		runChecks(r, func(format string, args ...any) {
			t.printf("failed check of %s: %s\n", r.common().job, fmt.Sprintf(format, args...))
			passed = false
		})
	}
	t.printf("verdict: %s\n", map[bool]string{true: "ok", false: "FAILED"}[passed])
	return passed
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

// runOf names the run that had a token; "": there is none.
func (r jobResult) runOf(token int64) string {
	for _, of := range r.runs {
		if of.Token == token && token != 0 {
			return of.name
		}
	}
	return ""
}

// checkOutcomes: every expected delivery ended as expected.
func (r jobResult) checkOutcomes(fail failFunc) {
	for _, e := range r.expected {
		var outcomes, names []string
		for _, d := range e.deliveries {
			of := run{name: "not delivered", Run: board.Run{Outcome: "without a delivery"}}
			if i := slices.IndexFunc(r.runs, func(of run) bool { return of.delivery() == d }); i >= 0 {
				of = r.runs[i]
			}
			outcomes, names = append(outcomes, cmp.Or(of.Outcome, "running")), append(names, of.name)
			if e.takeover && (of.Result == nil || of.Result.Takeover == nil) {
				fail("%s (%s): the result reports no takeover", e.what, of.name)
			}
			if lock := r.costOf(of).lock; e.requests != 0 && lock != e.requests {
				fail("%s (%s): %d requests for the lock, expected %d", e.what, of.name, lock, e.requests)
			}
		}
		slices.Sort(outcomes)
		if !slices.Equal(outcomes, e.outcomes) {
			fail("%s (%s): ended %s, expected %s", e.what, strings.Join(slices.Compact(names), ", "), strings.Join(outcomes, " and "), strings.Join(e.outcomes, " and "))
		}
	}
}

func (r run) delivery() delivery { return delivery{r.Request, r.Attempt} }

// checkUnexpected: no other delivery was made.
func (r jobResult) checkUnexpected(fail failFunc) {
	for _, of := range r.runs {
		if !slices.ContainsFunc(r.expected, func(e expectation) bool { return slices.Contains(e.deliveries, of.delivery()) }) {
			fail("%s was delivered once more than expected (attempt %d) and ended %s", of.name, of.Attempt, of.Outcome)
		}
	}
}

// checkLock: the lock is free and has the newest tick that a run completed.
func (r jobResult) checkLock(fail failFunc) {
	var newest int64
	for _, of := range r.runs {
		if of.Outcome == string(singleton.Completed) {
			newest = max(newest, of.Tick)
		}
	}
	if done := r.lock.Tick; done.IsZero() || done.UnixMilli() != newest {
		fail("the lock's item says that tick %s was completed last, and the newest completed run is of %s", clock(done), clock(time.UnixMilli(newest)))
	}
	if r.lock.Held() {
		fail("the lock is still held after the last run")
	}
}

// cost is how many requests a run sent to DynamoDB.
type cost struct{ lock, other int }

func (c *cost) add(other cost) { c.lock, c.other = c.lock+other.lock, c.other+other.other }

// costOf counts the requests that a run's process sent from the beginning of the run to that
// of its next one.
func (r jobResult) costOf(of run) (sum cost) {
	var next time.Time
	for _, other := range r.runs {
		if other.Caller == of.Caller && other.Handed.After(of.Handed) && (next.IsZero() || other.Handed.Before(next)) {
			next = other.Handed
		}
	}
	for _, c := range r.calls {
		switch {
		case c.Caller != of.Caller || c.Sent.Before(of.Handed) || !next.IsZero() && !c.Sent.Before(next):
		case c.OnLock:
			sum.lock++
		default:
			sum.other++
		}
	}
	return sum
}

// printCosts prints how many requests each run sent to DynamoDB, a table for each job.
func (t *timeline) printCosts(results []result) {
	t.printf("\nrequests to DynamoDB, counted at the endpoint (reported: what the run's own result says of the lock; ' marks Lambda's retry of a delivery)\n")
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
		t.printf("    %-48s %5d %9s %7d\n", "together", sum.lock, "", sum.other)
		all.add(sum)
	}
	if rest := calls - all.lock - all.other; rest > 0 {
		t.printf("  %d more that belong to no run\n", rest)
	}
}
