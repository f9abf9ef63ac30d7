// Package attribute makes, reads and describes the attribute values of DynamoDB that
// solotick's items are made of.
package attribute

import (
	"errors"
	"strconv"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
)

// String makes a string.
func String(s string) types.AttributeValue { return &types.AttributeValueMemberS{Value: s} }

// Number makes a whole number; its digits are exact.
func Number(n int64) types.AttributeValue {
	return &types.AttributeValueMemberN{Value: strconv.FormatInt(n, 10)}
}

// Text reads a string; ok is false for whatever is none.
func Text(v types.AttributeValue) (text string, ok bool) {
	s, ok := v.(*types.AttributeValueMemberS)
	if !ok {
		return "", false
	}
	return s.Value, true
}

// Integer reads a whole number without a float on the way: tokens are exact up to the
// largest int64.
func Integer(v types.AttributeValue) (int64, error) {
	n, ok := v.(*types.AttributeValueMemberN)
	if !ok {
		return 0, errors.New(Describe(v) + " is not a number")
	}
	return strconv.ParseInt(n.Value, 10, 64)
}

// Describe says for people what a value is: a number with its digits, and of anything else
// the kind only, because it may be anybody's data.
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

// maxDigits is more than the 38 digits of DynamoDB, a sign, a point and an exponent.
const maxDigits = 48
