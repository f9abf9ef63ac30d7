package control

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/internal/wire"
)

// Bounds in bytes of what an operator writes. With them the item of a job stays
// under 1 KB, so that no renewal costs more because somebody explained himself.
const (
	MaxBy     = 32  // of a name
	MaxNote   = 128 // of the reason for a pause
	MaxReason = 80  // of the reason for a release, which goes into the run's record
)

// Controls are the controls of the jobs whose locks are in one table. They hold
// no state and are safe for concurrent use. Each is tried up to four times for three
// seconds: without a deadline in ctx it can take 13 seconds on a network that
// swallows requests.
type Controls struct{ locks *lockkit.LockTable }

// New returns the controls of the jobs in a table. The options of the LockTable
// must be those of the jobs' own, the attribute for the time to live included.
// It sends nothing; locks must not be nil.
func New(locks *lockkit.LockTable) *Controls { return &Controls{locks: locks} }

// answer is what DynamoDB said to a control.
type response struct {
	rejected  bool
	now       State // of a refused one: what is there
	uncertain bool  // an earlier try had no answer, so it may have been applied
}

// changed is the error of a control that met another item than its caller saw.
func (r response) changed(op, want string) error {
	return &ChangedError{Op: op, Want: want, Now: r.now, Unanswered: r.uncertain}
}

// send sends a control, such as "pause", until it is answered.
func (c *Controls) send(ctx context.Context, job, op string, u wire.Update) (response, error) {
	var err error
	if u.Key, err = c.key(job); err != nil {
		return response{}, c.fail(job, op, err)
	}
	if ctx.Err() != nil {
		return response{}, c.fail(job, op, notSent(ctx))
	}
	out, err := u.Send(ctx, c.locks)
	if err == nil && !out.Refused {
		return response{}, nil
	}
	if err == nil && len(out.Item) == 0 { // there is none, or the endpoint leaves it out
		out.Item, err = c.read(ctx, job)
	}
	if err != nil {
		if out.Unanswered {
			err = fmt.Errorf("%w: %w", ErrNoAnswer, err)
		}
		return response{}, c.fail(job, op, err)
	}
	r := response{rejected: true, uncertain: out.Unanswered}
	r.now, err = c.decode(job, out.Item)
	return r, err
}

// fail names the control in an error.
func (c *Controls) fail(job, op string, err error) error {
	return fmt.Errorf("control: %s of job %s in table %q: %w", op, quoteJob(job), c.locks.Table(), err)
}

// notSent tells a control that changed nothing from one that may have.
func notSent(ctx context.Context) error {
	return fmt.Errorf("nothing was sent, the context had ended before: %w", context.Cause(ctx))
}

// key is the key of a job's lock. A name that no job can have is an error.
func (c *Controls) key(job string) (lockkit.Item, error) {
	if strings.ContainsFunc(job, unicode.IsControl) {
		return nil, errors.New("the name of the job has a control character, and no job has one: correct it")
	}
	return c.locks.Key(job)
}

// quoteJob quotes a job's name and shortens one that would hide the rest of a line.
func quoteJob(job string) string {
	const limit = 64 // bytes
	if len(job) <= limit {
		return quote(job)
	}
	return fmt.Sprintf("%s… (%d bytes)", quote(wire.Truncate(job, limit)), len(job))
}

// quote puts a text between quotation marks as it is. One that would control what shows
// it, or turn its direction, gets escapes.
func quote(text string) string {
	if !utf8.ValidString(text) || strings.ContainsFunc(text, func(r rune) bool { return unicode.In(r, unicode.Cc, unicode.Zl, unicode.Zp, unicode.Bidi_Control) }) {
		return strconv.Quote(text)
	}
	return `"` + text + `"`
}

// checkText refuses before any request what would not fit on the item or would
// break the terminal that shows it.
func checkText(what, text string, limit int) error {
	switch {
	case strings.TrimSpace(text) == "":
		return fmt.Errorf("control: %s is empty: the next one who looks must know", what)
	case len(text) > limit:
		return fmt.Errorf("control: %s has %d bytes, expected at most %d: it lies on the item of the lock, which every run writes: shorten it", what, len(text), limit)
	case !utf8.ValidString(text):
		return fmt.Errorf("control: %s is not valid UTF-8: %q", what, text)
	case strings.ContainsFunc(text, unicode.IsControl):
		return fmt.Errorf("control: %s has a control character: %q", what, text)
	}
	return nil
}

// Errors to branch on with errors.Is. The values behind them carry the facts.
var (
	// ErrChanged says that the item is not what the caller saw; see [ChangedError].
	ErrChanged = errors.New("control: changed meanwhile")
	// ErrPaused says that the job is paused already; see [PausedError].
	ErrPaused = errors.New("control: paused already")
	// ErrNoAnswer says that no answer came to a control: it may have been applied.
	// Look at the job, or do the same again.
	ErrNoAnswer = errors.New("no answer came, so it may have been applied: look at the job, or do the same again")
)

// ChangedError says that a control did nothing, because the item is not what its
// caller saw: somebody else, or the job itself, was there first. It matches
// [ErrChanged].
type ChangedError struct {
	Op   string // "resume", "stop" or "release"
	Want string // what the control was for
	Now  State  // what is there instead
	// Unanswered: an earlier try had no answer, and what is there now does not tell
	// whether it was applied. The error matches [ErrNoAnswer], too.
	Unanswered bool
}

// Error names the control, what it was for and what is there now.
func (e *ChangedError) Error() string {
	done := "nothing was changed"
	if e.Unanswered {
		done = "an earlier try had no answer and may have been applied before"
	}
	return fmt.Sprintf("control: %s of job %s in table %q: it was for %s, and %s: %s; look again and decide anew", e.Op, quoteJob(e.Now.Job), e.Now.Table, e.Want, e.Now, done)
}

// Is matches [ErrChanged], and [ErrNoAnswer] after a try without an answer.
func (e *ChangedError) Is(target error) bool {
	return target == ErrChanged || e.Unanswered && target == ErrNoAnswer
}

// PausedError says that the job is paused already. [Controls.Replace] changes a
// pause that is there. It matches [ErrPaused].
type PausedError struct {
	Job, Table string
	Pause      Pause // the one that is there
}

// Error names the job and who paused it.
func (e *PausedError) Error() string {
	return fmt.Sprintf("control: job %s in table %q is paused already, %s: replace that pause by its id, or leave it", quoteJob(e.Job), e.Table, e.Pause)
}

// Is matches [ErrPaused].
func (e *PausedError) Is(target error) bool { return target == ErrPaused }
