package canary

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/aws/smithy-go"

	"github.com/solotick/solotick/internal/base/awserr"
	"github.com/solotick/solotick/internal/ops/check"
)

// failure makes a check fail. Any error other than a failure or [skipped] is a failed request of the
// canary itself, which says nothing about the installation.
type failure struct {
	got    string // safe to publish
	detail string // can contain any text, so it is only logged
}

func (f *failure) Error() string { return strings.TrimSpace(f.got + "\n" + f.detail) }

// failf returns a failure. The arguments must be safe to publish.
func failf(format string, args ...any) error { return &failure{got: fmt.Sprintf(format, args...)} }

// skipped says why a check was not tried. Both texts are safe to publish.
type skipped struct{ reason, remedy string }

func (s *skipped) Error() string { return s.reason }

func needs(other string) error {
	return &skipped{reason: "it needs the check " + other + ", which did not pass", remedy: "Fix the check " + other + " first."}
}

func needsAWS(reason string) error {
	return &skipped{reason: reason, remedy: "Run the canary in an AWS account."}
}

// The forms of the outside text that a finding can quote. Neither can hold an account ID, an ARN, an
// address or a URL.
var (
	errorCode = regexp.MustCompile(`^[A-Za-z]{1,40}(\.[A-Z][A-Za-z]{1,40})?$`)
	release   = regexp.MustCompile(`^(devel|v\d{1,3}\.\d{1,3}\.\d{1,3}(-[\da-z.-]{1,40})?)`)
)

// quoteCode returns an error code in parentheses, or "" for any other text.
func quoteCode(code string) string {
	if !errorCode.MatchString(code) {
		return ""
	}
	return " (" + code + ")"
}

// codeOf is like [quoteCode] for the code of an AWS error.
func codeOf(err error) string { return quoteCode(awserr.Code(err)) }

// finding converts the result of a step, and logs the text that the finding must omit.
func (c *Canary) finding(s step, seen string, err error) check.Finding {
	f := check.Finding{Check: s.name, Promise: s.promise, Result: check.NotTried}

	failed, isFailure := errors.AsType[*failure](err)
	skip, isSkipped := errors.AsType[*skipped](err)
	switch {
	case err == nil:
		f.Result = check.Held
		f.Seen = seen
	case isFailure:
		f.Result = check.Broken
		f.Expected = s.promise
		f.Got = failed.got
		f.Remedy = s.remedy
		if failed.detail != "" {
			c.logf("%s: %s", s.name, failed.detail)
		}
	case isSkipped:
		f.Reason = skip.reason
		f.Remedy = skip.remedy
	default:
		c.logf("%s: %v", s.name, err)

		request := "a request"
		if op, ok := errors.AsType[*smithy.OperationError](err); ok {
			request = "the request " + op.Operation() + " to " + op.Service()
		}
		f.Reason = request + " failed" + codeOf(err)
		f.Remedy = "Give your credentials that permission, and run the canary again."
		f.Transient = !strings.Contains(codeOf(err), "AccessDenied")
		if f.Transient {
			f.Remedy = "Read the error in the progress output, and run the canary again."
		}
	}

	return f
}
