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

	"github.com/solotick/solotick/internal/deployed/attribute"
	"github.com/solotick/solotick/internal/deployed/clock"
)

// The shortest and the longest lease. Milliseconds count, anything finer is an
// error.
const (
	MinLease = time.Second
	MaxLease = 24 * time.Hour
)

// Client is what lockkit calls of DynamoDB; *dynamodb.Client is one. It must be
// safe for concurrent use, and must not change what an input points to: requests
// share parts.
type Client interface {
	UpdateItem(context.Context, *dynamodb.UpdateItemInput, ...func(*dynamodb.Options)) (*dynamodb.UpdateItemOutput, error)
	GetItem(context.Context, *dynamodb.GetItemInput, ...func(*dynamodb.Options)) (*dynamodb.GetItemOutput, error)
	TransactWriteItems(context.Context, *dynamodb.TransactWriteItemsInput, ...func(*dynamodb.Options)) (*dynamodb.TransactWriteItemsOutput, error)
}

// LockTable acquires leases on the locks of one DynamoDB table. Hold one per
// table and process: it remembers which record versions it has seen, which
// TryAcquire needs to take over from a dead holder, and two of them contend
// like two processes. It starts no goroutine, needs no closing and is safe for
// concurrent use.
type LockTable struct {
	client Client
	table  string
	cfg    config
	cache  observationCache
	late   atomic.Bool // a request has had no answer in time
	clock  clock.Clock
	random func() float64 // poll jitter in [0, 1); safe for concurrent use
}

type config struct {
	partitionKey  string
	sortKey       string // "" for a table without one
	label         string
	ttl           string // "" for no time to live
	retention     time.Duration
	takeoverDelay time.Duration
	margin        float64
	interval      time.Duration // 0: look when the holder renews
	skew          time.Duration // of WithMaxClockSkew
	bounded       bool          // take over by until
	logger        *slog.Logger  // nil: silent
	tracer        Tracer        // nil: none
}

// Option sets up a [LockTable].
type Option func(*config)

// WithKeys names the table's key attributes, both of type string. The default
// is "pk" and "sk"; an empty sortKey is a table that has none.
func WithKeys(partitionKey, sortKey string) Option {
	return func(c *config) { c.partitionKey, c.sortKey = partitionKey, sortKey }
}

// WithHolderLabel puts a name that operators know, such as that of a pod or a
// log stream, on the locks this LockTable holds: at most 256 characters, "" for
// none. It is shown, never compared. It must not carry data.
func WithHolderLabel(label string) Option {
	return func(c *config) { c.label = label }
}

// WithTTL makes every acquire, renewal and release set the attribute to the
// wall clock plus the retention, in epoch seconds, so that DynamoDB removes
// locks that nobody has used for that long. A retention of 0 means 30 days; the
// least is a day, the longest lease. Turn on time to live for that attribute on the
// table yourself. All processes of a lock must name the same attribute or none: one
// that does not renew it lets a held lock come due. An attribute of "" is none,
// whatever the retention: locks stay.
func WithTTL(attribute string, retention time.Duration) Option {
	return func(c *config) { c.ttl, c.retention = attribute, retention }
}

// WithTakeoverDelay makes a takeover wait this much longer than a whole lease
// without a change. It gives a holder that is about to end more time to notice
// and lengthens failover by the same. The default is 0.
func WithTakeoverDelay(d time.Duration) Option {
	return func(c *config) { c.takeoverDelay = d }
}

// WithSafetyMargin makes the loss signal fire this fraction of the lease before
// the lease's end, so that work can stop before a successor may start. The
// default is 0.1; 0 is allowed, and it must be less than 0.5.
func WithSafetyMargin(fraction float64) Option {
	return func(c *config) { c.margin = fraction }
}

// WithPollInterval makes Acquire look at a held lock after half to one interval,
// drawn anew each time so that contenders do not look at the same moment, instead of
// just after the holder's renewals. A takeover that is due is never delayed by it.
func WithPollInterval(d time.Duration) Option {
	return func(c *config) { c.interval = d }
}

// WithMaxClockSkew lets this LockTable take over at once from a holder that said
// when its process is certainly gone (see [Until]), as soon as its own wall clock
// is past that by more than d. It is the one place where two wall clocks are
// compared, so it is off unless you know a bound for how far apart they can be.
func WithMaxClockSkew(d time.Duration) Option {
	return func(c *config) { c.skew, c.bounded = d, true }
}

// New makes a LockTable over a table that exists already. It sends no request:
// a wrong table name shows at the first acquire.
func New(client Client, table string, opts ...Option) (*LockTable, error) {
	t := &LockTable{client: client, table: table, clock: clock.FromEnv(), random: rand.Float64}
	t.cache.entries = map[string]cacheEntry{}
	c := &t.cfg
	c.partitionKey, c.sortKey, c.margin = "pk", "sk", 0.1
	for _, o := range opts {
		o(c)
	}
	if c.ttl != "" && c.retention == 0 {
		c.retention = 30 * 24 * time.Hour
	}
	if err := c.check(client, table); err != nil {
		return nil, fmt.Errorf("lockkit: new lock table: %w", err)
	}
	return t, nil
}

// check returns every mistake at once.
func (c *config) check(client Client, table string) error {
	var faults faults
	faults.expect(client != nil && client != (*dynamodb.Client)(nil), "the client is nil: pass a *dynamodb.Client") // the latter is a variable that nobody has set
	faults.expect(table != "", "the table name is empty: pass the name or ARN of the table that holds the locks")
	faults.expect(table == "" || isTable(table), "table name of %q: expected 3 to 255 letters, digits, \"_\", \"-\" and \".\", or the table's ARN", table)
	faults.expect(c.partitionKey != "", "the partition key's name is empty: name the table's partition key, such as \"pk\"")
	names := reserved()
	for _, name := range []string{c.partitionKey, c.sortKey, c.ttl} {
		faults.expect(name == "" || !slices.Contains(names, name), "attribute %q is taken: the table's two keys and the time to live need names of their own, which no attribute of a lock item has", name)
		names = append(names, name)
	}
	faults.expect(c.ttl == "" || c.retention >= MaxLease, "time-to-live retention of %s: expected at least %s, the longest lease", c.retention, MaxLease)
	faults.expect(c.takeoverDelay >= 0, "takeover delay of %s: expected 0 or more", c.takeoverDelay)
	faults.expect(c.margin >= 0 && c.margin < 0.5, "safety margin of %v: expected a fraction of the lease from 0 to less than 0.5", c.margin)
	faults.expect(c.skew >= 0, "maximum clock skew of %s: expected 0 or more", c.skew)
	faults.expect(c.interval == 0 || c.interval >= 10*time.Millisecond, "poll interval of %s: expected at least 10ms, or 0 to look when the holder renews", c.interval)
	return errors.Join(append(faults, checkLabel(c.label))...)
}

// faults are what is wrong with a configuration.
type faults []error

// expect notes a fault unless ok.
func (f *faults) expect(ok bool, otherwise string, values ...any) {
	if !ok {
		*f = append(*f, fmt.Errorf(otherwise, values...))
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

// HolderLabel returns the label of [WithHolderLabel], "" without one.
func (t *LockTable) HolderLabel() string { return t.cfg.label }

// TakeoverDelay returns the delay of [WithTakeoverDelay].
func (t *LockTable) TakeoverDelay() time.Duration { return t.cfg.takeoverDelay }

// Client returns the client that New was given, for a runner or a tool of
// operators that reads and writes the same table.
func (t *LockTable) Client() Client { return t.client }

// TTLAttribute returns the attribute of [WithTTL], "" without one.
func (t *LockTable) TTLAttribute() string { return t.cfg.ttl }

// Key returns the key of a lock's item in the table, for a runner or a tool of
// operators. The item is the caller's to change. A name that no lock can have is
// an error.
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

// checkName refuses before any request what DynamoDB would refuse after one,
// and what would let two spellings look like one lock.
func checkName(name string) error {
	switch {
	case name == "":
		return errors.New("lockkit: the lock name is empty: expected 1 byte or more")
	case !utf8.ValidString(name):
		return fmt.Errorf("lockkit: lock name %q is not valid UTF-8", name)
	case len(name) > maxKeySize-len(keyPrefix):
		return fmt.Errorf("lockkit: lock name of %d bytes (%.20q…): expected at most %d, what fits a partition key after %q", len(name), name, maxKeySize-len(keyPrefix), keyPrefix)
	}
	return nil
}

func checkLabel(label string) error {
	if n := utf8.RuneCountInString(label); n > maxLabel || !utf8.ValidString(label) {
		return fmt.Errorf("holder label of %d characters: expected valid UTF-8 of at most %d characters", n, maxLabel)
	}
	return nil
}

func checkLease(name string, lease time.Duration) error {
	if lease < MinLease || lease > MaxLease || lease%time.Millisecond != 0 {
		return fmt.Errorf("lockkit: lock %q: lease of %s: expected %s to %s in whole milliseconds", name, lease, MinLease, MaxLease)
	}
	return nil
}
