// Package trigger classifies the events of an adopted function. An adopted function runs
// behind the wrapper but keeps its own triggers, events and responses. This package decides
// whether an event needs a lock, and derives the lock's name and lease. It does no I/O, so
// tools can use it to predict what a deployed wrapper will do.
//
// A function behind the wrapper is adopted unless it is [Config.Named]. solotick's job template and
// CDK construct set that name.
//
// The same rules apply to Go functions that use the installation; see [LoadGo].
//
// # Modified and forwarded events
//
// The default event of a rule or schedule must arrive unchanged. If it has extra fields or a
// nonempty detail, it gets a separate lock. It is then neither deduplicated nor paused.
//
// If a function invokes itself with its own event, that event can be skipped as a duplicate. Change
// the event first. If it has a tick field, remove that field. Otherwise add any field.
//
// A scheduled event with the field "force": true is a forced rerun, so it runs even if its tick has
// completed. Do not put that field in a trigger's input.
//
// Two events of one rule count as the same tick if they are less than 30 seconds apart, because AWS
// does not say whether a repeated event keeps its time.
//
// # Long constant inputs
//
// Lambda limits a function's variables to 4 KB in total. If an input does not fit in
// SOLOTICK_INPUTS, list "input/HASH" instead of the input. Copy the hash from the lock's name. See
// docs/guarantees.md#triggers.
//
// # Aliases and versions
//
// The names of an alias's locks start with ARN#alias/NAME. Numbered versions and $LATEST share one
// lock.
//
// A job that runs after another job has no trigger that could name an alias, so it runs $LATEST.
package trigger
