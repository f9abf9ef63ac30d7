package cost

import (
	"context"
	"sync"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/smithy-go/middleware"
)

// meter counts a client's requests and the capacity that they consume in one table.
type meter struct {
	table string

	mu       sync.Mutex
	requests int
	units    float64 // write units
	reads    float64 // read units
}

// watch is a client option that installs the meter. A rejected request reports no capacity, so
// the meter counts one write unit, the cost of an item under 1 KB.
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
	switch response := out.Result.(type) {
	case *dynamodb.UpdateItemOutput:
		m.units += *response.ConsumedCapacity.CapacityUnits
	case *dynamodb.PutItemOutput:
		m.units += *response.ConsumedCapacity.CapacityUnits
	case *dynamodb.GetItemOutput:
		m.reads += *response.ConsumedCapacity.CapacityUnits
	case *dynamodb.QueryOutput:
		m.reads += *response.ConsumedCapacity.CapacityUnits
	case *dynamodb.TransactWriteItemsOutput:
		for _, c := range response.ConsumedCapacity {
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
