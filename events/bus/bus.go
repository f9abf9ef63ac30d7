// Package bus publishes job events to an EventBridge bus.
//
// # Guarantees
//
//   - Each request has at most 10 entries and fits EventBridge's size limit.
//   - Only failed entries are retried, for a bounded time.
//   - Publish returns nil only if EventBridge assigned an ID to every event.
//
// # Limits
//
// Delivery is at least once and unordered. A retry after a lost response can publish an event
// twice with different IDs. EventBridge may accept and drop events for a bus that does not
// exist. If it reports the missing bus, the error matches [ErrNoBus].
//
// Publish starts no goroutines. It returns when ctx is canceled or after [MaxTime] at the
// latest.
package bus

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge/types"
	"github.com/aws/smithy-go"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/awserr"
	"github.com/solotick/solotick/internal/base/wait"
)

// MaxTime limits the duration of one call to Publish.
const MaxTime = 5 * time.Second

// ErrNoBus means that the event bus does not exist.
var ErrNoBus = errors.New("bus: event bus not found in this account and Region")

// Client is the part of EventBridge that a Bus uses. *eventbridge.Client
// implements it.
type Client interface {
	PutEvents(context.Context, *eventbridge.PutEventsInput, ...func(*eventbridge.Options)) (*eventbridge.PutEventsOutput, error)
}

// Bus publishes to one event bus. It is safe for concurrent use.
type Bus struct {
	name   string
	client func() Client
}

// New returns a Bus for an event bus name or ARN. It rejects an empty name and a nil connect
// function.
//
// The connect function must not return nil. It is called once, on first use, to keep client
// creation out of the cold start.
func New(name string, connect func() Client) (*Bus, error) {
	if name == "" {
		return nil, errors.New("bus: event bus name must not be empty: pass a name or ARN")
	}
	if connect == nil {
		return nil, fmt.Errorf("bus: connect must not be nil for event bus %q: pass a function that returns an EventBridge client", name)
	}
	return &Bus{name: name, client: sync.OnceValue(connect)}, nil
}

// Name returns the name or ARN passed to New.
func (b *Bus) Name() string { return b.name }

// Publish sends the details as events, in order and in as few requests as possible. If
// EventBridge rejects some events, Publish returns a [PublishError]; the accepted events stay
// published. If a detail cannot be encoded, nothing is sent.
func (b *Bus) Publish(ctx context.Context, details ...events.Detail) error {
	if len(details) == 0 {
		return nil
	}
	entries, err := b.encode(details)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, MaxTime, fmt.Errorf("bus: timed out after %s", MaxTime))
	defer cancel()
	missing := 0
	var causes []error
	for _, batch := range batches(entries) {
		n, err := b.deliver(ctx, batch)
		missing += n
		causes = append(causes, err)
	}
	if err := errors.Join(causes...); err != nil {
		return &PublishError{Bus: b.name, Missing: missing, Of: len(details), Err: err}
	}
	return nil
}

// Limits for one PutEvents request.
const (
	maxEntries = 10
	maxBytes   = 256 << 10 // the total size of all entries must be less than this
)

func (b *Bus) encode(details []events.Detail) ([]types.PutEventsRequestEntry, error) {
	entries := make([]types.PutEventsRequestEntry, len(details))
	for i, d := range details {
		detail, err := events.EncodeDetail(d)
		if err != nil {
			return nil, err
		}
		entries[i] = types.PutEventsRequestEntry{
			EventBusName: aws.String(b.name),
			Source:       aws.String(events.Source),
			DetailType:   aws.String(d.DetailType()),
			Detail:       aws.String(string(detail)),
			Time:         aws.Time(d.About().At),
		}
	}
	return entries, nil
}

// batches splits the entries into requests. A single entry always fits, because package events
// limits the length of every string.
func batches(entries []types.PutEventsRequestEntry) [][]types.PutEventsRequestEntry {
	var all [][]types.PutEventsRequestEntry
	first := 0
	bytes := 0
	for i, e := range entries {
		// EventBridge counts 14 bytes for the time, plus the UTF-8 length of the strings.
		n := 14 + len(*e.Source) + len(*e.DetailType) + len(*e.Detail)
		if i > first && (i-first == maxEntries || bytes+n >= maxBytes) {
			all = append(all, entries[first:i])
			first = i
			bytes = 0
		}
		bytes += n
	}
	return append(all, entries[first:])
}

const (
	maxAttempts = 4
	firstDelay  = 50 * time.Millisecond // doubles after each attempt
)

// deliver sends one batch and retries transient failures. It returns the number of entries
// that were not accepted.
func (b *Bus) deliver(ctx context.Context, entries []types.PutEventsRequestEntry) (missing int, err error) {
	var permanentErrs []error
	for delay, attempt := firstDelay, 1; ; delay, attempt = 2*delay, attempt+1 {
		var failed []types.PutEventsRequestEntry
		var transient, permanent error // the last error of each kind
		for i, err := range b.put(ctx, entries) {
			switch {
			case err == nil:
			case isTransient(err):
				failed = append(failed, entries[i])
				transient = err
			default:
				missing++
				permanent = markMissingBus(err)
			}
		}
		if permanent != nil {
			permanentErrs = append(permanentErrs, permanent)
		}
		entries = failed
		switch {
		case len(entries) == 0:
			return missing, errors.Join(permanentErrs...)
		case attempt == maxAttempts:
			return missing + len(entries), errors.Join(append(permanentErrs, fmt.Errorf("failed after %d attempts: %w", attempt, transient))...)
		case !wait.For(ctx, delay):
			return missing + len(entries), errors.Join(append(permanentErrs, context.Cause(ctx), transient)...)
		}
	}
}

var errNoID = errors.New("EventBridge returned neither an ID nor an error for an event")

// put sends the entries once and returns an error or nil for each.
func (b *Bus) put(ctx context.Context, entries []types.PutEventsRequestEntry) []error {
	out, err := b.client().PutEvents(ctx, &eventbridge.PutEventsInput{Entries: entries}, func(o *eventbridge.Options) {
		o.RetryMaxAttempts = 1 // deliver handles retries
	})
	if err != nil {
		return slices.Repeat([]error{err}, len(entries))
	}
	failures := slices.Repeat([]error{errNoID}, len(entries)) // an entry that is missing from the response keeps errNoID
	for i, r := range out.Entries[:min(len(out.Entries), len(entries))] {
		if code := aws.ToString(r.ErrorCode); code != "" {
			failures[i] = &smithy.GenericAPIError{Code: code, Message: aws.ToString(r.ErrorMessage)}
		} else if r.EventId != nil {
			failures[i] = nil
		}
	}
	return failures
}

// isTransient reports whether err is a network error, a server error or throttling.
func isTransient(err error) bool {
	api, ok := errors.AsType[smithy.APIError](err)
	if !ok {
		return !errors.Is(err, errNoID)
	}

	// A response such as status 502 has no fault, and the failure of a single entry has only a code.
	sdkRetries := retry.IsErrorRetryables(retry.DefaultRetryables).IsErrorRetryable(err) == aws.TrueTernary
	return sdkRetries || api.ErrorFault() == smithy.FaultServer || awserr.HasCode(err, "InternalFailure", "InternalException")
}

func markMissingBus(err error) error {
	if awserr.HasCode(err, "ResourceNotFoundException") {
		return errors.Join(ErrNoBus, err)
	}
	return err
}

// PublishError reports events that were not accepted.
type PublishError struct {
	Bus     string
	Missing int // number of events that were not accepted
	Of      int // total number of events
	Err     error
}

// Error names the bus, the count and the causes.
func (e *PublishError) Error() string {
	return fmt.Sprintf("bus: %d of %d events were not accepted by event bus %q: %v", e.Missing, e.Of, e.Bus, e.Err)
}

// Unwrap returns the cause.
func (e *PublishError) Unwrap() error { return e.Err }

// Unpublished returns the number of events that were not accepted. Package singleton calls it
// through an interface.
func (e *PublishError) Unpublished() int { return e.Missing }
