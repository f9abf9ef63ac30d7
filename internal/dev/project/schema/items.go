package schema

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/base/dynamojson"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

// Items is seed data in DynamoDB JSON, by table name.
type Items map[string][]json.RawMessage

const expectedItems = "expected `aws dynamodb batch-write-item --request-items` input, scan output, or plain JSON such as {\"stock\": [{\"sku\": \"A1\", \"count\": 3}]}"

// Items parses a seed data file. Items without a table name go to the table that matches the
// file name, or to the only table.
func (s *Schema) Items(text []byte, file string) (Items, error) {
	r := itemReader{schema: s, items: Items{}, keys: map[string]int{}}
	r.table, r.tableErr = s.tableOf(file)
	if err := values(text, r.read, expectedItems); err != nil {
		return nil, err
	}
	if !r.found {
		return nil, errors.New("no items found; " + expectedItems)
	}
	return r.items, nil
}

// tableOf returns the default table for a file's items.
func (s *Schema) tableOf(file string) (table string, tableErr error) {
	names := s.Names()
	if len(names) == 0 {
		return "", errors.New("no tables are defined: add --schema FILE")
	}
	name := filepath.Base(file)
	name = strings.TrimSuffix(name, filepath.Ext(name))
	if slices.Contains(names, name) {
		return name, nil
	}
	if len(names) == 1 {
		return names[0], nil
	}
	return "", fmt.Errorf("cannot determine the table for these items: name the file after the table, such as %s.json, or write {%q: [...]}; the tables are %s", names[0], names[0], strings.Join(names, ", "))
}

type itemReader struct {
	schema   *Schema
	table    string // default table; if empty, tableErr has the reason
	tableErr error
	items    Items
	keys     map[string]int // item numbers by key
	found    bool           // a supported format was recognized
}

type object = map[string]json.RawMessage

// read adds one JSON value: an item, a list of items, scan output, or lists keyed by table
// name.
func (r *itemReader) read(value json.RawMessage) error {
	if value[0] == '[' {
		return r.list(r.table, value)
	}

	o := fields(value)
	if o == nil {
		return fmt.Errorf("%s is not an item; %s", value, expectedItems)
	}

	if isObject(o["RequestItems"]) { // --cli-input-json format
		o = fields(o["RequestItems"])
	}
	if isList(o["Items"]) && !slices.Contains(r.schema.Names(), "Items") { // scan or query output
		return r.list(r.table, o["Items"])
	}

	lists := len(o) > 0
	for _, v := range o {
		lists = lists && isList(v)
	}
	if !lists { // a single item, because a map of tables would contain only lists
		return r.add(r.table, o)
	}

	for name, v := range o {
		if len(r.schema.Tables) == 0 {
			return fmt.Errorf("unknown table %q: define it with --schema", name)
		}
		if !slices.Contains(r.schema.Names(), name) {
			return fmt.Errorf("unknown table %q: must be one of %s", name, strings.Join(r.schema.Names(), ", "))
		}
		if err := r.list(name, v); err != nil {
			return err
		}
	}
	return nil
}

func (r *itemReader) list(table string, value json.RawMessage) error {
	var list []object
	if err := json.Unmarshal(value, &list); err != nil {
		return fmt.Errorf("%s; %s", describeTypeError(err), expectedItems)
	}
	r.found = true
	for _, o := range list {
		if err := r.add(table, o); err != nil {
			return err
		}
	}
	return nil
}

// add adds an item, unwrapping a PutRequest or an export record.
func (r *itemReader) add(table string, o object) error {
	if table == "" {
		return r.tableErr
	}
	if o["DeleteRequest"] != nil {
		return fmt.Errorf("table %s: DeleteRequest is not supported in seed data", table)
	}

	for _, wrapperKey := range []string{"PutRequest", "Item"} {
		if inner := o[wrapperKey]; len(o) == 1 && isObject(inner) {
			o = fields(inner)
		}
	}

	number := len(r.items[table]) + 1
	if problem := deepAttribute(o); problem != "" { // before the conversion, which doubles the depth
		return fmt.Errorf("item %d of table %s: %s", number, table, problem)
	}

	i := slices.IndexFunc(r.schema.Tables, func(t dynamodb.CreateTableInput) bool { return *t.TableName == table })
	key := []string{table}
	for _, k := range r.schema.Tables[i].KeySchema {
		name := *k.AttributeName
		if o[name] == nil {
			return fmt.Errorf("item %d of table %s is missing the key attribute %s; %s", number, table, name, expectedItems)
		}
		// Keys are scalars, so an object here means that the item is in DynamoDB JSON.
		if !isObject(o[name]) {
			o = toDynamoJSON(o)
		}
		key = append(key, string(encode(o[name])))
	}

	if problem := cmp.Or(deepAttribute(o), invalidAttribute(o)); problem != "" {
		return fmt.Errorf("item %d of table %s: %s", number, table, problem)
	}

	id := strings.Join(key, "\n") // compact JSON contains no newline
	if other := r.keys[id]; other != 0 {
		return fmt.Errorf("items %d and %d of table %s have the same key: remove one", other, number, table)
	}

	r.keys[id] = number
	r.items[table] = append(r.items[table], encode(o))
	r.found = true
	return nil
}

func isObject(v json.RawMessage) bool { return len(v) > 0 && v[0] == '{' }
func isList(v json.RawMessage) bool   { return len(v) > 0 && v[0] == '[' }

// fields decodes a JSON object. It returns nil for any other value.
func fields(value json.RawMessage) (o object) {
	if isObject(value) && json.Unmarshal(value, &o) != nil {
		return nil
	}
	return o
}

// deepAttribute describes the first attribute that is nested too deeply for DynamoDB, or returns
// "". Each level takes two brackets in DynamoDB JSON.
func deepAttribute(item object) string {
	for _, name := range slices.Sorted(maps.Keys(item)) {
		if nesting(item[name]) > 2*dynamojson.MaxDepth {
			return fmt.Sprintf("attribute %s is nested deeper than DynamoDB's limit of %d levels", name, dynamojson.MaxDepth)
		}
	}
	return ""
}

// invalidAttribute describes the first attribute that is not valid DynamoDB JSON, or returns "".
func invalidAttribute(item object) string {
	for _, name := range slices.Sorted(maps.Keys(item)) {
		if json.Unmarshal(item[name], new(dynamojson.Value)) != nil {
			return fmt.Sprintf(`attribute %s is %.80s, but must be DynamoDB JSON such as {"N": "3"}, because the item's key uses that format`, name, string(item[name]))
		}
	}
	return ""
}

// toDynamoJSON converts an item from plain JSON to DynamoDB JSON.
func toDynamoJSON(o object) object {
	item := make(object, len(o))
	for name, v := range o {
		item[name] = withType(v)
	}
	return item
}

func withType(v json.RawMessage) json.RawMessage {
	kind, value := "N", any(string(v))
	switch v[0] {
	case '{':
		kind, value = "M", toDynamoJSON(fields(v))
	case '[':
		var list []json.RawMessage
		_ = json.Unmarshal(v, &list) // v is a valid array
		for i := range list {
			list[i] = withType(list[i])
		}
		kind, value = "L", list
	case '"':
		kind, value = "S", v
	case 't', 'f':
		kind, value = "BOOL", v
	case 'n':
		kind, value = "NULL", true
	}
	return encode(map[string]any{kind: value})
}

// encode marshals a value that was decoded from JSON.
func encode(value any) json.RawMessage {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err)
	}
	return text
}

// Merge adds the items of another file. Later items replace earlier items with the same key.
func (all Items) Merge(other Items) {
	for table, items := range other {
		all[table] = append(all[table], items...)
	}
}

// Put writes a table's seed data to db.
func (all Items) Put(db *dynamotest.DB, table string) error {
	for i, item := range all[table] {
		entry := map[string]any{"BatchWriteItem": map[string]any{table: []any{map[string]any{"PutRequest": map[string]any{"Item": item}}}}}
		if err := db.Replay(encode(entry)); err != nil {
			return fmt.Errorf("item %d of table %s: %w", i+1, table, err)
		}
	}
	return nil
}

// Check validates the items against their table definitions.
func (all Items) Check(tables []dynamodb.CreateTableInput) error {
	db := dynamotest.New()
	for _, t := range tables {
		if all[*t.TableName] == nil {
			continue
		}
		if err := create(db, t); err != nil {
			return err
		}
		if err := all.Put(db, *t.TableName); err != nil {
			return err
		}
	}
	return nil
}
