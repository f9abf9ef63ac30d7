package conformance_test

import (
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/locktest/conformance"
)

// On AWS, a holder's transaction can conflict with its heartbeat.
func TestLocksTolerateConflicts(t *testing.T) {
	db := locktest.New()
	db.Inject(dynamotest.Fault{Operation: "TransactWriteItems", Kind: dynamotest.FaultConflict, Count: 2})
	conformance.Locks(t, func(testing.TB) *dynamodb.Client { return db.Client() }, conformance.OnVirtualTime())
}
