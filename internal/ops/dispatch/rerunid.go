package dispatch

import (
	"crypto/rand"
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/solotick/solotick/internal/base/itemloop"
	"github.com/solotick/solotick/internal/toolkit/show"
)

// newRerunID returns an ID that records the first tick of its rerun. A later command can then
// tell which ticks an unfinished rerun has finished, although the lock stores only the latest.
func newRerunID(first time.Time) string {
	return strconv.FormatInt(first.UnixMilli(), 36) + "-" + strings.ToLower(rand.Text()[:8])
}

// isResend reports whether a rerun with this ID gives its items new idempotency keys.
func isResend(id string) bool { return strings.HasPrefix(id, itemloop.ResendPrefix) }

// firstTickOf returns the tick in an ID from newRerunID. It reports false for any other ID.
func firstTickOf(id string) (time.Time, bool) {
	for _, prefix := range []string{itemloop.RestartPrefix, itemloop.RetryPrefix, itemloop.ResendPrefix} {
		id = strings.TrimPrefix(id, prefix)
	}
	first, random, _ := strings.Cut(id, "-")
	ms, err := strconv.ParseInt(first, 36, 64)
	return time.UnixMilli(ms).UTC(), err == nil && ms > 0 && len(random) == 8
}

// A resumeToken holds everything that a command needs to continue an interrupted rerun.
type resumeToken struct {
	id string // see events.Tick.Rerun
	// done is the last completed tick when the rerun started, or zero. Newer ticks must run only
	// once, so they are not repeated if a scheduled tick covers them first.
	done time.Time
	// unfinished is a tick whose run or rerun was unfinished, or zero. It is not repeated if another run finishes it.
	unfinished time.Time
	// cleared is a tick whose output another command's failed rerun may have cleared, or zero. It runs even if it is completed.
	cleared time.Time
}

// String returns ID.DONE_UNFINISHED_CLEARED, without trailing zero times after DONE.
func (t resumeToken) String() string {
	text := t.id + "." + formatTokenTime(t.done)
	if !t.unfinished.IsZero() || !t.cleared.IsZero() {
		text += "_" + formatTokenTime(t.unfinished)
	}
	if !t.cleared.IsZero() {
		text += "_" + formatTokenTime(t.cleared)
	}
	return text
}

func parseResumeToken(text string) (resumeToken, error) {
	invalid := fmt.Errorf("invalid --resume %s: must be the value that an interrupted command printed", show.Quote(text))
	dot := strings.LastIndexByte(text, '.')
	if dot < 1 || dot > maxRerunID || !utf8.ValidString(text) {
		return resumeToken{}, invalid
	}

	var times [3]time.Time
	for i, field := range strings.SplitN(text[dot+1:], "_", len(times)) {
		t, valid := parseTokenTime(field)
		if !valid {
			return resumeToken{}, invalid
		}
		times[i] = t
	}

	return resumeToken{id: text[:dot], done: times[0], unfinished: times[1], cleared: times[2]}, nil
}

// formatTokenTime returns Unix milliseconds in base 36, or "0" for the zero time.
func formatTokenTime(t time.Time) string { return strconv.FormatInt(max(t.UnixMilli(), 0), 36) }

func parseTokenTime(text string) (t time.Time, valid bool) {
	ms, err := strconv.ParseInt(text, 36, 64)
	if ms > 0 {
		t = time.UnixMilli(ms).UTC()
	}
	return t, err == nil && ms >= 0
}

const maxRerunID = 64 // see events.Tick.Rerun
