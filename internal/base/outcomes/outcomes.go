// Package outcomes lists the outcomes of a run, for packages that cannot import package singleton.
// [github.com/solotick/solotick/lockkit/singleton.Outcome] describes them.
//
// To add an outcome, add it to this file. Tests then point to the missing constant, wording, badge
// and documentation.
package outcomes

// The constants are untyped, so that they match both singleton.Outcome and the string fields of
// events and stored records.
const (
	Completed  = "completed"
	Continued  = "continued"
	Skipped    = "skipped"
	Queued     = "queued"
	Duplicate  = "duplicate"
	Superseded = "superseded"
	Paused     = "paused"
	Expired    = "expired"
	Stopped    = "stopped"
	NoStart    = "no_start"
	Failed     = "failed"
	Lost       = "lost"
	OutOfTime  = "out_of_time"
	Blocked    = "blocked"
)

// All returns every outcome.
func All() []string {
	return []string{Completed, Continued, Skipped, Queued, Duplicate, Superseded, Paused, Expired, Stopped, NoStart, Failed, Lost, OutOfTime, Blocked}
}

// IsError reports whether a run with this outcome returns an error.
func IsError(o string) bool { return o == Failed || o == Lost || o == OutOfTime || o == Blocked }
