package invocation

import (
	"strconv"
	"strings"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/lockkit/singleton"
)

// NoOutcome is reported for a run that failed without returning an outcome.
const NoOutcome = "error"

// TickOf returns the tick in a function's input, or the zero value if the input has none.
// events.Decode rejects an input with custom fields, so TickOf falls back to the wrapper's
// classifier.
func TickOf(input []byte) events.Tick {
	if tick, err := events.Decode(input, time.Now()); err == nil {
		return tick
	}
	return trigger.Config{}.Classify(input).Tick
}

// OutcomeOf splits a failed run's error message into outcome and cause. For any other message
// it returns [NoOutcome] and the whole message. The format is that of [singleton.OutcomeError], which
// Lambda passes on only as text.
func OutcomeOf(message string) (outcome, cause string) {
	if rest, is := strings.CutPrefix(message, "singleton: job "); is {
		job, _ := strconv.QuotedPrefix(rest) // A malformed name fails the check below.
		_, rest, _ = strings.Cut(rest[len(job):], ": ")
		outcome, cause, is = strings.Cut(rest, ": ")
		isOutcome := singleton.Outcome(outcome).IsError() || strings.HasPrefix(cause, trigger.NotRun)
		if is && isOutcome {
			return outcome, cause
		}
	}
	return NoOutcome, message
}
