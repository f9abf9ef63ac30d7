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

// sweeperScenario is about order-sweeper, a job that changes items one by one, each with the
// held check.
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
			s.place("young-", 1, false), // must be left alone
			s.place("order-1", 2, true), s.runNormally(1),
			s.place("order-2", 2, true), s.runNormally(2),
		}},
		{"one tick delivered twice at one instant, and once more later", []action{
			s.place("order-3", 2, true),
			s.run(3, expectation{what: "a tick delivered twice at one instant", outcomes: []string{string(singleton.Completed), string(singleton.Duplicate)}}),
			s.run(3, again),
		}},
		{"a tick is due while the run of the tick before still works", []action{
			s.place("order-4", pageSize+2, true), // the second page is held back
			s.interrupt(4, expect("the run that works on", singleton.Completed), "the request for more orders", s.holdRequest(queryAfter(writesOrder("order-4a")))),
			s.run(5, expect("the tick that is due meanwhile", singleton.Skipped)),
			s.finish(4),
		}},
		{"kill -9 in the middle of a run, the next tick, and Lambda's retry", []action{
			s.place("order-6", 4, true),
			s.kill(6, "the write of order-6b", s.holdRequest(writesOrder("order-6b"))),
			s.takeOver(7), s.retry(6, singleton.Superseded, false),
		}},
		{"a run is frozen with a write on its way, taken over, and the write arrives", []action{
			s.place("order-8", 4, true),
			s.freeze(8, "the write of order-8b", s.holdRequest(writesOrder("order-8b"))),
			s.takeOver(9), s.finish(8),
		}},
		{"the next tick, and Lambda's retry of the run that was lost", []action{
			s.place("order-10", 2, true), s.runNormally(10), s.retry(8, singleton.Superseded, false),
		}},
	}
	s.collect = s.collectOrders
}

// place puts orders into the table, due at every tick or at none. Each was placed a second
// after the one before, so that they are swept in this order.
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
			s.placed, names = append(s.placed, placedOrder{id, due}), append(names, id)
		}
		s.say("placed %s (%s)", strings.Join(names, ", "), kind)
		return nil
	}
}

// writesOrder matches the write of an order.
func writesOrder(order string) func(endpoint.Call) bool {
	return func(c endpoint.Call) bool {
		return slices.ContainsFunc(c.Writes, func(i endpoint.Item) bool { return i.Key == order })
	}
}

// sweeperResult is what the verdict on order-sweeper is based on.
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
	return []check{r.checkOrders, r.checkTokens}, []check{r.checkRefusals}
}

// checkOrders: each order that was due was closed exactly once, by a known run, and no other
// one was changed.
func (r sweeperResult) checkOrders(fail failFunc) {
	for _, p := range r.placed {
		state, there := r.orders[p.id]
		switch {
		case !there:
			fail("%s is not in the table any more", p.id)
		case !p.due && (len(state.History) > 0 || state.Status != orders.Placed):
			fail("%s was not due and is %s%s", p.id, state.Status, r.closers(state))
		case p.due && len(state.History) == 0:
			fail("%s was due and was never closed; it is %s", p.id, state.Status)
		case len(state.History) > 1:
			fail("%s was closed %d times%s", p.id, len(state.History), r.closers(state))
		case p.due && state.Status != orders.Closed:
			fail("%s was closed and is %s again", p.id, state.Status)
		}
		for _, c := range state.History {
			if r.runOf(c.Token) == "" {
				fail("%s was closed by token %d, which no run had", p.id, c.Token)
			}
		}
	}
}

// closers names the runs that closed an order, in the order of their writes.
func (r sweeperResult) closers(state orders.Order) string {
	var b strings.Builder
	highest := int64(0)
	for i, c := range state.History {
		b.WriteString(map[bool]string{true: ": by ", false: ", then by "}[i == 0])
		b.WriteString(r.tokenName(c.Token))
		if c.Token < highest {
			b.WriteString(", a stale holder")
		}
		highest = max(highest, c.Token)
	}
	return b.String()
}

// checkTokens: no write has a lower token than one before it.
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
			fail("%s was written by %s after %s had closed %s: a write of a stale holder", w.order, r.tokenName(w.Token), r.tokenName(highest.Token), highest.order)
			continue
		}
		highest = w
	}
}

// checkRefusals: the write of the holder that was taken over arrived and was refused.
func (r sweeperResult) checkRefusals(fail failFunc) {
	if !slices.ContainsFunc(r.runs, func(of run) bool { return of.HasMark("refused") }) {
		fail("no stale write was refused, although one arrived after the takeover")
	}
}

func (r sweeperResult) summary(t *timeline) {
	for _, of := range r.runs {
		for _, m := range of.Marks {
			if m.Kind == "refused" {
				t.printf("  a stale write was refused by the table: %s by %s at %.2fs\n", m.Text, r.tokenName(of.Token), t.seconds(m.At))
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
	t.printf("  orders that were due: %d, closed exactly once: %d\n", due, once)
}
