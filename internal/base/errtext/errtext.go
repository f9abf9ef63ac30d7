// Package errtext rewrites a run's error for an operator. [Mask] applies before an error is logged or
// stored, and [Plain] when it is shown. Go's error values keep the original text.
package errtext

import (
	"regexp"
	"strings"
)

var (
	// prefix matches a package's name at the start of one of an error's clauses, and
	// the error type and code that a client adds to it.
	prefix = regexp.MustCompile(`(^|[:;] |\n)(?:(?:(?:RunError: )?RunRefused|lockkit|singleton): )+`)
	// request matches the AWS SDK's error. Its groups are the service, the operation and the cause.
	request = regexp.MustCompile(`(?s)(?:; last attempt: |: )operation error ([\w ]+): (\w+), ` +
		`(?:exceeded maximum number of attempts, \d+, )?(?:https response error StatusCode: \d+, RequestID: [^,]*, )?(?:api error )?(.+)`)
)

// Plain removes the prefixes "lockkit:", "singleton:" and "RunRefused:" from an error. If an AWS request
// caused the error, the result starts with AWS's reason. An error without those prefixes is the handler's own,
// so Plain does not change it.
func Plain(text string) string {
	if !prefix.MatchString(text) {
		return text
	}
	text = prefix.ReplaceAllString(text, "$1")
	match := request.FindStringSubmatch(text)
	if match == nil {
		return text
	}
	service, operation := match[1], match[2]
	cause := strings.TrimSuffix(match[3], ".")
	during := strings.TrimSuffix(text, match[0])
	return cause + " (" + service + " " + operation + "; " + during + ")"
}
