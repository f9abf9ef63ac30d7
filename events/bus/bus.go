// Package bus publishes events of package events to an EventBridge bus.
//
// # What it promises
//
//   - An event is sent in calls of at most 10 entries and within EventBridge's
//     size for a call, counted in bytes of UTF-8 (TestGuaranteeCallsStayWithinTheLimits).
//   - Only the entries that failed are sent again, a few times and within a bounded
//     time (TestGuaranteeOnlyFailedEntriesAreSentAgain).
//   - Publish returns nil only if the service gave every event an id
//     (TestGuaranteeNilMeansAccepted).
//
// # What it does not promise
//
// Delivery. EventBridge delivers at least once and in no order. An entry whose
// answer was lost is sent again, so an event may be there twice with two ids.
// Events for a bus that does not exist are accepted and dropped by the service
// where it does not check; where it does tell, the error matches [ErrNoBus].
//
// # Time
//
// A call to Publish takes at most its ctx and [MaxTime], whichever ends first,
// and starts no goroutine. What it could not publish by then is in its error.
package bus

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge/types"
	"github.com/aws/smithy-go"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/deployed/wait"
)

// MaxTime bounds one call to Publish, whatever its ctx allows.
const MaxTime = 5 * time.Second

// ErrNoBus says that the service knows no bus of that name.
var ErrNoBus = errors.New("bus: no event bus of this name exists in this account and Region")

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

// New returns a Bus for the event bus with this name or ARN. connect is called
// once, at the first publish, because many runs of a function publish nothing and
// a client costs time at a cold start; it must not return nil. New refuses an empty
// name and a nil connect.
func New(name string, connect func() Client) (*Bus, error) {
	if name == "" {
		return nil, errors.New("bus: the name of the event bus is empty: pass the name or the ARN that the stack gave it")
	}
	if connect == nil {
		return nil, fmt.Errorf("bus: connect is nil for bus %q: pass a function that returns an EventBridge client", name)
	}
	return &Bus{name: name, client: sync.OnceValue(connect)}, nil
}

// Name returns the name or ARN that the Bus was made with.
func (b *Bus) Name() string { return b.name }

// Publish sends the details as events, in order and in as few calls as fit, and
// returns when each has an id or its time is over. It does nothing without
// details. The error is a [PublishError] that says how many were not accepted and
// why; those that were accepted stay published. A detail that cannot be encoded
// is an error before any is sent.
func (b *Bus) Publish(ctx context.Context, details ...events.Detail) error {
	if len(details) == 0 {
		return nil
	}
	entries, err := b.encode(details)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, MaxTime, fmt.Errorf("bus: not accepted within %s", MaxTime))
	defer cancel()
	missing, causes := 0, []error(nil)
	for _, call := range calls(entries) {
		n, err := b.deliver(ctx, call)
		missing, causes = missing+n, append(causes, err)
	}
	if err := errors.Join(causes...); err != nil {
		return &PublishError{Bus: b.name, Missing: missing, Of: len(details), Err: err}
	}
	return nil
}

// The service's limits for one call.
const (
	maxEntries = 10
	maxBytes   = 256 << 10 // of all entries together, and less than that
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

// calls splits the entries into calls that fit. No entry is too large for a call
// of its own, because package events bounds every text of a detail.
func calls(entries []types.PutEventsRequestEntry) [][]types.PutEventsRequestEntry {
	var all [][]types.PutEventsRequestEntry
	first, bytes := 0, 0
	for i, e := range entries {
		// As the service counts: 14 bytes for the time, and the bytes of the texts in UTF-8.
		n := 14 + len(*e.Source) + len(*e.DetailType) + len(*e.Detail)
		if i > first && (i-first == maxEntries || bytes+n >= maxBytes) {
			all = append(all, entries[first:i])
			first, bytes = i, 0
		}
		bytes += n
	}
	return append(all, entries[first:])
}

const (
	maxTries   = 4
	firstPause = 50 * time.Millisecond // doubled for each try
)

// deliver sends the entries of one call, and again those that failed in a way
// that may pass. It returns how many have no id, and why.
func (b *Bus) deliver(ctx context.Context, entries []types.PutEventsRequestEntry) (missing int, err error) {
	var refusals []error
	for pause, try := firstPause, 1; ; pause, try = 2*pause, try+1 {
		var again []types.PutEventsRequestEntry
		var transient, refusal error // that of one of the entries
		for i, err := range b.put(ctx, entries) {
			switch {
			case err == nil:
			case isTransient(err):
				again, transient = append(again, entries[i]), err
			default:
				missing, refusal = missing+1, explain(err)
			}
		}
		if refusal != nil {
			refusals = append(refusals, refusal)
		}
		switch entries = again; {
		case len(entries) == 0:
			return missing, errors.Join(refusals...)
		case try == maxTries:
			return missing + len(entries), errors.Join(append(refusals, fmt.Errorf("tried %d times: %w", try, transient))...)
		case !wait.For(ctx, pause):
			return missing + len(entries), errors.Join(append(refusals, context.Cause(ctx), transient)...)
		}
	}
}

var errNoID = errors.New("the service gave an event neither an id nor an error")

// put sends the entries once, and returns for each why it has no id, or nil.
func (b *Bus) put(ctx context.Context, entries []types.PutEventsRequestEntry) []error {
	out, err := b.client().PutEvents(ctx, &eventbridge.PutEventsInput{Entries: entries}, func(o *eventbridge.Options) {
		o.RetryMaxAttempts = 1 // tries are counted here, of calls and of entries alike
	})
	if err != nil {
		return slices.Repeat([]error{err}, len(entries))
	}
	failures := slices.Repeat([]error{errNoID}, len(entries)) // also of an entry without a result
	for i, r := range out.Entries[:min(len(out.Entries), len(entries))] {
		if code := aws.ToString(r.ErrorCode); code != "" {
			failures[i] = &smithy.GenericAPIError{Code: code, Message: aws.ToString(r.ErrorMessage)}
		} else if r.EventId != nil {
			failures[i] = nil
		}
	}
	return failures
}

// isTransient reports whether what failed may succeed when it is sent again: whatever is
// not an answer of the service, its own faults, and throttling.
func isTransient(err error) bool {
	api, answered := errors.AsType[smithy.APIError](err)
	if !answered {
		return !errors.Is(err, errNoID)
	}
	return api.ErrorFault() == smithy.FaultServer || slices.Contains([]string{"InternalFailure", "InternalException", "ThrottlingException"}, api.ErrorCode())
}

func explain(err error) error {
	if api, ok := errors.AsType[smithy.APIError](err); ok && api.ErrorCode() == "ResourceNotFoundException" {
		return errors.Join(ErrNoBus, err)
	}
	return err
}

// PublishError says that some events were not accepted.
type PublishError struct {
	Bus     string
	Missing int // events without an id
	Of      int // events that were to be published
	Err     error
}

// Error names the bus, the count and the causes.
func (e *PublishError) Error() string {
	return fmt.Sprintf("bus: %d of %d events were not accepted by event bus %q: %v", e.Missing, e.Of, e.Bus, e.Err)
}

// Unwrap returns why.
func (e *PublishError) Unwrap() error { return e.Err }

// Unpublished returns Missing, for runs of package singleton, which do not import this
// one.
func (e *PublishError) Unpublished() int { return e.Missing }
