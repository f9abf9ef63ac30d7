package wire

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/solotick/solotick/internal/base/cut"
	"github.com/solotick/solotick/internal/base/errtext"
	"github.com/solotick/solotick/internal/base/itemloop"
)

func TestShortenErrorKeepsCause(t *testing.T) {
	denied, long := errors.New("permission denied"), strings.Repeat("é", 200)
	for want, err := range map[string]error{
		"short: permission denied": fmt.Errorf("short: %w", denied),
		"…permission denied":       fmt.Errorf("get %s: %w", long, denied),
		"…permission denied…":      fmt.Errorf("%w: get %s: %w; see %s", ErrConflict, long, denied, long),
		"create: permission denie": fmt.Errorf("create: %w; run %s", denied, long),
		"raise MaxCursor to 551":   errors.New("RunError: singleton: item key has 156 bytes: must be at most 143; shorten it, or raise MaxCursor to 551; the key is " + long),
		"é: connection refused":    errors.New("ConnectionError: " + long + ": connection refused"),
	} {
		if got := ShortenError(err.Error(), err, MaxError); !strings.Contains(got, want) {
			t.Errorf("got %q, want it to contain %q", got, want)
		}
	}
}

const iamDenial = "User: arn:aws:sts::123456789012:assumed-role/shop-RefillRole-1A2B3C4D5E6F/refill is not authorized to perform: dynamodb:UpdateItem " +
	"on resource: arn:aws:dynamodb:us-east-1:123456789012:table/orders because no identity-based policy allows the dynamodb:UpdateItem action"

func TestShortenErrorKeepsDeniedAction(t *testing.T) {
	const action = "not authorized to perform: dynamodb:UpdateItem"
	longestBlame := len(itemloop.Blame(strings.Repeat("k", 36)))

	for sdk, err := range map[string]error{
		"Go":      fmt.Errorf("refill: %w", errors.New("api error AccessDeniedException: "+iamDenial)),
		"Python":  errors.New("ClientError: An error occurred (AccessDeniedException) when calling the UpdateItem operation: " + iamDenial),
		"Node.js": errors.New("AccessDeniedException: " + iamDenial),
	} {
		for limit, want := range map[int]string{MaxError: action + " on resource: …table/orders", MaxError - longestBlame: action} {
			if got := ShortenError(err.Error(), err, limit); !strings.Contains(got, want) {
				t.Errorf("%s: got %q, want it to contain %q", sdk, got, want)
			}
		}
	}
}

// EC2 puts a generic denial before IAM's message.
func TestShortenErrorKeepsDeniedEC2Action(t *testing.T) {
	const action = "not authorized to perform: ec2:DescribeSnapshots"
	err := errors.New("UnauthorizedOperation: You are not authorized to perform this operation. " +
		"User: arn:aws:sts::123456789012:assumed-role/nightly-FunctionRole-1A2B3C4D5E6F/nightly is " + action +
		" because no identity-based policy allows the ec2:DescribeSnapshots action")

	if got := ShortenError(err.Error(), err, MaxError); !strings.Contains(got, action) {
		t.Errorf("got %q, want it to contain %q", got, action)
	}
}

func TestShortenErrorMasksBeforeCutting(t *testing.T) {
	for n := range 2 * MaxError {
		err := errors.New(strings.Repeat("a", n) + " postgres://app:ZZZZZZZZ@db " + strings.Repeat("b", 2*MaxError-n))
		if got := ShortenError(err.Error(), err, MaxError); strings.Contains(got, "Z") {
			t.Fatalf("got a part of the password: %q", got)
		}
	}
}

func FuzzShortenErrorMarksEveryCut(f *testing.F) {
	long := strings.Repeat("é\xff", 90)
	for _, parts := range [][3]string{{"", "", ""}, {long, "a", ""}, {"a", long, "b"}, {long, long, long}, {"", "a", long}, {long, "", ""}, {long, iamDenial, ""}} {
		f.Add(parts[0], parts[1], parts[2], uint8(0))
	}
	f.Fuzz(func(t *testing.T, before, cause, after string, extra uint8) {
		err, limit := fmt.Errorf("%s%w%s", before, errors.New(cause), after), MaxError/2+int(extra)
		whole, got := errtext.Mask(strings.ToValidUTF8(err.Error(), "\uFFFD")), ShortenError(err.Error(), err, limit)
		if len(got) > limit || !utf8.ValidString(got) || (got != whole && !strings.Contains(got, cut.Mark)) {
			t.Errorf("%q in %d bytes: %q", whole, limit, got)
		}
	})
}
