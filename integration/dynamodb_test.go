//go:build integration

package integration

import (
	"maps"
	"os"
	"slices"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/lockkit/locktest/conformance"
)

// known lists the checks that each emulator is expected to fail, with the impact on lockkit.
// DYNAMODB_IMPLEMENTATION selects the emulator.
var known = map[string]map[string]string{
	"dynoxide": {
		"old image of a new item": "3.2.0 returns the key, but DynamoDB returns no image; lockkit reads only the token",
	},
	"dynamodb-local": {}, // untested
	"ministack": {
		"broken expressions": "1.5.33 accepts some invalid expressions and ignores the invalid part; lockkit sends none",
	},
}

// TestDynamoDB runs the conformance suite against the endpoint.
func TestDynamoDB(t *testing.T) {
	client := plainClient(endpoint(t), nil)
	var opts []conformance.Option
	if name := os.Getenv("DYNAMODB_IMPLEMENTATION"); name != "" {
		failures, ok := known[name]
		if !ok {
			t.Fatalf("DYNAMODB_IMPLEMENTATION is %q: want one of %q, or nothing", name, slices.Sorted(maps.Keys(known)))
		}
		for check, why := range failures {
			opts = append(opts, conformance.Known(check, why))
		}
	}
	conformance.Run(t, func(testing.TB) *dynamodb.Client { return client }, opts...)
}
