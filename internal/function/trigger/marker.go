package trigger

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/itemloop"
)

// A marker begins the delivery ID of a forced run or a continuation. A URL query follows, with
// these optional keys:
//
//	id         the JSON value that the marker replaced
//	since      the start of a forced run's interval
//	rerun      a forced run's ID
//	partition  a continuation's partition
//	tick       a continuation's tick, if the event's whole seconds cannot express it
//
// The marker is in the delivery ID because the lock name leaves that field out. A retry of skipped
// items has a separate marker. Lambda's queue and dead-letter queues store events, so markers must
// not change.
const (
	forceMarker    = manualID + "-force?"
	retryMarker    = manualID + "-skipped?"
	continueMarker = manualID + "-continue?"
)

// mark adds the marker for a forced tick or a continuation to a [OncePerTick] event.
func (c Config) mark(event []byte, tick events.Tick) ([]byte, error) {
	marker := forceMarker
	query := url.Values{}
	if !tick.Since.IsZero() {
		query.Set("since", tick.Since.UTC().Format(time.RFC3339Nano))
	}
	if tick.Rerun != "" {
		query.Set("rerun", tick.Rerun)
	}
	if itemloop.IsRetry(tick.Rerun) {
		marker = retryMarker
	}
	if tick.Partitioned {
		query.Set("partition", strconv.Itoa(tick.Partition))
	}
	if tick.Source == events.KindContinuation {
		marker = continueMarker
		if tick.Time.Nanosecond() != 0 {
			query.Set("tick", tick.Time.UTC().Format(time.RFC3339Nano))
		}
	}

	key := keysOf(event).id
	var marked []byte
	if f, found := lastField(event, key); found {
		query.Set("id", string(f.value))
		marked = f.replace(event, encode(marker+query.Encode()))
	} else {
		before, after, _ := bytes.Cut(event, []byte("{"))
		marked = fmt.Appendf(nil, `%s{%q:%s,%s`, before, key, encode(marker+query.Encode()), after)
	}

	if c.classifyAdopted(marked).Trigger != c.classifyAdopted(event).Trigger {
		return nil, errors.New(`cannot force or continue a tick, because the trigger's input has its own "attempt" or "execution_id" field: set "execution_id" to a nonempty string in the input, or rename the field`)
	}
	return marked, nil
}

// cutMarker reverses mark. The tick that it returns has a time only if the marker has one.
func cutMarker(payload []byte) (usual []byte, tick events.Tick, found bool) {
	if len(payload) > maxScheduled || !bytes.Contains(payload, []byte(manualID)) {
		return nil, tick, false
	}
	f, _ := lastField(payload, keysOf(payload).id)
	var id string
	_ = json.Unmarshal(f.value, &id) // any other type is not a marker
	marker, text, _ := strings.Cut(id, "?")
	query, err := url.ParseQuery(text)
	switch {
	case err != nil:
		return nil, tick, false
	case marker+"?" == forceMarker, marker+"?" == retryMarker && itemloop.IsRetry(query.Get("rerun")):
		tick = events.Tick{Source: events.KindManual, Force: true, Since: parseTime(query.Get("since")), Rerun: query.Get("rerun")}
	case marker+"?" == continueMarker:
		tick = events.Tick{Source: events.KindContinuation, Time: parseTime(query.Get("tick")), Partitioned: query.Has("partition")}
		tick.Partition, err = strconv.Atoi(cmp.Or(query.Get("partition"), "0"))
		if err != nil {
			tick.Partition = -1 // the run rejects it
		}
	default:
		return nil, tick, false
	}
	if query.Has("id") {
		return f.replace(payload, []byte(query.Get("id"))), tick, true
	}
	return withoutField(payload, f), tick, true
}

// withoutField removes a field and its comma from an object that has other fields.
func withoutField(event []byte, f field) []byte {
	fields, _ := splitObject(event)
	if i := slices.IndexFunc(fields, func(other field) bool { return other.end == f.end }); i > 0 {
		return slices.Concat(event[:fields[i-1].end], event[f.end:])
	}
	_, after, _ := bytes.Cut(event[f.end:], []byte(","))
	return slices.Concat(event[:bytes.IndexByte(event, '{')+1], after)
}
