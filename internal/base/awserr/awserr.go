// Package awserr classifies the errors of AWS requests by their error code.
package awserr

import (
	"errors"
	"slices"

	"github.com/aws/smithy-go"
)

// NotEmulated is the error code that solotick's local server returns for an AWS service that it
// does not emulate.
const NotEmulated = "NotPlayedHere"

// Code returns the error code of the AWS response in err. It returns "" for any other error, such as
// a network failure, and for nil.
func Code(err error) string {
	if api, ok := errors.AsType[smithy.APIError](err); ok {
		return api.ErrorCode()
	}
	return ""
}

// HasCode reports whether err is an AWS response with one of the codes. The codes must not be empty.
func HasCode(err error, codes ...string) bool { return slices.Contains(codes, Code(err)) }
