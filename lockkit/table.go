package lockkit

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"time"
	"unicode/utf8"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/clock"
	"github.com/solotick/solotick/internal/base/lockitem"
)

// Limits of a lease duration, which must be a whole number of milliseconds.
const (
	MinLease = time.Second
	MaxLease = 24 * time.Hour
)

// Client is the subset of *dynamodb.Client that lockkit uses. It must be safe for concurrent
// use and must not modify its inputs, because requests share data.
//
// Use a client without X-Ray's middleware, which logs an error for each heartbeat because
// heartbeats lack your context's values.
//
// If the application uses all connections of a shared HTTP client (MaxConnsPerHost), renewals
// cannot be sent and the lease expires. The error reports this cause. To avoid it, give
// lockkit a dedicated HTTP client:
//
//	client := dynamodb.NewFromConfig(cfg, func(o *dynamodb.Options) {
//		o.HTTPClient = awshttp.NewBuildableClient()
//	})
type Client interface {
	UpdateItem(context.Context, *dynamodb.UpdateItemInput, ...func(*dynamodb.Options)) (*dynamodb.UpdateItemOutput, error)
	GetItem(context.Context, *dynamodb.GetItemInput, ...func(*dynamodb.Options)) (*dynamodb.GetItemOutput, error)
	TransactWriteItems(context.Context, *dynamodb.TransactWriteItemsInput, ...func(*dynamodb.Options)) (*dynamodb.TransactWriteItemsOutput, error)
}

// LockTable acquires leases on the locks in one DynamoDB table. It is safe for concurrent use,
// starts no goroutines and does not need to be closed.
//
// Reuse one LockTable per table. It remembers how long each lock has gone without a renewal,
// which TryAcquire must know to take over from a dead holder. Two LockTables contend like
// separate processes.
type LockTable struct {
	client           Client
	table            string
	cfg              config
	cache            observationCache
	traceConnections atomic.Bool // enables httptrace; set after the first timeout or cancellation
	clock            clock.Clock
	random           func() float64 // poll jitter in [0, 1); safe for concurrent use
}

type config struct {
	partitionKey  string
	sortKey       string // "" if the table has no sort key
	label         string
	ttl           string // name of the TTL attribute; "" if lock items do not expire
	retention     time.Duration
	takeoverDelay time.Duration
	margin        float64
	interval      time.Duration // poll interval; 0 for the default schedule
	adaptive      bool          // set by WithAdaptivePolling
	expirySkew    time.Duration // set by WithClockExpiry
	clockExpiry   bool          // whether WithClockExpiry applies
	logger        *slog.Logger  // may be nil
	tracer        Tracer        // may be nil
}

// Option configures a [LockTable].
type Option func(*config)

// WithKeys sets the names of the table's key attributes, which must be strings. The defaults
// are "pk" and "sk". Pass an empty sortKey if the table has no sort key.
func WithKeys(partitionKey, sortKey string) Option {
	return func(c *config) { c.partitionKey, c.sortKey = partitionKey, sortKey }
}

// WithHolderLabel sets a label that identifies the holder to operators, such as a pod or log
// stream name. The limit is 256 characters, and the default is no label. The label is only for
// display and must not contain application data.
func WithHolderLabel(label string) Option {
	return func(c *config) { c.label = label }
}

// WithTTL lets DynamoDB delete unused locks. Every acquire, renewal and release sets the named
// attribute to the current time plus the retention period, in Unix seconds. You must enable time
// to live for that attribute on the table.
//
// If a resource stores a lock's tokens, acquire that lock with [WithoutTTL]. See [Lease.Token].
//
// A retention of 0 means 30 days, and the minimum is [MaxLease]. An empty attribute disables
// the option.
//
// All processes that share a lock must use the same attribute. Otherwise DynamoDB could delete
// a held lock. To rename the attribute:
//
//  1. Disable TTL on the table. DynamoDB rejects further TTL changes for up to an hour.
//  2. Deploy all clients with the new name here or in SOLOTICK_LOCK_TTL_ATTRIBUTE.
//  3. Enable TTL with the new name.
func WithTTL(attribute string, retention time.Duration) Option {
	return func(c *config) { c.ttl, c.retention = attribute, retention }
}

// WithTakeoverDelay makes contenders wait an extra d before taking over an expired lease. The
// old holder gets more time to stop, and failover takes longer. Pass the option in every process.
// The default is 0.
func WithTakeoverDelay(d time.Duration) Option {
	return func(c *config) { c.takeoverDelay = d }
}

// WithSafetyMargin ends an unrenewed lease early by a fraction of its duration, so that the
// holder can stop before a successor starts. The fraction must be at least 0 and less than
// 0.5. The default is 0.1. A larger fraction lets a shorter outage end the lease.
func WithSafetyMargin(fraction float64) Option {
	return func(c *config) { c.margin = fraction }
}

// WithPollInterval makes waiters poll a held lock at random intervals between d/2 and d, instead of
// as the package overview describes. Use it for a table with little provisioned capacity. The
// interval never delays a takeover that is due.
func WithPollInterval(d time.Duration) Option {
	return func(c *config) { c.interval = d }
}

// WithAdaptivePolling makes elections and job runs poll as [LockTable.Acquire] does, so that they
// notice a release early in their wait. A skipped run then sends about 50 requests instead of 2.
// See "Polling" in the package overview.
//
// A nonzero [WithPollInterval] overrides this option, in either order.
func WithAdaptivePolling() Option {
	return func(c *config) { c.adaptive = true }
}

// WithClockExpiry lets a contender take over immediately if the holder's last acquire or renewal
// is older than the holder's lease, the takeover delay and maxSkew together. Without the option,
// a new process watches a dead holder for a whole lease, however old the crash. A recent crash
// still costs up to one lease. The option applies to Acquire, TryAcquire and RunAsLeader, and the
// holder does not need it.
//
// The contender compares its wall clock with the holder's timestamp. If their clocks differ by
// more than maxSkew, it can replace a live holder. [Lease.Write] still rejects that holder's
// writes, but a retried [Lease.Release] may not report the takeover. maxSkew must not be negative.
//
// The option has no effect on a holder that stores no timestamp, such as the .NET library. It is
// ignored under `solotick up --debug`, where a lease outlasts a breakpoint.
func WithClockExpiry(maxSkew time.Duration) Option {
	return func(c *config) {
		c.clockExpiry = true
		c.expirySkew = maxSkew
	}
}

// New returns a LockTable for an existing table. It sends no request, so a missing table is
// reported by the first acquire.
//
// Each lock is one item. Its partition key is "LOCK#" followed by the lock name, and its sort
// key, if any, is "LOCK".
//
// The client needs dynamodb:UpdateItem and dynamodb:GetItem on the table. Fenced writes also
// need dynamodb:ConditionCheckItem and the permissions for their own items. Use the
// dynamodb:LeadingKeys condition to restrict a role to one lock.
func New(client Client, table string, opts ...Option) (*LockTable, error) {
	t := &LockTable{client: client, table: table, clock: clock.FromEnv(), random: rand.Float64}
	t.cache.entries = map[string]cacheEntry{}

	c := &t.cfg
	c.partitionKey = "pk"
	c.sortKey = "sk"
	c.margin = 0.1
	c.logger = slog.Default()
	for _, o := range opts {
		o(c)
	}
	if c.ttl != "" && c.retention == 0 {
		c.retention = 30 * 24 * time.Hour
	}
	if clock.CanPause(t.clock) {
		c.clockExpiry = false // a holder at a breakpoint keeps its lease while its timestamp ages
	}

	if err := c.check(client, table); err != nil {
		return nil, fmt.Errorf("lockkit: new lock table: %w", err)
	}
	return t, nil
}

// check returns all validation errors.
func (c *config) check(client Client, table string) error {
	var errs validationErrors
	errs.expect(client != nil && client != (*dynamodb.Client)(nil), "client must not be nil: pass a *dynamodb.Client") // also catches a typed nil
	errs.expect(table != "", "table name must not be empty: pass the name or ARN of the lock table")
	errs.expect(table == "" || isTable(table), "invalid table name %q: must be a table ARN or 3 to 255 letters, digits, underscores, hyphens and periods", table)
	errs.expect(c.partitionKey != "", "partition key name must not be empty: pass an attribute name, such as \"pk\", to WithKeys")

	names := lockitem.Reserved()
	for _, name := range []string{c.partitionKey, c.sortKey, c.ttl} {
		errs.expect(name == "" || !slices.Contains(names, name), "attribute %q is already in use: the key and TTL attributes must differ from each other and from the lock's attributes", name)
		names = append(names, name)
	}

	errs.expect(c.ttl == "" || c.retention >= MaxLease, "invalid TTL retention %s: must be at least %s, the longest lease", c.retention, MaxLease)
	errs.expect(c.takeoverDelay >= 0, "invalid takeover delay %s: must not be negative", c.takeoverDelay)
	errs.expect(c.margin >= 0 && c.margin < 0.5, "invalid safety margin %v: must be at least 0 and less than 0.5", c.margin)
	errs.expect(c.expirySkew >= 0, "invalid WithClockExpiry skew %s: must not be negative", c.expirySkew)
	errs.expect(c.interval == 0 || c.interval >= 10*time.Millisecond, "invalid poll interval %s: must be at least 10ms, or 0 for the default schedule", c.interval)
	return errors.Join(append(errs, checkLabel(c.label))...)
}

// validationErrors collects configuration errors.
type validationErrors []error

// expect adds an error if ok is false.
func (f *validationErrors) expect(ok bool, format string, values ...any) {
	if !ok {
		*f = append(*f, fmt.Errorf(format, values...))
	}
}

// isTable reports whether s can be a table's name or ARN.
func isTable(s string) bool {
	if arn, ok := strings.CutPrefix(s, "arn:"); ok {
		owner, name, found := strings.Cut(arn, ":table/")
		return found && owner != "" && isTableName(name)
	}
	return isTableName(s)
}

func isTableName(s string) bool {
	for i := range len(s) {
		switch c := s[i]; {
		case 'a' <= c && c <= 'z', 'A' <= c && c <= 'Z', '0' <= c && c <= '9', c == '_', c == '.', c == '-':
		default:
			return false
		}
	}
	return 3 <= len(s) && len(s) <= 255
}

// Table returns the name of the table.
func (t *LockTable) Table() string { return t.table }

// HolderLabel returns the label set by [WithHolderLabel], if any.
func (t *LockTable) HolderLabel() string { return t.cfg.label }

// TakeoverDelay returns the delay set by [WithTakeoverDelay].
func (t *LockTable) TakeoverDelay() time.Duration { return t.cfg.takeoverDelay }

// Client returns the client passed to [New].
func (t *LockTable) Client() Client { return t.client }

// TTLAttribute returns the attribute set by [WithTTL], if any.
func (t *LockTable) TTLAttribute() string { return t.cfg.ttl }

// Key returns the primary key of a lock item, or an error if the name is invalid. The caller
// may modify the result.
func (t *LockTable) Key(name string) (Item, error) {
	if err := checkName(name); err != nil {
		return nil, err
	}
	return t.key(name), nil
}

func (t *LockTable) key(name string) Item {
	key := Item{t.cfg.partitionKey: attribute.String(keyPrefix + name)}
	if t.cfg.sortKey != "" {
		key[t.cfg.sortKey] = attribute.String(sortKey)
	}
	return key
}

// checkName validates a lock name. Invalid UTF-8 is rejected because different names could
// encode to the same key.
func checkName(name string) error {
	switch {
	case name == "":
		return errors.New("lockkit: lock name must not be empty")
	case !utf8.ValidString(name):
		return fmt.Errorf("lockkit: invalid lock name %q: must be valid UTF-8", name)
	case len(name) > maxKeySize-len(keyPrefix):
		return fmt.Errorf("lockkit: invalid lock name %.20q… (%d bytes): must be at most %d bytes to fit in a partition key", name, len(name), maxKeySize-len(keyPrefix))
	}
	return nil
}

func checkLabel(label string) error {
	if n := utf8.RuneCountInString(label); n > lockitem.MaxLabel || !utf8.ValidString(label) {
		return fmt.Errorf("invalid holder label (%d characters): must be valid UTF-8 and at most %d characters", n, lockitem.MaxLabel)
	}
	return nil
}

func checkLease(name string, lease time.Duration) error {
	if lease < MinLease || lease > MaxLease || lease%time.Millisecond != 0 {
		return fmt.Errorf("lockkit: lock %q: invalid lease %s: must be between %s and %s, in whole milliseconds", name, lease, MinLease, MaxLease)
	}
	return nil
}
