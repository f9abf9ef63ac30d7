package wire

import (
	"errors"
	"strings"

	"github.com/solotick/solotick/internal/base/cut"
	"github.com/solotick/solotick/internal/base/errtext"
)

// MaxError is the size limit of an error message on the lock item, in bytes.
const MaxError = 120

// denial precedes the action in IAM's message, which every AWS SDK passes on unchanged.
const denial = "not authorized to perform"

// ShortenError shortens text, which describes err, to at most n bytes and marks each cut. It keeps
// the innermost error, because a URL or a key often precedes that error and advice often follows it.
// It first masks secrets.
func ShortenError(text string, err error, n int) string {
	text = errtext.Mask(strings.ToValidUTF8(text, "\uFFFD"))
	if len(text) <= n {
		return text
	}

	cause := errtext.Mask(strings.ToValidUTF8(innermost(err).Error(), "\uFFFD"))
	isLongDenial := len(cause) > n/2 && strings.Contains(cause, denial)
	if at := strings.LastIndex(text, denial); at >= 0 && isLongDenial { // EC2 starts with a denial that has no action
		return shortenDenial(text[:at], text[at:], n)
	}

	start := strings.Index(text, cause)
	if start < 0 || cause == "" { // the caller has already summarized the cause
		return cut.Short(text, n)
	}

	before := text[:start]
	end := ""
	if start+len(cause) < len(text) {
		end = cut.Mark
	}
	room := n - len(end)
	if len(before)+len(cause) <= room {
		return cut.Short(text, n)
	}
	if _, own, found := strings.Cut(cause, "singleton: "); found && len(own) > n { // a client has passed on our error, which starts with its cause
		return cut.Short(own, n)
	}

	before = cut.Short(before, max(room-len(cause), n/5))
	room -= len(before)
	if len(cause) > room { // other languages have no chain of errors, and often end with the cause
		tail := strings.ToValidUTF8(cause[len(cause)-room*2/5:], "")
		cause = cut.Short(cause, room-len(tail)) + tail
	}
	return before + cause + end
}

// shortenDenial keeps the denied action, and then as much of the resource's name as fits. The end of
// IAM's message alone would suggest the opposite: "policy allows the action".
func shortenDenial(before, denied string, n int) string {
	const onResource = " on resource: "
	action, resource, _ := strings.Cut(denied, onResource)
	if arn := strings.SplitN(resource, ":", 6); len(arn) == 6 && arn[0] == "arn" {
		denied = action + onResource + cut.Mark + arn[5]
	}

	room := min(n/3, n-len(action)-len(cut.Mark))
	before = cut.Short(before, max(room, len(cut.Mark)))
	return cut.Short(before+denied, n)
}

// innermost follows a chain of errors. Of several wrapped errors it follows the last, because the
// first is usually a sentinel.
func innermost(err error) error {
	for {
		inner := errors.Unwrap(err)
		if several, is := err.(interface{ Unwrap() []error }); is && len(several.Unwrap()) > 0 {
			inner = several.Unwrap()[len(several.Unwrap())-1]
		}
		if inner == nil {
			return err
		}
		err = inner
	}
}
