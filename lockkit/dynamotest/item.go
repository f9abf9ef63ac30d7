package dynamotest

import (
	"slices"
)

// change is a validated write to one item that has not been applied yet. PutItem, UpdateItem
// and DeleteItem each produce one change. A transaction produces one per action.
type change struct {
	table     *table
	key       item
	condition expr
	// next computes the new item from the old item. A nil result deletes the item.
	next func(old item) (item, error)
	// returnOld includes the old item in the error if the condition fails.
	returnOld bool
}

// compute returns the item before and after the change, without storing it. It returns an
// error if the condition fails.
func (c change) compute() (before, after item, err error) {
	before = c.table.get(c.key)
	if !holds(c.condition, before) {
		if c.returnOld {
			return before, before, conditionFailed(before)
		}
		return before, before, conditionFailed(nil)
	}
	after, err = c.next(before)
	return before, after, err
}

// conditional holds the parameters common to all writes.
type conditional struct {
	onTable
	ConditionExpression                 *string `json:",omitempty"`
	ReturnValuesOnConditionCheckFailure string  `json:",omitempty"`
	placeholders
	legacy
}

func (c *conditional) writes() {}

// prepare validates the parameters that all writes share, looks up the table and parses the
// ConditionExpression.
func (c *conditional) prepare(db *DB, otherExpression bool) (change, *binder, error) {
	if err := c.rejectLegacy(); err != nil {
		return change{}, nil, err
	}
	if err := oneOf("returnValuesOnConditionCheckFailure", c.ReturnValuesOnConditionCheckFailure, "ALL_OLD", "NONE"); err != nil {
		return change{}, nil, err
	}
	b, err := newBinder(&db.parsed, c.placeholders, otherExpression || c.ConditionExpression != nil)
	if err != nil {
		return change{}, nil, err
	}
	condition, err := b.expression(conditionParameter, c.ConditionExpression)
	if err != nil {
		return change{}, nil, err
	}
	t, err := db.table(c.TableName)
	return change{table: t, condition: condition, returnOld: c.ReturnValuesOnConditionCheckFailure == "ALL_OLD"}, b, err
}

// returnRequest holds the ReturnValues parameter, which asks for the item before or after a write.
type returnRequest struct {
	ReturnValues string
}

func (r returnRequest) checkReturn() error {
	return oneOf("returnValues", r.ReturnValues, "ALL_NEW", "UPDATED_OLD", "ALL_OLD", "NONE", "UPDATED_NEW")
}

// writeResponse is the response to a single-item write.
type writeResponse struct {
	Attributes       item              `json:",omitempty"`
	ConsumedCapacity *consumedCapacity `json:",omitempty"`
}

// execute computes and stores the new item, and builds the response.
func (c change) execute(capacity capacityRequest) (before, after item, out *writeResponse, err error) {
	before, after, err = c.compute()
	if err != nil {
		return nil, nil, nil, err
	}
	c.table.apply(c.key, after)
	out = &writeResponse{}
	if capacity.wantsCapacity() {
		out.ConsumedCapacity = capacity.report(c.table.name, 0, writeUnits(before, after))
	}
	return before, after, out, nil
}

// runReplace runs a put or a delete. These operations can return only the old item.
func runReplace(db *DB, r interface{ change(*DB) (change, error) }, capacity capacityRequest, returns returnRequest) (any, error) {
	if err := capacity.checkCapacity(); err != nil {
		return nil, err
	}
	if err := returns.checkReturn(); err != nil {
		return nil, err
	}
	if returns.ReturnValues != "" && returns.ReturnValues != "NONE" && returns.ReturnValues != "ALL_OLD" {
		return nil, validation("ReturnValues can only be ALL_OLD or NONE")
	}
	c, err := r.change(db)
	if err != nil {
		return nil, err
	}
	before, _, out, err := c.execute(capacity)
	if err != nil {
		return nil, err
	}
	if returns.ReturnValues == "ALL_OLD" {
		out.Attributes = before
	}
	return out, nil
}

// putRequest holds the parameters shared by PutItem and a transaction's Put action.
type putRequest struct {
	conditional
	Item wireItem
}

func (r *putRequest) change(db *DB) (change, error) {
	c, b, err := r.prepare(db, false)
	if err != nil {
		return c, err
	}
	if err := b.unused(); err != nil {
		return c, err
	}
	if r.Item == nil {
		return c, validation("The parameter 'Item' is required but was not present in the request")
	}
	it, err := r.Item.decode()
	if err != nil {
		return c, err
	}
	if err := c.table.check(it, putTooLarge); err != nil {
		return c, err
	}
	c.key = c.table.key.of(it)
	c.next = func(item) (item, error) { return it, nil }
	return c, nil
}

type putItemRequest struct {
	putRequest
	capacityRequest
	returnRequest
}

func (r *putItemRequest) run(db *DB) (any, error) {
	return runReplace(db, r, r.capacityRequest, r.returnRequest)
}

// deleteRequest holds the parameters shared by DeleteItem and a transaction's Delete action.
type deleteRequest struct {
	conditional
	Key wireItem
}

func (r *deleteRequest) change(db *DB) (change, error) {
	c, b, err := r.prepare(db, false)
	if err != nil {
		return c, err
	}
	if err := b.unused(); err != nil {
		return c, err
	}
	c.key, err = r.Key.decodeKey(c.table)
	c.next = func(item) (item, error) { return nil, nil } // a nil item means delete
	return c, err
}

// decodeKey decodes a key and validates it against the table's schema.
func (w wireItem) decodeKey(t *table) (item, error) {
	if w == nil {
		return nil, validation("The parameter 'Key' is required but was not present in the request")
	}
	key, err := w.decode()
	if err != nil {
		return nil, err
	}
	return key, t.key.checkKey(key)
}

type deleteItemRequest struct {
	deleteRequest
	capacityRequest
	returnRequest
}

func (r *deleteItemRequest) run(db *DB) (any, error) {
	return runReplace(db, r, r.capacityRequest, r.returnRequest)
}

// updateRequest holds the parameters shared by UpdateItem and a transaction's Update action.
type updateRequest struct {
	conditional
	Key              wireItem
	UpdateExpression *string
}

// change validates the request and returns the write to apply. It also returns the parsed update
// expression, with its placeholders resolved.
func (r *updateRequest) change(db *DB) (change, updateExpr, error) {
	c, b, err := r.prepare(db, r.UpdateExpression != nil)
	if err != nil {
		return c, updateExpr{}, err
	}

	u, err := b.update(r.UpdateExpression)
	if err != nil {
		return c, u, err
	}
	if err := b.unused(); err != nil {
		return c, u, err
	}

	c.key, err = r.Key.decodeKey(c.table)
	if err != nil {
		return c, u, err
	}
	for _, a := range u.actions {
		if name := a.target[0].name; c.table.key.has(name) {
			return c, u, invalidParameter("Cannot update attribute %s. This attribute is part of the key", name)
		}
	}

	c.next = func(old item) (item, error) {
		switch {
		case old == nil && u.onlyRemoves():
			return nil, nil // removing from a missing item does not create it
		case old == nil:
			old = c.key
		}
		updated, err := applyUpdate(u, old)
		if err != nil {
			return nil, err
		}
		return updated, c.table.check(updated, updateTooLarge)
	}

	return c, u, nil
}

type updateItemRequest struct {
	updateRequest
	capacityRequest
	returnRequest
}

func (r *updateItemRequest) run(db *DB) (any, error) {
	if err := r.checkCapacity(); err != nil {
		return nil, err
	}
	if err := r.checkReturn(); err != nil {
		return nil, err
	}
	c, u, err := r.change(db)
	if err != nil {
		return nil, err
	}
	before, after, out, err := c.execute(r.capacityRequest)
	if err != nil {
		return nil, err
	}
	switch r.ReturnValues {
	case "ALL_OLD":
		out.Attributes = before
	case "ALL_NEW":
		out.Attributes = after
	case "UPDATED_OLD":
		out.Attributes = project(before, u.targets())
	case "UPDATED_NEW":
		out.Attributes = project(after, u.targets())
	}
	return out, nil
}

// onlyRemoves reports whether the update has only REMOVE and DELETE actions. It returns false
// for an empty update, which creates an item with only a key.
func (u updateExpr) onlyRemoves() bool {
	return len(u.actions) > 0 && !slices.ContainsFunc(u.actions, func(a action) bool {
		return a.verb == "SET" || a.verb == "ADD"
	})
}

// targets returns the paths that the update writes.
func (u updateExpr) targets() []path {
	paths := make([]path, len(u.actions))
	for i, a := range u.actions {
		paths[i] = a.target
	}
	return paths
}

// getRequest holds the parameters shared by GetItem and a transaction's Get action.
type getRequest struct {
	onTable
	Key                  wireItem
	ProjectionExpression *string
	placeholders
}

// lookup validates the request and reads the item. It returns both the whole item and the part
// that the ProjectionExpression selects.
func (r *getRequest) lookup(db *DB) (t *table, key, whole, part item, err error) {
	b, err := newBinder(&db.parsed, r.placeholders, r.ProjectionExpression != nil)
	if err != nil {
		return nil, nil, nil, nil, err
	}
	paths, err := b.projection(r.ProjectionExpression)
	if err != nil {
		return nil, nil, nil, nil, err
	}
	if err := b.unused(); err != nil {
		return nil, nil, nil, nil, err
	}
	if t, err = db.table(r.TableName); err != nil {
		return nil, nil, nil, nil, err
	}
	if key, err = r.Key.decodeKey(t); err != nil {
		return nil, nil, nil, nil, err
	}
	whole = t.get(key)
	if whole != nil {
		part = project(whole, paths)
	}
	return t, key, whole, part, nil
}

type getItemRequest struct {
	getRequest
	capacityRequest
	legacy
	ConsistentRead bool
}

// itemResponse is the response to a get. Item is omitted if the item does not exist, and empty
// if the projection matches no attributes.
type itemResponse struct {
	Item             item              `json:",omitzero"`
	ConsumedCapacity *consumedCapacity `json:",omitempty"`
}

func (r *getItemRequest) run(db *DB) (any, error) {
	if err := r.checkCapacity(); err != nil {
		return nil, err
	}
	if err := r.rejectLegacy(); err != nil {
		return nil, err
	}
	t, _, whole, part, err := r.lookup(db)
	if err != nil {
		return nil, err
	}
	out := &itemResponse{Item: part}
	if r.wantsCapacity() {
		out.ConsumedCapacity = r.report(t.name, readUnits(whole.size(), r.ConsistentRead), 0)
	}
	return out, nil
}
