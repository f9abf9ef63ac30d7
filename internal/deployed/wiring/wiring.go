// Package wiring makes, once at cold start, what a function needs to run a job or to
// look after jobs: a client for DynamoDB, the lock table, an event bus and the log of
// runs. What it reads from the environment is described in the package comment of
// solotick, the module's root, through which the functions of jobs come here.
package wiring

import (
	"fmt"
	"log/slog"
	"os"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/events/bus"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
)

// App is what a function is wired from. Its parts are safe for concurrent use and
// live as long as the process.
type App struct {
	Locks *lockkit.LockTable
	// PartitionKey and SortKey are the key attributes of the lock table; no sort
	// key: "".
	PartitionKey, SortKey string
	// Bus is where runs publish their events; nil: nowhere. Its client is made at the
	// first publish.
	Bus *bus.Bus
	// Logger is for the lines that metrics are made of: JSON on standard output,
	// whatever the function's logging configuration is. Lines that get the handler's
	// context have the request's id.
	Logger *slog.Logger
}

// Load reads the environment and makes the App. It sends no request. The client is
// that of [Client]. own are the function's own variables, which are read together
// with those of the package, so that one error names all that is wrong. locks are further
// options of the lock table.
func Load(client *dynamodb.Client, own []Variable, locks ...lockkit.Option) (*App, error) {
	return load(os.LookupEnv, client, own, locks...)
}

func load(lookup func(string) (string, bool), client *dynamodb.Client, own []Variable, locks ...lockkit.Option) (*App, error) {
	var s settings
	if err := read(lookup, append(s.variables(), own...)); err != nil {
		return nil, err
	}
	app := &App{PartitionKey: s.partitionKey, SortKey: s.sortKey, Logger: newRunLogger(freshLine{os.Stdout}, s.logLevel)}
	cfg, err := s.awsConfig()
	if err != nil {
		return nil, err
	}
	if app.Locks, err = lockkit.New(client, s.lockTable, append(s.lockOptions(), locks...)...); err != nil {
		return nil, fmt.Errorf("wiring: %w", err)
	}
	if s.eventBus == "" {
		return app, nil
	}
	if app.Bus, err = bus.New(s.eventBus, func() bus.Client { return s.eventBridgeClient(cfg) }); err != nil {
		return nil, fmt.Errorf("wiring: %w", err)
	}
	return app, nil
}

// Options are those of a job's handler: its log, and its events where there is a bus.
func (a *App) Options() []singleton.Option {
	opts := []singleton.Option{singleton.WithLogger(a.Logger)}
	if a.Bus != nil {
		opts = append(opts, singleton.WithPublisher(a.Bus))
	}
	return opts
}

// lockOptions turns what was read into options of the lock table.
func (s *settings) lockOptions() []lockkit.Option {
	opts := []lockkit.Option{lockkit.WithKeys(s.partitionKey, s.sortKey)}
	if label := s.label(); label != "" {
		opts = append(opts, lockkit.WithHolderLabel(label))
	}
	if s.ttl != "" {
		opts = append(opts, lockkit.WithTTL(s.ttl, 0))
	}
	return opts
}

// label is what operators know this process by: its log stream tells them where
// to read on.
func (s *settings) label() string {
	if s.logStream != "" {
		return s.logStream
	}
	return s.function
}
