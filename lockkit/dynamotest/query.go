package dynamotest

import (
	"cmp"
	"iter"
	"maps"
	"slices"
)

type queryRequest struct {
	readRequest
	KeyConditionExpression *string
	KeyConditions          keyConditions // hides the field of legacy, which would reject the parameter
	ScanIndexForward       *bool
}

func (r *queryRequest) run(db *DB) (any, error) {
	b, err := r.bind(db, r.KeyConditionExpression != nil)
	if err != nil {
		return nil, err
	}
	condition, err := r.keyCondition(b)
	if err != nil {
		return nil, err
	}
	plan, err := r.prepare(db, b)
	if err != nil {
		return nil, err
	}
	partition, within, err := plan.key.checkCondition(condition)
	if err != nil {
		return nil, err
	}
	if err := plan.checkFilter(r.IndexName); err != nil {
		return nil, err
	}
	switch {
	case plan.start == nil || holds(condition, plan.start):
	case plan.start[plan.key.partition.name].equal(partition): // same partition, but outside the sort key range
		return nil, validation("The provided starting key does not match the range key predicate")
	default:
		return nil, validation("The provided starting key is outside query boundaries based on provided conditions")
	}
	backward := r.ScanIndexForward != nil && !*r.ScanIndexForward
	return plan.page(r.readRequest, plan.items.query(partition, within, plan.start, backward)), nil
}

// keyCondition returns the key condition from whichever of its two parameters is set.
func (r *queryRequest) keyCondition(b *binder) (expr, error) {
	switch {
	case r.KeyConditions != nil && r.KeyConditionExpression != nil:
		return nil, validation("Can not use both expression and non-expression parameters in the same request: Non-expression parameters: {KeyConditions} Expression parameters: {KeyConditionExpression}")
	case r.KeyConditions != nil:
		return r.KeyConditions.expression()
	case r.KeyConditionExpression != nil:
		return b.expression(keyParameter, r.KeyConditionExpression)
	default:
		return nil, validation("Either the KeyConditions or KeyConditionExpression parameter must be specified in the request.")
	}
}

// maxSegments is the maximum number of segments in a parallel scan.
const maxSegments = 1_000_000

type scanRequest struct {
	readRequest
	Segment       *int
	TotalSegments *int
}

func (r *scanRequest) run(db *DB) (any, error) {
	b, err := r.bind(db, false)
	if err != nil {
		return nil, err
	}
	if err := r.checkSegments(); err != nil {
		return nil, err
	}

	plan, err := r.prepare(db, b)
	if err != nil {
		return nil, err
	}
	if plan.start != nil && !r.inSegment(plan.items.entry(plan.start).partition.hash) {
		return nil, validation("The provided starting key is invalid: Invalid ExclusiveStartKey. Please use ExclusiveStartKey with correct Segment")
	}

	return plan.page(r.readRequest, plan.items.scan(plan.start, r.inSegment)), nil
}

func (r *scanRequest) checkSegments() error {
	switch {
	case r.Segment == nil && r.TotalSegments == nil:
		return nil
	case r.Segment == nil:
		return validation("The Segment parameter is required but was not present in the request when parameter TotalSegments is present")
	case r.TotalSegments == nil:
		return validation("The TotalSegments parameter is required but was not present in the request when Segment parameter is present")
	case *r.TotalSegments < 1 || *r.TotalSegments > maxSegments:
		return validation("1 validation error detected: Value '%d' at 'totalSegments' failed to satisfy constraint: Member must have value between 1 and %d", *r.TotalSegments, maxSegments)
	case *r.Segment < 0 || *r.Segment >= *r.TotalSegments:
		return validation("The Segment parameter is zero-based and must be less than parameter TotalSegments: Segment: %d is not less than TotalSegments: %d", *r.Segment, *r.TotalSegments)
	default:
		return nil
	}
}

// inSegment reports whether the scan reads the partitions with this hash.
func (r *scanRequest) inSegment(hash uint32) bool {
	return r.Segment == nil || int(hash%uint32(*r.TotalSegments)) == *r.Segment // checked to be at most a million
}

// maxPage is the number of item bytes at which a Query or Scan page ends.
const maxPage = 1 << 20

// readRequest holds the parameters that Query and Scan share.
type readRequest struct {
	onTable
	IndexName            string
	ConsistentRead       bool
	ExclusiveStartKey    wireItem
	FilterExpression     *string
	ProjectionExpression *string
	Limit                *int
	Select               string
	placeholders
	capacityRequest
	legacy
}

// readPlan is a query or scan with its table, index and expressions resolved.
type readPlan struct {
	table  *table
	key    keySchema
	items  *collection
	start  item // exclusive start key, or nil for the first page
	filter expr
	paths  []path // the attributes to return, or nil for all
	stored []path // the attributes that the index projects, or nil for all; the filter sees no others
}

// stores reports whether the table or index that the plan reads has a top-level attribute.
func (plan *readPlan) stores(name string) bool {
	return plan.stored == nil || slices.ContainsFunc(plan.stored, func(p path) bool { return p[0].name == name })
}

func (r *readRequest) bind(db *DB, otherExpression bool) (*binder, error) {
	if err := r.rejectLegacy(); err != nil {
		return nil, err
	}
	if err := r.checkCapacity(); err != nil {
		return nil, err
	}
	if err := oneOf("select", r.Select, "SPECIFIC_ATTRIBUTES", "COUNT", "ALL_ATTRIBUTES", "ALL_PROJECTED_ATTRIBUTES"); err != nil {
		return nil, err
	}
	if r.Limit != nil && *r.Limit < 1 {
		return nil, validation("1 validation error detected: Value '%d' at 'limit' failed to satisfy constraint: Member must have value greater than or equal to 1", *r.Limit)
	}
	return newBinder(&db.parsed, r.placeholders, otherExpression || r.FilterExpression != nil || r.ProjectionExpression != nil)
}

// prepare parses the filter and projection expressions, looks up the table and index, and decodes
// ExclusiveStartKey.
func (r *readRequest) prepare(db *DB, b *binder) (*readPlan, error) {
	filter, err := b.expression(filterParameter, r.FilterExpression)
	if err != nil {
		return nil, err
	}
	paths, err := b.projection(r.ProjectionExpression)
	if err != nil {
		return nil, err
	}
	if err := b.unused(); err != nil {
		return nil, err
	}
	if err := r.checkSelect(); err != nil {
		return nil, err
	}
	t, err := db.table(r.TableName)
	if err != nil {
		return nil, err
	}
	plan := &readPlan{table: t, key: t.key, items: t.items, filter: filter, paths: paths}
	if r.IndexName != "" {
		if err := r.useIndex(plan); err != nil {
			return nil, err
		}
	}
	return plan, r.readStart(plan)
}

func (r *readRequest) checkSelect() error {
	switch {
	case r.ProjectionExpression != nil && r.Select != "" && r.Select != "SPECIFIC_ATTRIBUTES":
		return validation("Cannot specify the ProjectionExpression when choosing to get %s", r.Select)
	case r.ProjectionExpression == nil && r.Select == "SPECIFIC_ATTRIBUTES":
		return validation("Must specify the AttributesToGet or ProjectionExpression when choosing to get SPECIFIC_ATTRIBUTES")
	case r.IndexName == "" && r.Select == "ALL_PROJECTED_ATTRIBUTES":
		return validation("ALL_PROJECTED_ATTRIBUTES can be used only when Querying using an IndexName")
	default:
		return nil
	}
}

// useIndex configures the plan to read the projected attributes of an index.
func (r *readRequest) useIndex(plan *readPlan) error {
	x, err := plan.table.index(r.IndexName)
	if err != nil {
		return err
	}
	if r.ConsistentRead && !x.local {
		return validation("Consistent reads are not supported on global secondary indexes")
	}

	plan.key = x.key
	plan.items = x.items
	plan.stored = x.project

	// Unlike a global index, a local index can return attributes that it does not project, because
	// DynamoDB fetches them from the table.
	fetchesFromTable := x.local && (r.Select == "ALL_ATTRIBUTES" || plan.paths != nil)
	if fetchesFromTable || x.project == nil {
		return nil
	}
	if r.Select == "ALL_ATTRIBUTES" {
		return invalidParameter("Select type ALL_ATTRIBUTES is not supported for global secondary index %s because its projection type is not ALL", x.name)
	}
	if plan.paths == nil {
		plan.paths = x.project
		return nil
	}
	for _, p := range plan.paths {
		if !plan.stores(p[0].name) {
			return invalidParameter("Global secondary index %s does not project %s", x.name, p)
		}
	}
	return nil
}

func (r *readRequest) readStart(plan *readPlan) error {
	if r.ExclusiveStartKey == nil {
		return nil
	}
	start, err := r.ExclusiveStartKey.decode()
	if err != nil {
		return err
	}

	want := plan.pageKey(start)
	if len(want) != len(start) || len(want) != len(plan.pageKeyKinds()) || !wellTyped(want, plan.pageKeyKinds()) {
		return validation("The provided starting key is invalid")
	}
	if err := cmp.Or(plan.table.key.checkSizes(start), plan.key.checkSizes(start)); err != nil {
		return err
	}

	plan.start = start
	return nil
}

func wellTyped(key item, attributes map[string]kind) bool {
	for name, k := range attributes {
		if key[name].kind != k {
			return false
		}
	}
	return true
}

// pageKeyKinds returns the attribute types of a pagination key, which combines the index key
// and the table key.
func (plan *readPlan) pageKeyKinds() map[string]kind {
	kinds := make(map[string]kind, 4)
	for _, a := range slices.Concat(plan.key.attributes(), plan.table.key.attributes()) {
		kinds[a.name] = a.kind
	}
	return kinds
}

// pageKey returns the LastEvaluatedKey for a page that ends at the item.
func (plan *readPlan) pageKey(it item) item {
	place := make(item, 4)
	maps.Copy(place, plan.key.of(it))
	maps.Copy(place, plan.table.key.of(it))
	return place
}

// checkFilter rejects a query's filter on a key attribute, or on an attribute that the index does not project.
// A scan may have such a filter.
func (plan *readPlan) checkFilter(index string) error {
	for _, name := range topAttributes(plan.filter) {
		if plan.key.has(name) {
			return validation("Filter Expression can only contain non-primary key attributes: Primary key attribute: %s", name)
		}
		if !plan.stores(name) {
			return invalidParameter("Secondary index %s does not project one or more filter attributes: [%s]", index, name)
		}
	}
	return nil
}

// pageResponse is the response to a query or scan.
type pageResponse struct {
	Items            []item            `json:",omitzero"`
	Count            int               `json:"Count"`
	ScannedCount     int               `json:"ScannedCount"`
	LastEvaluatedKey item              `json:",omitempty"`
	ConsumedCapacity *consumedCapacity `json:",omitempty"`
}

// page reads items up to the limits and builds the response. Items that the filter excludes
// still count toward the limits.
func (plan *readPlan) page(r readRequest, items iter.Seq[item]) *pageResponse {
	out := &pageResponse{Items: []item{}}
	bytes := 0
	for it := range items {
		out.ScannedCount++
		bytes += it.size()
		if plan.filter == nil || holds(plan.filter, project(it, plan.stored)) {
			out.Count++
			out.Items = append(out.Items, project(it, plan.paths))
		}
		reachedLimit := r.Limit != nil && out.ScannedCount >= *r.Limit
		if reachedLimit || bytes > maxPage {
			out.LastEvaluatedKey = plan.pageKey(it)
			break
		}
	}
	if r.Select == "COUNT" {
		out.Items = nil
	}
	out.ConsumedCapacity = r.report(plan.table.name, readUnits(bytes, r.ConsistentRead), 0)
	return out
}

// topAttributes returns the top-level attribute names that the conditions refer to, such as a for
// the path a.b. Aliases must already be resolved.
func topAttributes(conditions ...expr) (names []string) {
	for _, e := range conditions {
		switch e := e.(type) {
		case pathExpr:
			names = append(names, e.path[0].name)
		case callExpr:
			names = append(names, topAttributes(e.args...)...)
		case compareExpr:
			names = append(names, topAttributes(e.left, e.right)...)
		case betweenExpr:
			names = append(names, topAttributes(e.operand, e.low, e.high)...)
		case inExpr:
			names = append(append(names, topAttributes(e.operand)...), topAttributes(e.list...)...)
		case logicExpr:
			names = append(names, topAttributes(e.left, e.right)...)
		case notExpr:
			names = append(names, topAttributes(e.operand)...)
		}
	}
	return names
}
