package wire

import (
	"math"
	"math/big"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/cut"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// maxText limits stored strings that appear in errors, logs and events, in bytes. Other
// clients can write strings of any length.
const maxText = 512

// text returns a truncated string for display, or "" if v is not a string.
func text(v types.AttributeValue) string {
	s, _ := attribute.Text(v)
	return cut.Prefix(s, maxText)
}

// The range of times that JSON and RFC 3339 can represent.
var (
	firstMS = time.Date(1, 1, 1, 0, 0, 0, int(time.Millisecond), time.UTC).UnixMilli() // excludes the zero time, which means unset
	lastMS  = time.Date(9999, 12, 31, 23, 59, 59, 999e6, time.UTC).UnixMilli()
)

// expectedTime describes a valid time attribute in error messages.
const expectedTime = "a whole number of Unix milliseconds before the year 10000"

// readTime decodes Unix milliseconds. It returns zero for an invalid value.
func readTime(v types.AttributeValue) time.Time {
	ms, err := attribute.Integer(v)
	if err != nil || ms < firstMS || ms > lastMS {
		return time.Time{}
	}
	return time.UnixMilli(ms).UTC()
}

// readExpiry decodes the expiry time of a pause. It rounds fractions up to the next millisecond
// to match DynamoDB's numeric comparison. It reports false if v is not a number.
func readExpiry(v types.AttributeValue) (at time.Time, ok bool) {
	n, ok := v.(*types.AttributeValueMemberN)
	if !ok {
		return time.Time{}, false
	}
	ms, _, err := big.ParseFloat(n.Value, 10, precision, big.ToPositiveInf)
	if err != nil {
		return time.Time{}, false
	}
	// Clamp the value to the representable range.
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

// precision is the number of mantissa bits for parsing a DynamoDB number, which has up to 38
// digits.
const precision = 128

// timeValue encodes t as Unix milliseconds. The zero time survives a round trip through
// readTime.
func timeValue(t time.Time) types.AttributeValue { return attribute.Number(t.UnixMilli()) }

// count decodes a small non-negative integer. It returns 0 for an invalid value.
func count(v types.AttributeValue) int {
	n, err := attribute.Integer(v)
	if err != nil || n < 0 || n > math.MaxInt32 {
		return 0
	}
	return int(n)
}

// partitionCount decodes a number of partitions. It returns 0 for an invalid value.
func partitionCount(v types.AttributeValue) int {
	if n := count(v); n <= job.MaxPartitions {
		return n
	}
	return 0
}

// putCount encodes a number, unless it is zero.
func putCount(m lockkit.Item, key string, n int) {
	if n != 0 {
		m[key] = attribute.Number(int64(n))
	}
}

// putText encodes a string, unless it is empty.
func putText(m lockkit.Item, key, s string) {
	if s != "" {
		m[key] = attribute.String(s)
	}
}

// mapOf returns the entries of a map, or nil for any other value.
func mapOf(v types.AttributeValue) map[string]types.AttributeValue {
	if m, ok := v.(*types.AttributeValueMemberM); ok {
		return m.Value
	}
	return nil
}
