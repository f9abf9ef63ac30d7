package wire

import (
	"math/big"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/deployed/attribute"
)

// Truncate shortens text to n bytes on a rune border, and replaces what is not UTF-8,
// which DynamoDB would refuse together with the write.
func Truncate(s string, n int) string {
	s = strings.ToValidUTF8(s, "\uFFFD")
	if len(s) <= n {
		return s
	}
	for n > 0 && !utf8.RuneStart(s[n]) {
		n--
	}
	return s[:n]
}

// maxText bounds in bytes what is read of a text for people: others may write more
// than we do, and it goes into errors, logs and events.
const maxText = 512

// text reads a text for people, truncated; "" for whatever is not a string.
func text(v types.AttributeValue) string {
	s, _ := attribute.Text(v)
	return Truncate(s, maxText)
}

// The calendar ends where neither JSON nor RFC 3339 can write a time any more.
var (
	firstMS = time.Date(1, 1, 1, 0, 0, 0, int(time.Millisecond), time.UTC).UnixMilli() // one above the zero time, which means none
	lastMS  = time.Date(9999, 12, 31, 23, 59, 59, 999e6, time.UTC).UnixMilli()
)

// expectedTime is what an error expects of an attribute that is a time.
const expectedTime = "a whole number of Unix milliseconds before the year 10000"

// readTime reads Unix milliseconds; zero for whatever is not.
func readTime(v types.AttributeValue) time.Time {
	ms, err := attribute.Integer(v)
	if err != nil || ms < firstMS || ms > lastMS {
		return time.Time{}
	}
	return time.UnixMilli(ms).UTC()
}

// readEnd reads the time from which on DynamoDB finds a number to be at most the
// current whole millisecond: it compares any number, also one with a fraction. ok
// is false for what is no number.
func readEnd(v types.AttributeValue) (at time.Time, ok bool) {
	n, ok := v.(*types.AttributeValueMemberN)
	if !ok {
		return time.Time{}, false
	}
	ms, _, err := big.ParseFloat(n.Value, 10, precision, big.ToPositiveInf)
	if err != nil {
		return time.Time{}, false
	}
	// Where it lies outside of the calendar it is long over, or holds as long as
	// there is one.
	switch {
	case ms.Cmp(new(big.Float).SetInt64(lastMS)) > 0:
		return time.UnixMilli(lastMS).UTC(), true
	case ms.Cmp(new(big.Float).SetInt64(firstMS)) < 0:
		return time.UnixMilli(firstMS).UTC(), true
	}
	whole, rounded := ms.Int64()
	if rounded == big.Below {
		whole++
	}
	return time.UnixMilli(whole).UTC(), true
}

// precision in bits is enough for DynamoDB's 38 digits.
const precision = 128
