package scenario

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/functions/orders"
	"github.com/solotick/solotick/internal/dev/endpoint"
	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/dev/playground/board"
	"github.com/solotick/solotick/lockkit/singleton"
)

// reportScenario tests nightly-report, which checkpoints each page and commits at the end.
type reportScenario struct {
	*scenario
	sales []sale
}

// sale is an order that the reports count. Each total is a different power of two, so a
// report's sum identifies the orders that it includes.
type sale struct {
	id    string
	at    time.Time
	total int64
}

func setUpReport(of *scenario) {
	s := &reportScenario{scenario: of}
	s.variables = map[string]string{"SOLOTICK_ORDERS_TABLE": s.tables.sales, "SOLOTICK_REPORTS_TABLE": s.tables.reports}
	finishesEarlier := expect("the next tick, which takes over and finishes the earlier tick", singleton.Queued)
	finishesEarlier.takeover = true
	s.steps = []step{
		{"two normal ticks", []action{s.sell(1, 3), s.runNormally(1), s.sell(2, 3), s.runNormally(2)}},
		{"kill -9 between pages, continuation", []action{
			s.sell(3, 2*pageSize+2), s.killBetweenPages(3), s.continuation(true),
		}},
		{"kill -9 between pages, then the next tick", []action{
			s.sell(4, 2*pageSize+2), s.sell(5, 3), s.killBetweenPages(4), s.run(5, finishesEarlier), s.continuation(false),
		}},
	}
	s.collect = s.collectReports
}

// killBetweenPages returns an action that kills a run after it has checkpointed the first page
// of orders, while it is querying the second page.
func (s *reportScenario) killBetweenPages(tick int) action {
	stores := func(c endpoint.Call) bool { return c.Operation == "TransactWriteItems" && c.Lock == s.spec.Name }
	return s.kill(tick, "the request for the second page", s.holdRequest(queryAfter(stores)))
}

// sell inserts n orders for a tick's report.
func (s *reportScenario) sell(tick, n int) action {
	return func(ctx context.Context) error {
		for i := range n {
			order := sale{
				id: fmt.Sprintf("sale-%d%c", tick, 'a'+i), total: 1 << len(s.sales),
				at: s.ticks[tick-1].Add(-orders.SettleTime - time.Duration(i)*10*time.Second),
			}
			if err := s.putOrder(ctx, s.tables.sales, order.id, order.at, order.total); err != nil {
				return err
			}
			s.sales = append(s.sales, order)
		}
		s.tracef("placed %d orders for the report of T%d", n, tick)
		return nil
	}
}

type reportResult struct {
	jobResult
	sales   []sale
	reports []orders.Report // sorted by UpTo
	counted map[int64]counted
}

// counted holds the order counts that a run logged at its start and at its last checkpoint.
type counted struct{ before, stored int64 }

// readCounted returns the order counts that each run logged, keyed by the run's fencing token.
func readCounted(events []lambda.Event) map[int64]counted {
	all := map[int64]counted{}
	for _, e := range events {
		var l struct {
			Message       string
			Token, Orders int64
		}
		if e.Kind != lambda.EventLog || json.Unmarshal([]byte(e.Line), &l) != nil {
			continue
		}
		switch c, started := all[l.Token]; l.Message {
		case "report started":
			if !started { // keep the first report: a run can finish an old tick and then start a new one
				all[l.Token] = counted{before: l.Orders, stored: l.Orders}
			}
		case "page counted":
			c.stored = l.Orders
			all[l.Token] = c
		}
	}
	return all
}

func (s *reportScenario) collectReports(ctx context.Context, common jobResult) (result, error) {
	r := reportResult{jobResult: common, sales: s.sales, counted: readCounted(s.events.all())}
	err := s.scan(ctx, s.tables.reports, func(item map[string]types.AttributeValue) error {
		report, err := orders.ReadReport(item)
		r.reports = append(r.reports, report)
		return err
	})
	slices.SortFunc(r.reports, func(a, b orders.Report) int { return a.UpTo.Compare(b.UpTo) })
	return r, err
}

func (r reportResult) checks() (always, complete []check) {
	return []check{r.checkReports}, []check{r.checkAllReported, r.checkContinued}
}

// checkReports verifies that reports are contiguous, come from known runs, and count each
// order in their interval once.
func (r reportResult) checkReports(fail failFunc) {
	for i, report := range r.reports {
		var n, total int64
		for _, s := range r.sales {
			if s.belongsTo(report) {
				n, total = n+1, total+s.total
			}
		}
		if report.Orders != n || report.Total != total {
			fail("the report for %s has %d orders totaling %d cents, but should have %d orders totaling %d cents", clock(report.Tick), report.Orders, report.Total, n, total)
		}
		if r.runOf(report.Token) == "" {
			fail("the report for %s was written with unknown token %d", clock(report.Tick), report.Token)
		}
		if i > 0 && !report.After.Equal(r.reports[i-1].UpTo) {
			fail("the report for %s starts at %s, but the previous report ends at %s", clock(report.Tick), clock(report.After), clock(r.reports[i-1].UpTo))
		}
	}
}

func (s sale) belongsTo(r orders.Report) bool { return s.at.After(r.After) && !s.at.After(r.UpTo) }

// checkAllReported verifies that each completed tick has a report and each order is in exactly
// one.
func (r reportResult) checkAllReported(fail failFunc) {
	for _, of := range r.runs {
		if of.Outcome == string(singleton.Completed) && !slices.ContainsFunc(r.reports, func(report orders.Report) bool { return report.Tick.UnixMilli() == of.Tick }) {
			fail("%s completed but has no report", of.name)
		}
	}
	for _, s := range r.sales {
		if n := r.reportsOf(s); n != 1 {
			fail("%s is in %d reports, but should be in exactly one", s.id, n)
		}
	}
}

func (r reportResult) reportsOf(s sale) (n int) {
	for _, report := range r.reports {
		if s.belongsTo(report) {
			n++
		}
	}
	return n
}

// checkContinued verifies that each killed run's successor resumed from its checkpoint.
func (r reportResult) checkContinued(fail failFunc) {
	for _, victim := range r.killed() {
		successor, found := r.successor(victim)
		stored, resumed := r.counted[victim.Token].stored, r.counted[successor.Token].before
		switch {
		case stored == 0:
			fail("%s was killed before it had stored a page", victim.name)
		case !found:
			fail("%s was killed, and no run took over from it", victim.name)
		case resumed != stored:
			fail("%s was killed after a checkpoint at %d orders, but %s resumed at %d", victim.name, stored, successor.name, resumed)
		}
	}
}

func (r reportResult) killed() []run {
	return slices.DeleteFunc(slices.Clone(r.runs), func(of run) bool { return of.Outcome != board.Killed })
}

func (r reportResult) successor(victim run) (run, bool) {
	for _, of := range r.runs {
		if of.Result != nil && of.Result.Takeover != nil && of.Result.Takeover.Token == victim.Token {
			return of, true
		}
	}
	return run{}, false
}

func (r reportResult) summary(t *timeline) {
	var resumed []string
	for _, victim := range r.killed() {
		if next, found := r.successor(victim); found {
			resumed = append(resumed, fmt.Sprint(r.counted[next.Token].before))
		}
	}
	if resumed != nil {
		t.printf("  => killed runs were resumed from checkpoints at %s orders\n", strings.Join(resumed, " and "))
	}
	once, sum := 0, int64(0)
	for _, s := range r.sales {
		if r.reportsOf(s) == 1 {
			once++
		}
	}
	for _, report := range r.reports {
		sum += report.Orders
	}
	t.printf("  => %d of %d orders are in exactly one report; the %d reports total %d\n", once, len(r.sales), len(r.reports), sum)
}
