package awserr

import (
	"errors"
	"fmt"
	"testing"

	"github.com/aws/smithy-go"
)

func TestCodeFindsOnlyAWSResponses(t *testing.T) {
	denied := fmt.Errorf("read: %w", &smithy.GenericAPIError{Code: "AccessDenied"})
	for err, want := range map[error]string{denied: "AccessDenied", errors.New("AccessDenied"): "", nil: ""} {
		if got := Code(err); got != want {
			t.Errorf("Code(%v) = %q, want %q", err, got, want)
		}
		if got := HasCode(err, "Throttling", "AccessDenied"); got != (want != "") {
			t.Errorf("HasCode(%v) = %t", err, got)
		}
		if HasCode(err, "Access") {
			t.Errorf("HasCode(%v) matches a part of the code", err)
		}
	}
}
