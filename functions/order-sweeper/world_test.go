package main

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/functions"
	"github.com/solotick/solotick/functions/orders"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton"
)

// world is a test fixture with a lock table, an orders table and a sweeper.
type world struct {
	t     *testing.T
	db    *locktest.DB
	locks *lockkit.LockTable
	s     *sweeper
	log   *bytes.Buffer

	beforeClose func(id string) // optional hook, called for each order
}

func newWorld(t *testing.T) *world {
	t.Helper()
	db := locktest.New()
	client := db.Client()
	if err := locktest.CreateTable(t.Context(), client, "locks", "pk", "sk"); err != nil {
		t.Fatal(err)
	}
	if err := orders.CreateTable(t.Context(), client, "orders"); err != nil {
		t.Fatal(err)
	}
	w := &world{t: t, db: db, log: &bytes.Buffer{}}
	w.locks = w.lockTable("holder")
	w.s = &sweeper{
		table:    table{client: client, name: "orders"},
		logger:   slog.New(slog.NewTextHandler(w.log, &slog.HandlerOptions{Level: slog.LevelDebug})),
		pageSize: 3, maxPerRun: 10,
	}
	return w
}

func (w *world) lockTable(label string) *lockkit.LockTable {
	w.t.Helper()
	locks, err := lockkit.New(w.db.Client(), "locks", lockkit.WithHolderLabel(label))
	if err != nil {
		w.t.Fatal(err)
	}
	return locks
}

// place adds n orders of the given age.
func (w *world) place(prefix string, n int, age time.Duration) {
	w.t.Helper()
	for i := range n {
		placedAt := time.Now().Add(-age + time.Duration(i)*time.Millisecond)
		if err := w.db.Put("orders", orders.New(fmt.Sprintf("%s-%d", prefix, i), placedAt, 100)); err != nil {
			w.t.Fatal(err)
		}
	}
}

func (w *world) set(id, status string) {
	w.t.Helper()
	item := orders.New(id, time.UnixMilli(1), 100)
	item[orders.AttrStatus] = orders.Text(status)
	if err := w.db.Put("orders", item); err != nil {
		w.t.Fatal(err)
	}
}

// closes returns the fencing token of each run that closed the given order.
func (w *world) closes(id string) []int64 {
	w.t.Helper()
	o, err := orders.Read(w.db.Item("orders", orders.Key(id)))
	if err != nil {
		w.t.Fatal(err)
	}
	var tokens []int64
	for _, change := range o.History {
		tokens = append(tokens, change.Token)
	}
	return tokens
}

// takeOver gives the lock to another holder.
func (w *world) takeOver() {
	w.t.Helper()
	item := w.db.Item("locks", map[string]types.AttributeValue{"pk": orders.Text("LOCK#" + functions.OrderSweeper.Name), "sk": orders.Text("LOCK")})
	item["owner"], item["rvn"] = orders.Text("other"), orders.Text("other")
	item["fence"] = orders.Number(time.Now().Add(time.Hour).UnixMilli())
	if err := w.db.Put("locks", item); err != nil {
		w.t.Fatal(err)
	}
}

// run runs the job once with the function's timeout.
func (w *world) run() (singleton.Result, error) {
	ctx, cancel := context.WithTimeout(w.t.Context(), functions.OrderSweeper.Timeout)
	defer cancel()
	tick := events.Tick{Source: events.KindSchedule, Time: time.Now(), ID: "id", Attempt: 1}
	return singleton.Do(ctx, w.locks, functions.OrderSweeper, tick, w.work, singleton.WithLogger(w.s.logger))
}

func (w *world) wantLog(part string) {
	w.t.Helper()
	if !strings.Contains(w.log.String(), part) {
		w.t.Errorf("%q is not in the log:\n%s", part, w.log)
	}
}

// work calls the sweeper with the beforeClose hook installed.
func (w *world) work(ctx context.Context, run *singleton.Run) error {
	if w.beforeClose == nil {
		return w.s.work(ctx, run)
	}
	return w.s.sweep(ctx, intercepted{run, w.beforeClose}, run.Tick)
}

// intercepted is a run that calls a function just before each of its writes.
type intercepted struct {
	holder
	before func(id string)
}

func (i intercepted) Write(ctx context.Context, items ...types.TransactWriteItem) error {
	i.before(items[0].Update.Key[orders.AttrID].(*types.AttributeValueMemberS).Value)
	return i.holder.Write(ctx, items...)
}
