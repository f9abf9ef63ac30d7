package control

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/solotick/solotick/internal/base/cut"
	"github.com/solotick/solotick/internal/runner/wire"
	"github.com/solotick/solotick/lockkit"
)

// Size limits in bytes. They keep a lock item without a cursor under 1 KB, so that a renewal costs one
// write unit. That assumes a job name of up to 32 bytes, and a Lambda log stream as the holder label.
const (
	MaxBy     = 32  // an operator's name
	MaxNote   = 128 // the reason for a pause
	MaxReason = 80  // the reason for a release
)

// Controls operates on the jobs in one lock table. It is safe for concurrent use.
type Controls struct{ locks *lockkit.LockTable }

// New returns the controls for a lock table, without sending a request. The lock table must not
// be nil, and must use the same options as the jobs, including the TTL attribute.
func New(locks *lockkit.LockTable) *Controls { return &Controls{locks: locks} }

// response is the result of a conditional write.
type response struct {
	rejected  bool
	now       State // the current state, if the write was rejected
	uncertain bool  // an earlier attempt got no response and may have been applied
}

// changed returns the error for a failed condition.
func (r response) changed(op, want string) error {
	return &ChangedError{Op: op, Want: want, Now: r.now, Unanswered: r.uncertain}
}

// send sends a conditional write and retries transient errors.
func (c *Controls) send(ctx context.Context, job, op string, u wire.Update) (response, error) {
	var err error
	u.Key, err = c.key(job)
	if err != nil {
		return response{}, c.fail(job, op, err)
	}
	if ctx.Err() != nil {
		return response{}, c.fail(job, op, notSent(ctx))
	}

	out, err := u.Send(ctx, c.locks)
	if err == nil && !out.Rejected {
		return response{}, nil
	}

	if err == nil && len(out.Item) == 0 { // the item does not exist, or the endpoint omits it
		out.Item, err = c.read(ctx, job)
	}
	if err != nil {
		if out.Uncertain {
			err = fmt.Errorf("%w: %w", ErrNoAnswer, err)
		}
		return response{}, c.fail(job, op, err)
	}

	r := response{rejected: true, uncertain: out.Uncertain}
	r.now, err = c.decode(job, out.Item)
	return r, err
}

// fail wraps an error with the operation, job and table.
func (c *Controls) fail(job, op string, err error) error {
	return fmt.Errorf("control: %s of job %s in table %q: %w", op, quoteJob(job), c.locks.Table(), err)
}

// notSent returns the error for a context that was canceled before the first request.
func notSent(ctx context.Context) error {
	return fmt.Errorf("nothing was sent: %w", context.Cause(ctx))
}

// key validates a job name and returns its lock's key.
func (c *Controls) key(job string) (lockkit.Item, error) {
	if strings.ContainsFunc(job, unicode.IsControl) {
		return nil, errors.New("invalid job name: must not contain control characters")
	}
	return c.locks.Key(job)
}

// quoteJob quotes a job name and truncates long names.
func quoteJob(job string) string {
	const limit = 64 // bytes
	if len(job) <= limit {
		return quote(job)
	}
	return fmt.Sprintf("%s… (%d bytes)", quote(cut.Prefix(job, limit)), len(job))
}

// quote adds quotation marks. It escapes text only if it could corrupt a terminal's display.
func quote(text string) string {
	if !utf8.ValidString(text) || strings.ContainsFunc(text, func(r rune) bool { return unicode.In(r, unicode.Cc, unicode.Zl, unicode.Zp, unicode.Bidi_Control) }) {
		return strconv.Quote(text)
	}
	return `"` + text + `"`
}

// checkText rejects text that is empty, too long or unsafe to print.
func checkText(what, text string, limit int) error {
	switch {
	case strings.TrimSpace(text) == "":
		return fmt.Errorf("control: %s is empty", what)
	case len(text) > limit:
		return fmt.Errorf("control: %s has %d bytes: must be at most %d", what, len(text), limit)
	case !utf8.ValidString(text):
		return fmt.Errorf("control: %s is not valid UTF-8: %q", what, text)
	case strings.ContainsFunc(text, unicode.IsControl):
		return fmt.Errorf("control: %s has a control character: %q", what, text)
	}
	return nil
}

// Sentinel errors for use with [errors.Is].
var (
	// ErrChanged means that the item changed after the caller read it. See [ChangedError].
	ErrChanged = errors.New("control: state has changed")
	// ErrPaused means that the job is already paused. See [PausedError].
	ErrPaused = errors.New("control: already paused")
	// ErrNoAnswer means that a write got no response and may have been applied. Check the job's
	// state, or retry.
	ErrNoAnswer = errors.New("the request got no response and may have been applied: check the job's state, or retry")
)

// ChangedError reports that a write was rejected because a run or another operator changed the
// item first. It matches [ErrChanged].
type ChangedError struct {
	Op   string // the operation, such as "resume", "stop" or "release"
	Want string // the expected state
	Now  State  // the actual state
	// Unanswered is set if an earlier attempt got no response and may have been applied. The
	// error then also matches [ErrNoAnswer].
	Unanswered bool
}

// Error describes the operation and the expected and actual states.
func (e *ChangedError) Error() string {
	done := "nothing was changed"
	if e.Unanswered {
		done = "an earlier attempt got no response and may have been applied"
	}
	return fmt.Sprintf("control: %s of job %s in table %q: expected %s, but %s: %s; check the job before you retry", e.Op, quoteJob(e.Now.Job), e.Now.Table, e.Want, e.Now, done)
}

// Is matches [ErrChanged], and also [ErrNoAnswer] if Unanswered is set.
func (e *ChangedError) Is(target error) bool {
	return target == ErrChanged || (e.Unanswered && target == ErrNoAnswer)
}

// PausedError reports that the job is already paused. It matches [ErrPaused]. Use
// [Controls.Replace] to change the pause.
type PausedError struct {
	Job, Table string
	Pause      Pause // the existing pause
}

// Error names the job and who paused it.
func (e *PausedError) Error() string {
	return fmt.Sprintf("control: job %s in table %q is already paused %s: use Replace to change the pause", quoteJob(e.Job), e.Table, e.Pause)
}

// Is matches [ErrPaused].
func (e *PausedError) Is(target error) bool { return target == ErrPaused }
