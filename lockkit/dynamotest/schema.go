package dynamotest

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode/utf8"
)

// onTable is embedded in requests that address a single table.
type onTable struct{ TableName string }

func (r onTable) tableName() string { return tableName(r.TableName) }

type createTableRequest struct {
	onTable
	AttributeDefinitions   []attributeDefinition
	KeySchema              []keyElement
	BillingMode            string         `json:",omitempty"`
	ProvisionedThroughput  *throughput    `json:",omitempty"`
	GlobalSecondaryIndexes []indexRequest `json:",omitempty"`
	LocalSecondaryIndexes  []indexRequest `json:",omitempty"`
	TableClass             string         `json:",omitempty"`
	DeletionProtection     bool           `json:"DeletionProtectionEnabled,omitempty"`
}

type attributeDefinition struct {
	AttributeName string
	AttributeType kind
}

type keyElement struct {
	AttributeName string
	KeyType       string
}

type throughput struct {
	ReadCapacityUnits  int64
	WriteCapacityUnits int64
}

type indexRequest struct {
	IndexName             string
	KeySchema             []keyElement
	Projection            projectionRequest
	ProvisionedThroughput *throughput `json:",omitempty"`
}

type projectionRequest struct {
	ProjectionType   string
	NonKeyAttributes []string `json:",omitempty"`
}

func (r *createTableRequest) run(db *DB) (any, error) {
	name := r.tableName()
	if r.TableName == "" {
		return nil, errNoTable()
	}
	if err := checkName("tableName", name); err != nil {
		return nil, err
	}
	if err := oneOf("billingMode", r.BillingMode, "PROVISIONED", "PAY_PER_REQUEST"); err != nil {
		return nil, err
	}
	if r.BillingMode != "PAY_PER_REQUEST" && r.ProvisionedThroughput == nil {
		return nil, invalidParameter("ReadCapacityUnits and WriteCapacityUnits must both be specified when BillingMode is PROVISIONED")
	}

	key, err := r.key(r.KeySchema)
	if err != nil {
		return nil, err
	}
	t := &table{db: db, name: name, id: requestID(), created: time.Now(), key: key, items: newCollection(key), request: r}
	if err := r.addIndexes(t); err != nil {
		return nil, err
	}
	if err := r.checkDefinitions(t); err != nil {
		return nil, err
	}

	if _, exists := db.tables[name]; exists {
		return nil, newError(codeInUse, "Table already exists: %s", name)
	}
	db.tables[name] = t
	db.changes.CreateTable = r
	return tableResponse("TableDescription", t, "CREATING"), nil
}

// checkName validates a table or index name. Like DynamoDB, it reports only the first
// violation. The at argument is the parameter path for the error message.
func checkName(at, name string) error {
	bad := func(c rune) bool {
		return !strings.ContainsRune("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-", c)
	}
	var rule string
	switch length := utf8.RuneCountInString(name); {
	case length < 3:
		rule = "have length greater than or equal to 3"
	case length > 255:
		rule = "have length less than or equal to 255"
	case strings.ContainsFunc(name, bad):
		rule = "satisfy regular expression pattern: [a-zA-Z0-9_.-]+"
	default:
		return nil
	}
	return validation("1 validation error detected: Value '%s' at '%s' failed to satisfy constraint: Member must %s", name, at, rule)
}

// key reads the key schema of the table or of an index.
func (r *createTableRequest) key(elements []keyElement) (keySchema, error) {
	var k keySchema
	wrongCount := len(elements) == 0 || len(elements) > 2
	wrongSortKey := len(elements) == 2 && elements[1].KeyType != "RANGE"
	if wrongCount || elements[0].KeyType != "HASH" || wrongSortKey {
		return k, validation("Invalid KeySchema: The first KeySchemaElement is not a HASH key type, or the second is not a RANGE key type")
	}
	for i, e := range elements {
		at := slices.IndexFunc(r.AttributeDefinitions, func(d attributeDefinition) bool { return d.AttributeName == e.AttributeName })
		if at < 0 {
			return k, invalidParameter("Some index key attributes are not defined in AttributeDefinitions. Keys: [%s]", e.AttributeName)
		}
		d := r.AttributeDefinitions[at]
		if d.AttributeType != kindString && d.AttributeType != kindNumber && d.AttributeType != kindBinary {
			return k, validation("1 validation error detected: Value '%s' at 'attributeDefinitions.%d.member.attributeType' failed to satisfy constraint: Member must satisfy enum value set: [B, N, S]", d.AttributeType, at+1)
		}
		attribute := keyAttribute{name: d.AttributeName, kind: d.AttributeType}
		if i == 0 {
			k.partition = attribute
		} else {
			k.sort = attribute
		}
	}
	if k.partition == k.sort {
		return k, validation("Both the Hash Key and the Range Key element in the KeySchema have the same name")
	}
	return k, nil
}

// checkDefinitions rejects attribute definitions that no key uses.
func (r *createTableRequest) checkDefinitions(t *table) error {
	for _, d := range r.AttributeDefinitions {
		used := t.key.has(d.AttributeName)
		for _, x := range t.indexes {
			used = used || x.key.has(d.AttributeName)
		}
		if !used {
			return invalidParameter("Number of attributes in KeySchema does not exactly match number of attributes defined in AttributeDefinitions")
		}
	}
	return nil
}

func (r *createTableRequest) addIndexes(t *table) error {
	for i, x := range r.GlobalSecondaryIndexes {
		if err := r.addIndex(t, x, false, fmt.Sprintf("globalSecondaryIndexes.%d", i+1)); err != nil {
			return err
		}
	}
	if len(r.LocalSecondaryIndexes) > 0 && !t.key.hasSort() {
		return invalidParameter("Table KeySchema does not have a range key, which is required when specifying a LocalSecondaryIndex")
	}
	for i, x := range r.LocalSecondaryIndexes {
		if err := r.addIndex(t, x, true, fmt.Sprintf("localSecondaryIndexes.%d", i+1)); err != nil {
			return err
		}
	}
	return nil
}

// addIndex validates and adds an index. The at argument is the parameter path for error
// messages.
func (r *createTableRequest) addIndex(t *table, x indexRequest, local bool, at string) error {
	if err := checkName(at+".member.indexName", x.IndexName); err != nil {
		return err
	}
	if _, err := t.index(x.IndexName); err == nil {
		return invalidParameter("Duplicate index name: %s", x.IndexName)
	}

	key, err := r.key(x.KeySchema)
	if err != nil {
		return err
	}
	if local && (key.partition != t.key.partition || !key.hasSort()) {
		return invalidParameter("Index KeySchema does not have the same leading hash key as table KeySchema for index: %s", x.IndexName)
	}

	if x.Projection.ProjectionType == "" {
		return invalidParameter("Unknown ProjectionType: null")
	}
	if err := oneOf("projectionType", x.Projection.ProjectionType, "ALL", "INCLUDE", "KEYS_ONLY"); err != nil {
		return err
	}
	if (x.Projection.ProjectionType == "INCLUDE") != (len(x.Projection.NonKeyAttributes) > 0) {
		return invalidParameter("ProjectionType is %s, but NonKeyAttributes is required for INCLUDE and not allowed for other types", x.Projection.ProjectionType)
	}

	t.indexes = append(t.indexes, &index{
		name:    x.IndexName,
		local:   local,
		key:     key,
		project: x.Projection.paths(key, t.key),
		items:   newCollection(key, t.key.attributes()...),
	})
	return nil
}

// paths returns the attributes that an index projects, or nil if it projects all attributes.
func (p projectionRequest) paths(keys ...keySchema) []path {
	if p.ProjectionType == "ALL" {
		return nil
	}
	names := slices.Clone(p.NonKeyAttributes)
	for _, k := range keys {
		for _, a := range k.attributes() {
			names = append(names, a.name)
		}
	}
	slices.Sort(names)
	var paths []path
	for _, name := range slices.Compact(names) {
		paths = append(paths, path{{name: name}})
	}
	return paths
}

// tableDescription is DynamoDB's TableDescription.
type tableDescription struct {
	TableName                 string
	TableArn                  string
	TableID                   string `json:"TableId"`
	TableStatus               string
	CreationDateTime          float64 // seconds
	AttributeDefinitions      []attributeDefinition
	KeySchema                 []keyElement
	ItemCount                 int
	TableSizeBytes            int
	DeletionProtectionEnabled bool
	ProvisionedThroughput     throughput
	BillingModeSummary        *billingMode       `json:",omitempty"`
	GlobalSecondaryIndexes    []indexDescription `json:",omitempty"`
	LocalSecondaryIndexes     []indexDescription `json:",omitempty"`
}

type billingMode struct{ BillingMode string }

type indexDescription struct {
	IndexName   string
	IndexArn    string
	IndexStatus string `json:",omitempty"`
	KeySchema   []keyElement
	Projection  projectionRequest
	ItemCount   int
}

func (t *table) describe(status string) tableDescription {
	d := tableDescription{
		TableName:                 t.name,
		TableArn:                  t.arn(),
		TableID:                   t.id,
		TableStatus:               status,
		CreationDateTime:          float64(t.created.UnixMilli()) / 1000,
		AttributeDefinitions:      t.request.AttributeDefinitions,
		KeySchema:                 t.request.KeySchema,
		ItemCount:                 t.items.count,
		TableSizeBytes:            t.bytes,
		DeletionProtectionEnabled: t.request.DeletionProtection,
	}
	if t.request.BillingMode == "PAY_PER_REQUEST" {
		d.BillingModeSummary = &billingMode{BillingMode: t.request.BillingMode}
	} else {
		d.ProvisionedThroughput = *t.request.ProvisionedThroughput
	}
	for _, x := range t.request.GlobalSecondaryIndexes {
		d.GlobalSecondaryIndexes = append(d.GlobalSecondaryIndexes, t.describeIndex(x, "ACTIVE"))
	}
	for _, x := range t.request.LocalSecondaryIndexes {
		d.LocalSecondaryIndexes = append(d.LocalSecondaryIndexes, t.describeIndex(x, ""))
	}
	return d
}

func (t *table) describeIndex(x indexRequest, status string) indexDescription {
	count := 0
	if built, err := t.index(x.IndexName); err == nil { // every requested index exists
		count = built.items.count
	}
	return indexDescription{
		IndexName: x.IndexName, IndexArn: t.indexARN(x.IndexName), IndexStatus: status,
		KeySchema: x.KeySchema, Projection: x.Projection, ItemCount: count,
	}
}

func tableResponse(member string, t *table, status string) any {
	return map[string]tableDescription{member: t.describe(status)}
}

// namedTable looks up a table. Unlike DB.table, it includes the name in the not-found error.
func (db *DB) namedTable(name string) (*table, error) {
	return db.find(name, fmt.Sprintf("Requested resource not found: Table: %s not found", tableName(name)))
}

type describeTableRequest struct{ onTable }

func (r *describeTableRequest) run(db *DB) (any, error) {
	t, err := db.namedTable(r.TableName)
	if err != nil {
		return nil, err
	}
	return tableResponse("Table", t, "ACTIVE"), nil
}

type deleteTableRequest struct{ onTable }

func (r *deleteTableRequest) run(db *DB) (any, error) {
	t, err := db.namedTable(r.TableName)
	if err != nil {
		return nil, err
	}
	if t.request.DeletionProtection {
		return nil, validation("Resource cannot be deleted as it is currently protected against deletion. Disable deletion protection first.")
	}
	delete(db.tables, t.name)
	db.changes.DeleteTable = r
	return tableResponse("TableDescription", t, "DELETING"), nil
}

// maxListed is the maximum page size of ListTables.
const maxListed = 100

type listTablesRequest struct {
	ExclusiveStartTableName string
	Limit                   *int
}

func (r *listTablesRequest) tableName() string { return "" }

func (r *listTablesRequest) run(db *DB) (any, error) {
	limit := maxListed
	if r.Limit != nil {
		limit = *r.Limit
		if limit < 1 || limit > maxListed {
			return nil, validation("1 validation error detected: Value '%d' at 'limit' failed to satisfy constraint: Member must have value between 1 and %d", limit, maxListed)
		}
	}
	names := slices.Sorted(maps.Keys(db.tables))
	from, found := slices.BinarySearch(names, r.ExclusiveStartTableName)
	if found {
		from++
	}
	names = names[from:]
	var out struct {
		TableNames             []string
		LastEvaluatedTableName string `json:",omitempty"`
	}
	if len(names) > limit {
		names = names[:limit]
		out.LastEvaluatedTableName = names[limit-1]
	}
	out.TableNames = names
	return &out, nil
}
