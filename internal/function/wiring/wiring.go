package wiring

import (
	"fmt"
	"log/slog"
	"os"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/events/bus"
	"github.com/solotick/solotick/internal/base/lockenv"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
)

// App holds a function's dependencies. They are safe for concurrent use and last as long as
// the process.
type App struct {
	Locks *lockkit.LockTable
	// PartitionKey and SortKey name the lock table's key attributes. SortKey is empty if the
	// table has none.
	PartitionKey, SortKey string
	// Bus receives run events, or is nil if events are disabled. Its client is created on first
	// use.
	Bus *bus.Bus
	// Logger writes the lines that metric filters match. It always writes JSON to standard
	// output. Records logged with the handler's context include the request ID.
	Logger *slog.Logger
	// AWS configures clients for other services.
	AWS aws.Config
}

// Load builds an App from the environment without sending a request. Pass the client from
// [Client]. Load also reads the variables that the caller passes, so that one error lists every
// invalid value.
func Load(client *dynamodb.Client, own []Variable) (*App, error) {
	return settings{}.load(os.LookupEnv, client, own)
}

func (s settings) load(lookup func(string) (string, bool), client *dynamodb.Client, own []Variable, locks ...lockkit.Option) (*App, error) {
	if err := read(lookup, append(s.variables(), own...)); err != nil {
		return nil, err
	}
	env, err := lockenv.Read(func(name string) string {
		value, _ := lookup(name)
		return value
	})
	if err != nil {
		return nil, err
	}

	app := &App{PartitionKey: env.PartitionKey, SortKey: env.SortKey, Logger: newRunLogger(freshLine{os.Stdout}, s.logLevel)}
	cfg, err := s.awsConfig()
	if err != nil {
		return nil, err
	}
	app.AWS = cfg

	options := []lockkit.Option{
		lockkit.WithKeys(env.PartitionKey, env.SortKey),
		lockkit.WithTTL(env.TTLAttribute, 0),
		lockkit.WithHolderLabel(env.Holder),
		lockkit.WithLogger(nil), // a run's own log line reports a takeover or a lost lease
	}
	app.Locks, err = lockkit.New(client, env.Table, append(options, locks...)...)
	if err != nil {
		return nil, fmt.Errorf("wiring: %w", err)
	}

	if s.eventBus == "" {
		return app, nil
	}
	app.Bus, err = bus.New(s.eventBus, func() bus.Client { return s.eventBridgeClient(cfg) })
	if err != nil {
		return nil, fmt.Errorf("wiring: %w", err)
	}
	return app, nil
}

// Options returns the handler options for the logger and, if configured, the event bus.
func (a *App) Options() []singleton.Option {
	opts := []singleton.Option{singleton.WithLogger(a.Logger)}
	if a.Bus != nil {
		opts = append(opts, singleton.WithPublisher(a.Bus))
	}
	return opts
}
