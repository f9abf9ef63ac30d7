package main

import (
	"errors"
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/solotick/solotick/functions"
	"github.com/solotick/solotick/functions/orders"
	"github.com/solotick/solotick/internal/repo/sequence"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

const (
	dueOrders   = 4
	youngOrders = 2
)

// TestCrashPoints injects a fault at every request. Each due order must be closed exactly
// once, and all other orders must stay open.
func TestCrashPoints(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: crashes the job at every request")
	}
	t.Log(singletontest.CrashEverywhere(t, functions.OrderSweeper, sweeperOf, checkClosedOnce, singletontest.Setup(seedOrders), singletontest.CheckWithoutTick()))
}

// sweeperOf builds the sweeper as main does, with three orders per page.
func sweeperOf(p *singletontest.Process) singleton.Work {
	s := &sweeper{table: table{client: p.Client(), name: "orders"}, logger: slog.New(slog.DiscardHandler), pageSize: 3, maxPerRun: maxPerRun}
	return s.work
}

// seedOrders seeds two pages of orders that are due at the first tick. It also seeds orders that
// become due only after the second tick.
func seedOrders(w *singletontest.World) {
	if err := orders.CreateTable(w.T.Context(), w.Client(), "orders"); err != nil {
		w.T.Fatal(err)
	}
	for i := range dueOrders {
		w.Put("orders", orders.New(fmt.Sprintf("due-%d", i), time.Now().Add(-dueAfter-time.Minute), 100))
	}
	for i := range youngOrders {
		w.Put("orders", orders.New(fmt.Sprintf("young-%d", i), time.Now(), 100))
	}
}

func checkClosedOnce(w *singletontest.World) error {
	want := func(id string, closes int) error {
		o, err := orders.Read(w.DB.Item("orders", orders.Key(id)))
		if err != nil {
			return err
		}
		if len(o.History) != closes || (o.Status == orders.Closed) != (closes > 0) {
			return fmt.Errorf("order %s is %s and was closed by %v, want %d closes", id, o.Status, o.History, closes)
		}
		return nil
	}
	var faults []error
	for i := range dueOrders {
		faults = append(faults, want(fmt.Sprintf("due-%d", i), 1))
	}
	for i := range youngOrders {
		faults = append(faults, want(fmt.Sprintf("young-%d", i), 0))
	}
	return errors.Join(faults...)
}

// Sample: functions/order-sweeper/main.go.
func TestSweeperClosesEachOrderOnceThroughSequence(t *testing.T) {
	singletontest.Test(t, func(w *singletontest.World) {
		if err := orders.CreateTable(w.T.Context(), w.Client(), "orders"); err != nil {
			w.T.Fatal(err)
		}
		var placed []int
		place := func(id int, at time.Time) {
			w.Put("orders", orders.New(fmt.Sprint(id), at, 100))
			placed = append(placed, id)
		}

		check := func(s sequence.State) error {
			var closed []int
			for _, id := range placed {
				o, err := orders.Read(w.DB.Item("orders", orders.Key(fmt.Sprint(id))))
				if err != nil {
					return err
				}
				for range o.History {
					closed = append(closed, id)
				}
			}
			return s.CheckRows(closed)
		}

		err := sequence.Run(sequence.Sample{
			Schedule: sequence.Every(15*time.Minute, time.Now()), // long enough for the late order to become due
			Deliver:  sequence.InWorld(w, functions.OrderSweeper, sweeperOf),
			Rows:     sequence.Rows{Insert: place, Delay: dueAfter + time.Millisecond}, // the query excludes its bound
			Check:    check,
		})
		if err != nil {
			w.T.Error(err)
		}
	})
}
