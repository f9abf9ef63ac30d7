package scenario

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/functions/orders"
	"github.com/solotick/solotick/internal/dev/endpoint"
	"github.com/solotick/solotick/lockkit/singleton"
)

// sweeperScenario tests order-sweeper, which updates each order with a fenced write.
type sweeperScenario struct {
	*scenario
	begin  time.Time
	placed []placedOrder
}

// placedOrder is an order that the scenario put into the table.
type placedOrder struct {
	id  string
	due bool
}

func setUpSweeper(of *scenario, now time.Time) {
	s := &sweeperScenario{scenario: of, begin: now}
	s.variables = map[string]string{"SOLOTICK_ORDERS_TABLE": s.tables.orders}

	again := expect("the same tick delivered again", singleton.Duplicate)
	again.requests = 1
	s.steps = []step{
		{"two normal ticks", []action{
			s.place("young-", 1, false), // too recent to be closed
			s.place("order-1", 2, true), s.runNormally(1),
			s.place("order-2", 2, true), s.runNormally(2),
		}},
		{"one tick delivered three times", []action{
			s.place("order-3", 2, true),
			s.run(3, expectation{what: "two concurrent deliveries of a tick", outcomes: []string{string(singleton.Completed), string(singleton.Duplicate)}}),
			s.run(3, again),
		}},
		{"a tick arrives while a run is in progress", []action{
			s.place("order-4", pageSize+2, true), // the second page is held back
			s.interrupt(4, expect("the run in progress", singleton.Completed), "the request for more orders", s.holdRequest(queryAfter(writesOrder("order-4a")))),
			s.run(5, expect("the overlapping tick", singleton.Skipped)),
			s.finish(4),
		}},
		{"kill -9, takeover, Lambda retry", []action{
			s.place("order-6", 4, true),
			s.kill(6, "the write of order-6b", s.holdRequest(writesOrder("order-6b"))),
			s.takeOver(7), s.retry(6, singleton.Superseded, false),
		}},
		{"freeze during a write, takeover", []action{
			s.place("order-8", 4, true),
			s.freeze(8, "the write of order-8b", s.holdRequest(writesOrder("order-8b"))),
			s.takeOver(9), s.finish(8),
		}},
		{"next tick, Lambda retry of the lost run", []action{
			s.place("order-10", 2, true), s.runNormally(10), s.retry(8, singleton.Superseded, false),
		}},
	}

	s.collect = s.collectOrders
}

// place inserts n orders. If the due argument is true, they are old enough for any tick to
// close; otherwise no tick may close them. Their timestamps differ, so the sweep order is
// deterministic.
func (s *sweeperScenario) place(prefix string, n int, due bool) action {
	return func(ctx context.Context) error {
		age, kind := 2*time.Hour, "due"
		if !due {
			age, kind = time.Minute, "not due"
		}
		var names []string
		for i := range n {
			id := fmt.Sprintf("%s%c", prefix, 'a'+i)
			if err := s.putOrder(ctx, s.tables.orders, id, s.begin.Add(-age+time.Duration(len(s.placed))*time.Second), 100); err != nil {
				return err
			}
			s.placed = append(s.placed, placedOrder{id, due})
			names = append(names, id)
		}
		s.tracef("placed %s (%s)", strings.Join(names, ", "), kind)
		return nil
	}
}

// writesOrder matches the write of an order.
func writesOrder(order string) func(endpoint.Call) bool {
	return func(c endpoint.Call) bool {
		return slices.ContainsFunc(c.Writes, func(i endpoint.Item) bool { return i.Key == order })
	}
}

type sweeperResult struct {
	jobResult
	placed []placedOrder
	orders map[string]orders.Order
}

func (s *sweeperScenario) collectOrders(ctx context.Context, common jobResult) (result, error) {
	r := sweeperResult{jobResult: common, placed: s.placed, orders: map[string]orders.Order{}}
	return r, s.scan(ctx, s.tables.orders, func(item map[string]types.AttributeValue) error {
		o, err := orders.Read(item)
		r.orders[o.ID] = o
		return err
	})
}

func (r sweeperResult) checks() (always, complete []check) {
	return []check{r.checkOrders, r.checkTokens}, []check{r.checkRejections}
}

// checkOrders verifies that a known run closed each due order exactly once, and that other
// orders are unchanged.
func (r sweeperResult) checkOrders(fail failFunc) {
	for _, p := range r.placed {
		state, found := r.orders[p.id]
		switch {
		case !found:
			fail("%s is missing from the table", p.id)
		case !p.due && (len(state.History) > 0 || state.Status != orders.Placed):
			fail("%s was not due but was %s%s", p.id, state.Status, r.closers(state))
		case p.due && len(state.History) == 0:
			fail("%s was due but was never closed: its status is %s", p.id, state.Status)
		case len(state.History) > 1:
			fail("%s was closed %d times:%s", p.id, len(state.History), r.closers(state))
		case p.due && state.Status != orders.Closed:
			fail("%s was closed, but its status reverted to %s", p.id, state.Status)
		}
		for _, c := range state.History {
			if r.runOf(c.Token) == "" {
				fail("%s was closed with unknown token %d", p.id, c.Token)
			}
		}
	}
}

// closers names the runs that closed an order, in the order of their writes.
func (r sweeperResult) closers(state orders.Order) string {
	var b strings.Builder
	highest := int64(0)
	for i, c := range state.History {
		if i == 0 {
			b.WriteString(" by ")
		} else {
			b.WriteString(", then by ")
		}
		b.WriteString(r.tokenName(c.Token))
		if c.Token < highest {
			b.WriteString(", a stale holder")
		}
		highest = max(highest, c.Token)
	}
	return b.String()
}

// checkTokens verifies that tokens never decrease from one write to the next.
func (r sweeperResult) checkTokens(fail failFunc) {
	type write struct {
		order string
		orders.Change
	}
	var writes []write
	for id, state := range r.orders {
		for _, c := range state.History {
			writes = append(writes, write{id, c})
		}
	}
	slices.SortFunc(writes, func(a, b write) int {
		return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.Token, b.Token), cmp.Compare(a.order, b.order))
	})
	var highest write
	for _, w := range writes {
		if w.Token < highest.Token {
			fail("stale write: %s was written by %s after %s had closed %s", w.order, r.tokenName(w.Token), r.tokenName(highest.Token), highest.order)
			continue
		}
		highest = w
	}
}

// checkRejections verifies that the table rejected the stale holder's write.
func (r sweeperResult) checkRejections(fail failFunc) {
	if !slices.ContainsFunc(r.runs, func(of run) bool { return of.HasMark("refused") }) {
		fail("no stale write was rejected, although one arrived after the takeover")
	}
}

func (r sweeperResult) summary(t *timeline) {
	for _, of := range r.runs {
		for _, m := range of.Marks {
			if m.Kind == "refused" {
				t.printf("  => DynamoDB rejected the stale write of %s (token %d)\n", m.Text, of.Token)
			}
		}
	}
	once, due := 0, 0
	for _, p := range r.placed {
		if p.due {
			due++
			if len(r.orders[p.id].History) == 1 {
				once++
			}
		}
	}
	t.printf("  => %d of %d due orders were closed exactly once\n", once, due)
}
