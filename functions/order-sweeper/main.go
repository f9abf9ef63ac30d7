// Command order-sweeper is a sample job that closes unconfirmed orders. Each order is closed
// in a transaction that also checks that the run still holds the lock.
//
// Set SOLOTICK_ORDERS_TABLE to the name of the orders table.
package main

import (
	"context"
	"time"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/functions"
)

// ordersTableVariable holds the name of the orders table. Request errors name this variable.
const ordersTableVariable = "SOLOTICK_ORDERS_TABLE"

func main() {
	s := &sweeper{
		table:  table{client: solotick.DynamoDB(), name: solotick.Table(ordersTableVariable, "with the orders")},
		logger: solotick.Logger(), pageSize: pageSize, maxPerRun: maxPerRun,
	}
	solotick.Start(functions.OrderSweeper, s.work)
}

// work closes the orders that were due at the tick. A run without a tick uses the current
// time.
func (s *sweeper) work(ctx context.Context, run *solotick.Run) error {
	due := run.Tick
	if due.IsZero() {
		due = time.Now()
	}
	return s.sweep(ctx, run, due)
}
