package dynamotest

import (
	"slices"
	"strings"
)

const (
	maxPartitionKey = 2048
	maxSortKey      = 1024
)

// keyAttribute is one attribute of a key and the type it must have.
type keyAttribute struct {
	name string
	kind kind
}

// keySchema is the key of a table or an index.
type keySchema struct {
	partition keyAttribute
	sort      keyAttribute // the name is empty if there is no sort key
}

func (k keySchema) hasSort() bool { return k.sort.name != "" }

// attributes returns the one or two attributes of the key.
func (k keySchema) attributes() []keyAttribute {
	if k.hasSort() {
		return []keyAttribute{k.partition, k.sort}
	}
	return []keyAttribute{k.partition}
}

// has reports whether an attribute is part of the key.
func (k keySchema) has(name string) bool {
	isSortKey := k.hasSort() && name == k.sort.name
	return name == k.partition.name || isSortKey
}

// of returns the key of an item.
func (k keySchema) of(it item) item {
	key := make(item, 2)
	for _, a := range k.attributes() {
		if v, ok := it[a.name]; ok {
			key[a.name] = v
		}
	}
	return key
}

// checkItem validates an item's key attributes before a write.
func (k keySchema) checkItem(it item) error {
	for _, a := range k.attributes() {
		v, ok := it[a.name]
		if !ok {
			return invalidParameter("Missing the key %s in the item", a.name)
		}
		if v.kind != a.kind {
			return invalidParameter("Type mismatch for key %s expected: %s actual: %s", a.name, a.kind, v.kind)
		}
	}
	return k.checkSizes(it)
}

// checkKey validates a lookup key.
func (k keySchema) checkKey(key item) error {
	attributes := k.attributes()
	fits := len(key) == len(attributes) && !slices.ContainsFunc(attributes, func(a keyAttribute) bool {
		return key[a.name].kind != a.kind
	})
	if !fits {
		return validation("The provided key element does not match the schema")
	}
	return k.checkSizes(key)
}

func (k keySchema) checkSizes(it item) error {
	for _, a := range k.attributes() {
		if isEmpty(it[a.name]) {
			return a.emptyError()
		}
	}

	for _, a := range k.attributes() {
		if err := k.checkLength(a, it[a.name]); err != nil {
			return err
		}
	}
	return nil
}

// emptyKinds maps the key types that can be empty to their names in error messages.
var emptyKinds = map[kind]string{kindString: "string", kindBinary: "binary"}

func isEmpty(v value) bool { return emptyKinds[v.kind] != "" && v.text == "" }

func (a keyAttribute) emptyError() error {
	return validation("One or more parameter values are not valid. The AttributeValue for a key attribute cannot contain an empty %s value. Key: %s", emptyKinds[a.kind], a.name)
}

// checkLength rejects a value that exceeds the size limit of a key attribute.
func (k keySchema) checkLength(a keyAttribute, v value) error {
	if a == k.partition && v.size() > maxPartitionKey {
		return invalidParameter("Size of hashkey has exceeded the maximum size limit of%d bytes", maxPartitionKey)
	}
	if a != k.partition && v.size() > maxSortKey {
		return invalidParameter("Aggregated size of all range keys has exceeded the size limit of %d bytes", maxSortKey)
	}
	return nil
}

// checkIndexed validates an item's key attributes for the named index. The attributes may be
// missing, because indexes are sparse.
func (k keySchema) checkIndexed(it item, name string) error {
	for _, a := range k.attributes() {
		v, ok := it[a.name]
		switch {
		case !ok:
		case v.kind != a.kind:
			return invalidParameter("Type mismatch for Index Key %s Expected: %s Actual: %s IndexName: %s", a.name, a.kind, v.kind, name)
		case isEmpty(v):
			return validation("One or more parameter values are not valid. A value specified for a secondary index key is not supported. The AttributeValue for a key attribute cannot contain an empty %s value. IndexName: %s, IndexKey: %s", emptyKinds[v.kind], name, a.name)
		default:
			if err := k.checkLength(a, v); err != nil {
				return err
			}
		}
	}
	return nil
}

// covers reports whether an item has every attribute of the key.
func (k keySchema) covers(it item) bool {
	return !slices.ContainsFunc(k.attributes(), func(a keyAttribute) bool {
		_, ok := it[a.name]
		return !ok
	})
}

// keyRange is the contiguous range of sort keys that a key condition selects. The zero value
// selects the whole partition.
type keyRange struct {
	operator string
	values   []value
}

// position returns -1 if v is before the range, 0 if it is inside, and 1 if it is after.
func (r keyRange) position(v value) int {
	if r.operator == "" {
		return 0
	}
	order, _ := v.compare(r.values[0])
	switch r.operator {
	case "<":
		return max(order+1, 0)
	case "<=":
		return max(order, 0)
	case ">":
		return min(order-1, 0)
	case ">=":
		return min(order, 0)
	case "begins_with":
		if strings.HasPrefix(v.text, r.values[0].text) {
			return 0
		}
	case "BETWEEN":
		if order >= 0 {
			order, _ = v.compare(r.values[1])
			return max(order, 0)
		}
	}
	return order
}

// mirrored maps each comparison operator to its equivalent with the operands swapped.
var mirrored = map[string]string{"=": "=", "<": ">", "<=": ">=", ">": "<", ">=": "<="}

// checkCondition validates a parsed KeyConditionExpression and returns the selected partition and
// range. The condition must test the partition key for equality. It may also have one test on the
// sort key.
func (k keySchema) checkCondition(e expr) (partition value, within keyRange, err error) {
	parts, err := conjuncts(e)
	if err != nil {
		return value{}, keyRange{}, err
	}

	seen := make(map[string]bool, 2)
	for _, part := range parts {
		name, operator, values, err := keyPart(part)
		if err != nil {
			return value{}, keyRange{}, err
		}
		if seen[name] {
			return value{}, keyRange{}, validation("KeyConditionExpressions must only contain one condition per key")
		}
		seen[name] = true

		attribute := k.partition
		switch {
		case name == k.partition.name:
			if operator != "=" {
				return value{}, keyRange{}, validation("Query key condition not supported")
			}
			partition = values[0]
		case k.hasSort() && name == k.sort.name:
			attribute = k.sort
			within = keyRange{operator, values}
		default:
			missing := k.partition.name
			if seen[missing] && k.hasSort() {
				missing = k.sort.name
			}
			return value{}, keyRange{}, validation("Query condition missed key schema element: %s", missing)
		}

		if err := checkKeyValues(attribute, operator, values); err != nil {
			return value{}, keyRange{}, err
		}
	}

	if !seen[k.partition.name] {
		return value{}, keyRange{}, validation("Query condition missed key schema element: %s", k.partition.name)
	}
	return partition, within, nil
}

// conjuncts splits a condition at its ANDs.
func conjuncts(e expr) ([]expr, error) {
	switch e := e.(type) {
	case logicExpr:
		if e.operator != "AND" {
			return nil, validation("Invalid operator used in KeyConditionExpression: OR")
		}
		left, err := conjuncts(e.left)
		if err != nil {
			return nil, err
		}
		right, err := conjuncts(e.right)
		return append(left, right...), err
	case notExpr:
		return nil, validation("Invalid operator used in KeyConditionExpression: NOT")
	case inExpr:
		return nil, validation("Invalid operator used in KeyConditionExpression: IN")
	default:
		return []expr{e}, nil
	}
}

// keyPart splits a key comparison into its attribute name, operator and values.
func keyPart(e expr) (name, operator string, values []value, err error) {
	var operands []expr
	switch e := e.(type) {
	case compareExpr:
		operator, operands = e.operator, []expr{e.left, e.right}
		if operator == "<>" {
			return "", "", nil, validation("Invalid operator used in KeyConditionExpression: <>")
		}
		if _, reversed := e.left.(valueExpr); reversed {
			operator, operands = mirrored[operator], []expr{e.right, e.left}
		}
	case betweenExpr:
		operator, operands = "BETWEEN", []expr{e.operand, e.low, e.high}
	case callExpr:
		if e.function != "begins_with" {
			return "", "", nil, validation("Invalid operator used in KeyConditionExpression: %s", e.function)
		}
		operator, operands = e.function, e.args
	}

	p, ok := operands[0].(pathExpr)
	if !ok {
		return "", "", nil, validation("Invalid condition in KeyConditionExpression: Multiple attribute values used in one condition")
	}
	if len(p.path) > 1 {
		return "", "", nil, validation("KeyConditionExpressions cannot have conditions on nested attributes")
	}

	for _, o := range operands[1:] {
		v, ok := o.(valueExpr)
		if !ok {
			return "", "", nil, validation("Invalid condition in KeyConditionExpression: %s operator must have the key attribute and a value", operator)
		}
		values = append(values, v.value)
	}

	return p.path[0].name, operator, values, nil
}

func checkKeyValues(a keyAttribute, operator string, values []value) error {
	wrongKind := slices.ContainsFunc(values, func(v value) bool { return v.kind != a.kind })
	prefixOfNumber := operator == "begins_with" && a.kind == kindNumber
	if wrongKind || prefixOfNumber {
		return invalidParameter("Condition parameter type does not match schema type")
	}

	if slices.ContainsFunc(values, isEmpty) {
		return a.emptyError()
	}
	return nil
}
