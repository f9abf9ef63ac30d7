package cost

import (
	"context"
	"sync"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/smithy-go/middleware"
)

// meter counts what a client's requests cost in one table.
type meter struct {
	table string

	mu       sync.Mutex
	requests int
	units    float64 // of writes
	reads    float64 // units of GetItem and Query
}

// watch is an option of a client. What is refused brings no cost along: it is counted
// as one unit, which the item of a lock never exceeds.
func (m *meter) watch(o *dynamodb.Options) {
	o.APIOptions = append(o.APIOptions, func(stack *middleware.Stack) error {
		return stack.Initialize.Add(middleware.InitializeMiddlewareFunc("meter", m.count), middleware.Before)
	})
}

func (m *meter) count(ctx context.Context, in middleware.InitializeInput, next middleware.InitializeHandler) (middleware.InitializeOutput, middleware.Metadata, error) {
	switch p := in.Parameters.(type) {
	case *dynamodb.UpdateItemInput:
		p.ReturnConsumedCapacity = types.ReturnConsumedCapacityTotal
	case *dynamodb.PutItemInput:
		p.ReturnConsumedCapacity = types.ReturnConsumedCapacityTotal
	case *dynamodb.TransactWriteItemsInput:
		p.ReturnConsumedCapacity = types.ReturnConsumedCapacityTotal
	case *dynamodb.GetItemInput:
		p.ReturnConsumedCapacity = types.ReturnConsumedCapacityTotal
	case *dynamodb.QueryInput:
		p.ReturnConsumedCapacity = types.ReturnConsumedCapacityTotal
	}
	out, meta, err := next.HandleInitialize(ctx, in)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.requests++
	if err != nil {
		m.units++
		return out, meta, err
	}
	switch answer := out.Result.(type) {
	case *dynamodb.UpdateItemOutput:
		m.units += *answer.ConsumedCapacity.CapacityUnits
	case *dynamodb.PutItemOutput:
		m.units += *answer.ConsumedCapacity.CapacityUnits
	case *dynamodb.GetItemOutput:
		m.reads += *answer.ConsumedCapacity.CapacityUnits
	case *dynamodb.QueryOutput:
		m.reads += *answer.ConsumedCapacity.CapacityUnits
	case *dynamodb.TransactWriteItemsOutput:
		for _, c := range answer.ConsumedCapacity {
			if *c.TableName == m.table {
				m.units += *c.CapacityUnits
			}
		}
	}
	return out, meta, err
}

func (m *meter) reset() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.requests, m.units, m.reads = 0, 0, 0
}
