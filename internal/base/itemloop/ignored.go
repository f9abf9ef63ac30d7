package itemloop

import "strings"

// These phrases are in the stored text of an ignored error, which has no other record of its kind. They must not change.
const (
	// RanEarly precedes the text of a loop's error that the handler ignored, in a run that therefore failed.
	// Earlier releases completed such a tick, and stored only the error.
	RanEarly = "later code ran despite: "
	// CalledAgain precedes the text of an error after which the handler called its loop again.
	CalledAgain = "the loop restarted after: "
	// CalledAfterYield is the whole text for a handler that called its loop again after a yield.
	CalledAfterYield = CalledAgain + "a yield; finished pages may be cleared, so first deploy without the retry"
	// CommitOnlyOnce is in the error of a run's second Commit.
	CommitOnlyOnce = "can call Commit only once"
)

// IgnoredKind says what a handler did about an error that did not keep its tick from completing.
type IgnoredKind int

// The kinds of ignored error.
const (
	ReturnedSuccess     IgnoredKind = iota // its loop had failed; only earlier releases completed such a tick
	RanLaterCode                           // see [RanEarly]
	Restarted                              // see [CalledAgain]
	RestartedAfterYield                    // see [CalledAfterYield]
	FailedAfterCommit
	CommittedTwice
)

// KindOfIgnored decodes the kind of a stored error. A partition's number can precede a phrase. If the handler's own
// text adds a second phrase, a restart wins, because only a restart opens an incident.
func KindOfIgnored(text string, afterCommit bool) IgnoredKind {
	switch {
	case afterCommit && strings.Contains(text, CommitOnlyOnce):
		return CommittedTwice
	case afterCommit:
		return FailedAfterCommit
	case strings.Contains(text, CalledAfterYield):
		return RestartedAfterYield
	case strings.Contains(text, CalledAgain):
		return Restarted
	case strings.Contains(text, RanEarly):
		return RanLaterCode
	default:
		return ReturnedSuccess
	}
}

// IsRestart reports whether the handler called its loop again, so that pages may be missing or repeated.
func (k IgnoredKind) IsRestart() bool { return k == Restarted || k == RestartedAfterYield }
