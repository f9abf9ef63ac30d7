// Package attribute builds, reads and describes DynamoDB attribute values.
package attribute

import (
	"errors"
	"strconv"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
)

// String returns a string attribute.
func String(s string) types.AttributeValue { return &types.AttributeValueMemberS{Value: s} }

// Number returns a number attribute.
func Number(n int64) types.AttributeValue {
	return &types.AttributeValueMemberN{Value: strconv.FormatInt(n, 10)}
}

// Text returns the string in v. It reports false if v is not a string.
func Text(v types.AttributeValue) (text string, ok bool) {
	s, ok := v.(*types.AttributeValueMemberS)
	if !ok {
		return "", false
	}
	return s.Value, true
}

// Integer parses v as an int64. It avoids floating point, so large fencing tokens stay exact.
func Integer(v types.AttributeValue) (int64, error) {
	n, ok := v.(*types.AttributeValueMemberN)
	if !ok {
		return 0, errors.New(Describe(v) + " is not a number")
	}
	return strconv.ParseInt(n.Value, 10, 64)
}

// Describe formats v for an error message. It shows the contents of numbers only, because
// other values may be sensitive.
func Describe(v types.AttributeValue) string {
	switch v := v.(type) {
	case nil:
		return "absent"
	case *types.AttributeValueMemberN:
		return "the number " + v.Value[:min(len(v.Value), maxDigits)]
	case *types.AttributeValueMemberS:
		if v.Value == "" {
			return "an empty string"
		}
		return "a string (" + strconv.Itoa(len(v.Value)) + " bytes)"
	case *types.AttributeValueMemberM:
		return "a map"
	case *types.AttributeValueMemberL:
		return "a list"
	case *types.AttributeValueMemberBOOL:
		return "a boolean"
	case *types.AttributeValueMemberNULL:
		return "null"
	case *types.AttributeValueMemberB:
		return "binary data"
	default:
		return "a set"
	}
}

// maxDigits allows for DynamoDB's 38 digits plus a sign, a decimal point and an exponent.
const maxDigits = 48
