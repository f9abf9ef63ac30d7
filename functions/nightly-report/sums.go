package main

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/solotick/solotick/functions/orders"
	"github.com/solotick/solotick/lockkit/singleton"
)

// sums holds the running totals of an unfinished report and the position reached. Both are
// stored together as the run's cursor, so a resumed run cannot count a page twice.
type sums struct {
	After    int64    `json:"after"` // start of the interval, Unix ms
	Position position `json:"place"` // position of the last counted order
	Orders   int64    `json:"orders"`
	Total    int64    `json:"total"` // in cents
}

// position is a point in the sequence of orders, just after the order with the given ID. If ID
// is empty, the position is after all orders placed up to At.
type position struct {
	At int64  `json:"at"` // Unix ms
	ID string `json:"id,omitempty"`
}

// page is the result of one query.
type page struct {
	orders, total int64
	end           position
	last          bool // no more pages follow
}

// newSums returns empty totals for an interval that starts after the given time.
func newSums(after time.Time) sums {
	return sums{After: after.UnixMilli(), Position: position{At: after.UnixMilli()}}
}

func (s sums) plus(p page) sums {
	s.Orders += p.orders
	s.Total += p.total
	s.Position = p.end
	return s
}

func (s sums) report(run *singleton.Run) orders.Report {
	return orders.Report{
		Tick: run.Tick, After: time.UnixMilli(s.After).UTC(), UpTo: run.Tick.Add(-orders.SettleTime),
		Orders: s.Orders, Total: s.Total, Token: run.Token(),
	}
}

// UnmarshalJSON rejects a cursor that would produce a wrong report.
func (s *sums) UnmarshalJSON(data []byte) error {
	type fields sums
	err := json.Unmarshal(data, (*fields)(s))
	if err == nil && (s.Position.At < s.After || s.Orders < 0) {
		err = fmt.Errorf("the position (%d) must not precede the start of the interval (%d), and the order count (%d) must not be negative", s.Position.At, s.After, s.Orders)
	}
	return err
}
