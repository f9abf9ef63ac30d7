package discovery

import (
	"errors"
	"testing"

	"github.com/aws/smithy-go"
)

func TestKeyErrorNeedsCodeAndMentionOfKMS(t *testing.T) {
	for _, c := range []struct {
		err  error
		want bool
	}{
		{&smithy.GenericAPIError{Code: "AccessDeniedException", Message: "not authorized to perform kms:Decrypt"}, true},
		{&smithy.GenericAPIError{Code: "ValidationException", Message: "the KMS key is disabled"}, true},
		{&smithy.GenericAPIError{Code: "AccessDeniedException", Message: "not authorized to perform scheduler:GetSchedule"}, false},
		{&smithy.GenericAPIError{Code: "ThrottlingException", Message: "KMS is busy"}, false},
		{errors.New("KMS is unreachable"), false},
	} {
		if got := isKeyError(c.err); got != c.want {
			t.Errorf("isKeyError(%v) = %t, want %t", c.err, got, c.want)
		}
	}
}
