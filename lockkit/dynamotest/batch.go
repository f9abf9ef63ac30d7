package dynamotest

import (
	"maps"
	"slices"
)

const (
	maxBatchGet   = 100
	maxBatchBytes = 16 << 20
)

type batchGetRequest struct {
	capacityRequest
	throttling
	RequestItems map[string]*batchKeys
}

// batchKeys is the part of a BatchGetItem request for one table.
type batchKeys struct {
	Keys                 []wireItem
	ProjectionExpression *string `json:",omitempty"`
	ConsistentRead       bool    `json:",omitempty"`
	placeholders
	legacy
}

func (r *batchGetRequest) tableName() string { return firstTable(r.RequestItems) }

func (r *batchGetRequest) size() (n int) {
	for _, keys := range r.RequestItems {
		if keys != nil {
			n += len(keys.Keys)
		}
	}
	return n
}

func firstTable[V any](requests map[string]V) string {
	first := ""
	for name := range requests {
		name = tableName(name)
		if first == "" || name < first {
			first = name
		}
	}
	return first
}

func (r *batchGetRequest) run(db *DB) (any, error) {
	if err := r.checkCapacity(); err != nil {
		return nil, err
	}
	for _, keys := range r.RequestItems {
		if keys == nil || len(keys.Keys) == 0 {
			return nil, validation("1 validation error detected: Value at 'requestItems.member.keys' failed to satisfy constraint: Member must have length greater than or equal to 1")
		}
	}
	total := r.size()
	switch {
	case total == 0:
		return nil, validation("1 validation error detected: Value '{}' at 'requestItems' failed to satisfy constraint: Member must have length greater than or equal to 1")
	case total > maxBatchGet:
		return nil, validation("Too many items requested for the BatchGetItem call")
	}

	out := batchGetResponse{Responses: make(map[string][]item), UnprocessedKeys: make(map[string]*batchKeys), remaining: total}
	if r.throttled {
		out.remaining = 1
	}
	read := make(map[string]float64)
	tables := slices.Sorted(maps.Keys(r.RequestItems))
	for _, name := range tables {
		units, err := out.collect(db, name, r.RequestItems[name])
		if err != nil {
			return nil, err
		}
		read[name] = units
	}

	out.ConsumedCapacity = r.reports(tables, read, nil)
	return &out, nil
}

type batchGetResponse struct {
	Responses        map[string][]item
	UnprocessedKeys  map[string]*batchKeys
	ConsumedCapacity []consumedCapacity `json:",omitempty"`
	bytes            int
	remaining        int // keys that may still be read
}

// collect reads the requested items of one table in unspecified order. After the response
// reaches 16 MB, the remaining keys are left unprocessed.
func (out *batchGetResponse) collect(db *DB, name string, want *batchKeys) (units float64, err error) {
	if err := want.rejectLegacy(); err != nil {
		return 0, err
	}

	found := map[string]item{}
	seen := make(map[string]bool, len(want.Keys))
	for i, key := range want.Keys {
		get := getRequest{onTable: onTable{name}, Key: key, ProjectionExpression: want.ProjectionExpression, placeholders: want.placeholders}
		t, k, whole, part, err := get.lookup(db)
		if err != nil {
			return 0, err
		}

		id := t.itemID(k)
		if seen[id] {
			return 0, validation("Provided list of item keys contains duplicates")
		}
		seen[id] = true

		out.bytes += whole.size()
		out.remaining--
		if out.remaining < 0 || out.bytes > maxBatchBytes {
			rest := *want
			rest.Keys = want.Keys[i:]
			out.UnprocessedKeys[name] = &rest
			break
		}

		units += readUnits(whole.size(), want.ConsistentRead)
		if whole != nil {
			found[id] = part
		}
	}

	items := make([]item, 0, len(found))
	for _, id := range slices.SortedFunc(maps.Keys(found), compareHashes) {
		items = append(items, found[id])
	}
	out.Responses[name] = items
	return units, nil
}

const maxBatchWrite = 25

type batchWriteRequest struct {
	capacityRequest
	throttling
	RequestItems map[string][]batchAction
}

// batchAction is one write of a batch; exactly one member is set.
type batchAction struct {
	PutRequest    *putAction    `json:",omitempty"`
	DeleteRequest *deleteAction `json:",omitempty"`
}

type (
	putAction    struct{ Item wireItem }
	deleteAction struct{ Key wireItem }
)

func (r *batchWriteRequest) tableName() string { return firstTable(r.RequestItems) }

func (r *batchWriteRequest) writes() {}

func (r *batchWriteRequest) size() (n int) {
	for _, actions := range r.RequestItems {
		n += len(actions)
	}
	return n
}

func (r *batchWriteRequest) run(db *DB) (any, error) {
	if err := r.checkCapacity(); err != nil {
		return nil, err
	}
	total := r.size()
	empty := false
	for _, actions := range r.RequestItems {
		empty = empty || len(actions) == 0
	}
	if total == 0 || total > maxBatchWrite || empty {
		return nil, validation("1 validation error detected: Value '{...}' at 'requestItems' failed to satisfy constraint: Map value must satisfy constraint: [Member must have length less than or equal to %d, Member must have length greater than or equal to 1]", maxBatchWrite)
	}

	tables := slices.Sorted(maps.Keys(r.RequestItems))
	var changes []change
	seen := make(map[string]bool, total)
	unprocessed := map[string][]batchAction{}
	for _, name := range tables {
		for _, a := range r.RequestItems[name] {
			c, err := a.change(db, name)
			if err != nil {
				return nil, err
			}

			id := c.table.itemID(c.key)
			if seen[id] {
				return nil, validation("Provided list of item keys contains duplicates")
			}
			seen[id] = true

			if r.throttled && len(changes) > 0 {
				unprocessed[name] = append(unprocessed[name], a)
				continue
			}
			changes = append(changes, c)
		}
	}

	write := make(map[string]float64)
	for _, c := range changes { // cannot fail: the changes are validated and have no conditions
		before, after, err := c.compute()
		if err != nil {
			return nil, err
		}
		c.table.apply(c.key, after)
		write[c.table.name] += writeUnits(before, after)
	}

	var out struct {
		UnprocessedItems map[string][]batchAction
		ConsumedCapacity []consumedCapacity `json:",omitempty"`
	}
	out.UnprocessedItems = unprocessed
	out.ConsumedCapacity = r.reports(tables, nil, write)
	return &out, nil
}

func (a batchAction) change(db *DB, table string) (change, error) {
	switch {
	case (a.PutRequest != nil) == (a.DeleteRequest != nil):
		return change{}, validation("Supplied AttributeValue has more than one datatypes set, must contain exactly one of the supported datatypes")
	case a.PutRequest != nil:
		put := putRequest{conditional: conditional{onTable: onTable{table}}, Item: a.PutRequest.Item}
		return put.change(db)
	default:
		remove := deleteRequest{conditional: conditional{onTable: onTable{table}}, Key: a.DeleteRequest.Key}
		return remove.change(db)
	}
}
