package schema

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/deployed/dynamojson"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

// Items are what tables begin with, by table, in DynamoDB's JSON.
type Items map[string][]json.RawMessage

const expectedItems = "expected what `aws dynamodb batch-write-item --request-items` takes, what scan answers, or items in the place of its requests, such as {\"stock\": [{\"sku\": \"A1\", \"count\": 3}]}"

// Items reads the text of a file with items of the tables. Those that stand under no
// table's name are of the table that the file is named after, or of the only one.
func (s *Schema) Items(text []byte, file string) (Items, error) {
	r := itemReader{schema: s, items: Items{}, keys: map[string]int{}}
	r.table, r.why = s.tableOf(file)
	if err := values(text, r.read, expectedItems); err != nil {
		return nil, err
	}
	if !r.found {
		return nil, errors.New("no item is in it; " + expectedItems)
	}
	return r.items, nil
}

// tableOf is the table of a file's items, or why that is unknown.
func (s *Schema) tableOf(file string) (table string, why error) {
	names := s.Names()
	if len(names) == 0 {
		return "", errors.New("there are no tables for it: name their file by --schema")
	}
	name := filepath.Base(file)
	name = strings.TrimSuffix(name, filepath.Ext(name))
	if slices.Contains(names, name) {
		return name, nil
	}
	if len(names) == 1 {
		return names[0], nil
	}
	return "", fmt.Errorf("whose items are these? Name the file after their table, such as %s.json, or write {%q: [...]}; the tables are %s", names[0], names[0], strings.Join(names, ", "))
}

type itemReader struct {
	schema *Schema
	table  string // of items that stand under no name; "": why
	why    error
	items  Items
	keys   map[string]int // the numbers of the items that have them
	found  bool           // something that is known
}

type object = map[string]json.RawMessage

// read adds what one value of the file says: a list of items, a scan's answer, the lists of
// several tables, or an item.
func (r *itemReader) read(value json.RawMessage) error {
	if value[0] == '[' {
		return r.list(r.table, value)
	}
	o := fields(value)
	if o == nil {
		return fmt.Errorf("%s is no item; %s", value, expectedItems)
	}
	switch {
	case isObject(o["RequestItems"]): // as --cli-input-json has it
		return r.read(o["RequestItems"])
	case isList(o["Items"]) && !slices.Contains(r.schema.Names(), "Items"): // the answer of a scan or a query
		return r.list(r.table, o["Items"])
	}
	lists := len(o) > 0
	for _, v := range o {
		lists = lists && isList(v)
	}
	if !lists { // no item has lists only, for its key is none
		return r.add(r.table, o)
	}
	for name, v := range o {
		if len(r.schema.Tables) == 0 {
			return fmt.Errorf("there is no table %q: name the file that has it with --schema", name)
		}
		if !slices.Contains(r.schema.Names(), name) {
			return fmt.Errorf("there is no table %q: expected one of %s", name, strings.Join(r.schema.Names(), ", "))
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
		return fmt.Errorf("%s; %s", formFault(err), expectedItems)
	}
	r.found = true
	for _, o := range list {
		if err := r.add(table, o); err != nil {
			return err
		}
	}
	return nil
}

// add adds an item, which may stand in a request to put it, or in an export's line.
func (r *itemReader) add(table string, o object) error {
	if table == "" {
		return r.why
	}
	if o["DeleteRequest"] != nil {
		return fmt.Errorf("table %s begins with what is put into it, and a DeleteRequest has nothing to delete: leave it out", table)
	}
	for _, around := range []string{"PutRequest", "Item"} {
		if inner := o[around]; len(o) == 1 && isObject(inner) {
			o = fields(inner)
		}
	}
	number := len(r.items[table]) + 1
	i := slices.IndexFunc(r.schema.Tables, func(t dynamodb.CreateTableInput) bool { return *t.TableName == table })
	key := []string{table}
	for _, k := range r.schema.Tables[i].KeySchema {
		name := *k.AttributeName
		if o[name] == nil {
			return fmt.Errorf("item %d of table %s has no %s, which is in the table's key; %s", number, table, name, expectedItems)
		}
		// A key is a text, a number or bytes: if it is an object, that has its type.
		if !isObject(o[name]) {
			o = typed(o)
		}
		key = append(key, string(encode(o[name])))
	}
	if fault := untyped(o); fault != "" {
		return fmt.Errorf("item %d of table %s: %s", number, table, fault)
	}
	id := strings.Join(key, "\n") // no line break is in JSON without spaces
	if other := r.keys[id]; other != 0 {
		return fmt.Errorf("items %d and %d of table %s have the same key: leave one out", other, number, table)
	}
	r.keys[id] = number
	r.items[table], r.found = append(r.items[table], encode(o)), true
	return nil
}

func isObject(v json.RawMessage) bool { return len(v) > 0 && v[0] == '{' }
func isList(v json.RawMessage) bool   { return len(v) > 0 && v[0] == '[' }

// fields are those of an object; nil: the value is none.
func fields(value json.RawMessage) (o object) {
	if isObject(value) && json.Unmarshal(value, &o) != nil {
		return nil
	}
	return o
}

// untyped says which attribute of an item in DynamoDB's JSON is in another form; "": none.
func untyped(item object) string {
	for _, name := range slices.Sorted(maps.Keys(item)) {
		if json.Unmarshal(item[name], new(dynamojson.Value)) != nil {
			return fmt.Sprintf(`%s is %.80s: expected its type around it, and a number in quotes, such as {"N": "3"}, because the key has its type too`, name, string(item[name]))
		}
	}
	return ""
}

// typed is an item with the types that the values of plain JSON have.
func typed(o object) object {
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
		kind, value = "M", typed(fields(v))
	case '[':
		var list []json.RawMessage
		_ = json.Unmarshal(v, &list) // it is one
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

// encode writes what has come from JSON.
func encode(value any) json.RawMessage {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err)
	}
	return text
}

// Merge adds the items of another file, which take the place of those with the same keys.
func (all Items) Merge(other Items) {
	for table, items := range other {
		all[table] = append(all[table], items...)
	}
}

// Put puts the items of a table into it.
func (all Items) Put(db *dynamotest.DB, table string) error {
	for i, item := range all[table] {
		entry := map[string]any{"BatchWriteItem": map[string]any{table: []any{map[string]any{"PutRequest": map[string]any{"Item": item}}}}}
		if err := db.Replay(encode(entry)); err != nil {
			return fmt.Errorf("item %d of table %s: %w", i+1, table, err)
		}
	}
	return nil
}

// Check refuses items that do not fit their tables.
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
