package dynamotest

// consumedCapacity holds the capacity units that a request used in one table.
type consumedCapacity struct {
	TableName     string
	CapacityUnits float64
	Table         *units `json:",omitempty"`
}

type units struct{ CapacityUnits float64 }

// capacityRequest is the parameter that asks for the consumed capacity.
type capacityRequest struct {
	ReturnConsumedCapacity string `json:",omitempty"`
}

func (r capacityRequest) checkCapacity() error {
	return oneOf("returnConsumedCapacity", r.ReturnConsumedCapacity, "INDEXES", "TOTAL", "NONE")
}

func (r capacityRequest) wantsCapacity() bool {
	return r.ReturnConsumedCapacity == "TOTAL" || r.ReturnConsumedCapacity == "INDEXES"
}

// report returns the response's ConsumedCapacity, or nil if it was not requested.
func (r capacityRequest) report(table string, read, write float64) *consumedCapacity {
	if !r.wantsCapacity() {
		return nil
	}
	c := &consumedCapacity{TableName: table, CapacityUnits: read + write}
	if r.ReturnConsumedCapacity == "INDEXES" {
		c.Table = &units{CapacityUnits: read + write}
	}
	return c
}

// reports returns the ConsumedCapacity of each table, in the given order.
func (r capacityRequest) reports(tables []string, read, write map[string]float64) []consumedCapacity {
	if !r.wantsCapacity() {
		return nil
	}
	var all []consumedCapacity
	for _, t := range tables {
		all = append(all, *r.report(t, read[t], write[t]))
	}
	return all
}

const (
	writeUnit = 1024 // bytes
	readUnit  = 4096 // bytes
)

// writeUnits returns the cost of a write: one unit per KB of the old or new item, whichever is
// larger, rounded up. The minimum is one unit, even if the condition fails. Index writes are
// not counted.
func writeUnits(before, after item) float64 {
	return float64(blocks(max(before.size(), after.size()), writeUnit))
}

// readUnits returns the cost of a read: one unit per 4 KB, rounded up, with a minimum of one.
// An eventually consistent read costs half as much.
func readUnits(bytes int, consistent bool) float64 {
	n := float64(blocks(bytes, readUnit))
	if !consistent {
		n /= 2
	}
	return n
}

func blocks(bytes, block int) int { return max((bytes+block-1)/block, 1) }
