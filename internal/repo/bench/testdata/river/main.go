// Command river sends the due rows of the table messages with River, as a baseline for postgres.Outbox. It prints the
// seconds until the last mark, and its number of SQL requests. It is a separate module, so that no user depends on River.
//
// A unique job is inserted for each due row. Its worker reads the row again, sends and marks. The time excludes the
// client's start, because River runs in a service.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"log/slog"
	"net"
	"os"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"
	"github.com/riverqueue/river/rivermigrate"
)

var (
	rows    = flag.Int64("rows", 0, "number of due rows")
	workers = flag.Int("workers", 1, "number of concurrent calls")
	call    = flag.Duration("call", 0, "duration of each call")
	latency = flag.Duration("latency", 0, "delay of each SQL request")

	requests atomic.Int64
)

const pending = "SELECT id, due FROM messages WHERE sent_at IS NULL AND rejection IS NULL"

type message struct {
	ID  int64
	Due time.Time
}

func (message) Kind() string { return "send" }

func main() {
	flag.Parse()
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()

	if err := measure(ctx); err != nil {
		log.Fatal(err)
	}
}

func measure(ctx context.Context) error {
	db, err := connect(ctx)
	if err != nil {
		return err
	}

	var marked atomic.Int64
	done := make(chan struct{})
	registered := river.NewWorkers()
	river.AddWorker(registered, river.WorkFunc(func(ctx context.Context, job *river.Job[message]) error {
		err := deliver(ctx, db, job.Args)
		if err == nil && marked.Add(1) == *rows {
			close(done)
		}
		return err
	}))

	client, err := river.NewClient(riverpgxv5.New(db), &river.Config{
		Queues:        map[string]river.QueueConfig{river.QueueDefault: {MaxWorkers: *workers}},
		Workers:       registered,
		FetchCooldown: time.Millisecond, // the default of 100 ms would leave the workers idle
		Logger:        slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelError})),
	})
	if err != nil {
		return err
	}
	if err := client.Start(ctx); err != nil {
		return err
	}

	began := time.Now()
	requests.Store(0)
	if err := enqueue(ctx, db, client); err != nil {
		return err
	}

	select {
	case <-done:
		fmt.Println(time.Since(began).Seconds(), requests.Load())
		return client.Stop(ctx)
	case <-ctx.Done():
		return fmt.Errorf("marked only %d of %d rows", marked.Load(), *rows)
	}
}

// connect returns a pool with prepared statements, and as many connections as a job has. River's tables are then empty.
func connect(ctx context.Context) (*pgxpool.Pool, error) {
	config, err := pgxpool.ParseConfig(os.Getenv("DATABASE_URL"))
	if err != nil {
		return nil, err
	}
	config.MaxConns = 5
	config.ConnConfig.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, address)
		return delayedConn{conn}, err
	}

	db, err := pgxpool.NewWithConfig(ctx, config)
	if err != nil {
		return nil, err
	}
	migrator, err := rivermigrate.New(riverpgxv5.New(db), &rivermigrate.Config{Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		return nil, err
	}
	if _, err := migrator.Migrate(ctx, rivermigrate.DirectionUp, nil); err != nil {
		return nil, err
	}

	_, err = db.Exec(ctx, "TRUNCATE river_job, river_leader")
	return db, err
}

type delayedConn struct{ net.Conn }

func (c delayedConn) Write(b []byte) (int, error) {
	requests.Add(1)
	time.Sleep(*latency)
	return c.Conn.Write(b)
}

func enqueue(ctx context.Context, db *pgxpool.Pool, client *river.Client[pgx.Tx]) error {
	unique := &river.InsertOpts{UniqueOpts: river.UniqueOpts{ByArgs: true}}
	for after := (message{}); ; {
		list, _ := db.Query(ctx, pending+" AND due <= now() AND (due, id) > ($1, $2) ORDER BY due, id LIMIT 1000", after.Due, after.ID)
		messages, err := pgx.CollectRows(list, pgx.RowToStructByName[message])
		if err != nil || len(messages) == 0 {
			return err
		}

		var jobs []river.InsertManyParams
		for _, m := range messages {
			jobs = append(jobs, river.InsertManyParams{Args: m, InsertOpts: unique})
		}
		if _, err := client.InsertMany(ctx, jobs); err != nil {
			return err
		}
		after = messages[len(messages)-1]
	}
}

func deliver(ctx context.Context, db *pgxpool.Pool, m message) error {
	err := db.QueryRow(ctx, pending+" AND id = $1 AND due = $2", m.ID, m.Due).Scan(&m.ID, &m.Due)
	if errors.Is(err, pgx.ErrNoRows) { // the row was canceled
		return nil
	}
	if err != nil {
		return err
	}

	time.Sleep(*call)
	_, err = db.Exec(ctx, "UPDATE messages SET sent_at = now() WHERE id = $1 AND due = $2", m.ID, m.Due)
	return err
}
