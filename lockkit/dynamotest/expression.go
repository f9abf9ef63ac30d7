package dynamotest

import (
	"reflect"
	"slices"
)

// expr is a node of a parsed expression. Nodes are immutable, so requests can share them.
// Binding creates a copy with one request's placeholders resolved.
type expr interface{ isExpr() }

type (
	// pathExpr refers to a top-level or nested attribute, such as a or a.b[1].
	pathExpr struct{ path path }
	// valueExpr is a placeholder such as :v. The binder fills in its value from the request's
	// ExpressionAttributeValues.
	valueExpr struct {
		name  string
		value value
	}
	// callExpr is a function with its arguments.
	callExpr struct {
		function string
		args     []expr
	}
	// compareExpr is a comparison with =, <>, <, <=, > or >=.
	compareExpr struct {
		operator    string
		left, right expr
	}
	// betweenExpr is true if low <= operand <= high.
	betweenExpr struct{ operand, low, high expr }
	// inExpr is true if the operand equals an element of the list.
	inExpr struct {
		operand expr
		list    []expr
	}
	// logicExpr is AND or OR of two conditions.
	logicExpr struct {
		operator    string
		left, right expr
	}
	// notExpr negates a condition.
	notExpr struct{ operand expr }
	// sumExpr adds or subtracts two operands. It is valid only in a SET action.
	sumExpr struct {
		operator    string
		left, right expr
	}
	// updateExpr is a whole update expression.
	updateExpr struct{ actions []action }
	// projectionExpr is a list of paths.
	projectionExpr struct{ paths []path }
)

// action is one assignment of an update expression.
type action struct {
	verb   string // SET, REMOVE, ADD or DELETE
	target path
	value  expr // nil for REMOVE
}

func (pathExpr) isExpr()       {}
func (valueExpr) isExpr()      {}
func (callExpr) isExpr()       {}
func (compareExpr) isExpr()    {}
func (betweenExpr) isExpr()    {}
func (inExpr) isExpr()         {}
func (logicExpr) isExpr()      {}
func (notExpr) isExpr()        {}
func (sumExpr) isExpr()        {}
func (updateExpr) isExpr()     {}
func (projectionExpr) isExpr() {}

// isCondition reports whether the node evaluates to true or false.
func isCondition(e expr) bool {
	switch e := e.(type) {
	case compareExpr, betweenExpr, inExpr, logicExpr, notExpr:
		return true
	case callExpr:
		return functions[e.function].condition
	default:
		return false
	}
}

// function describes the arguments of a function such as size, and where DynamoDB allows it.
type function struct {
	args      int
	condition bool // can be used as a condition, like attribute_exists
	operand   bool // can be an operand in a condition, like size
	update    bool // can be used in a SET action, like if_not_exists
	needsPath bool // its first argument is a document path
}

var functions = map[string]function{
	"attribute_exists":     {args: 1, condition: true, needsPath: true},
	"attribute_not_exists": {args: 1, condition: true, needsPath: true},
	"attribute_type":       {args: 2, condition: true, needsPath: true},
	"begins_with":          {args: 2, condition: true},
	"contains":             {args: 2, condition: true},
	"size":                 {args: 1, operand: true},
	"if_not_exists":        {args: 2, update: true, needsPath: true},
	"list_append":          {args: 2, update: true},
}

// parseCache caches parsed expressions, because clients send the same few expressions repeatedly.
type parseCache = cache[parseKey, expr]

type parseKey struct {
	parameter parameter
	source    string
}

func parse(p parameter, source string) (expr, error) {
	switch p {
	case updateParameter:
		return parseUpdate(source)
	case projectionParameter:
		return parseProjection(source)
	default:
		return parseCondition(source)
	}
}

// The following checks depend only on the request, not on stored items. DynamoDB runs them before
// it reads the table.

// kindOf returns the type of a placeholder or a call to size. The types of other operands
// depend on the item.
func kindOf(e expr) (kind, bool) {
	switch e := e.(type) {
	case valueExpr:
		return e.value.kind, true
	case callExpr:
		return kindNumber, e.function == "size"
	default:
		return "", false
	}
}

// checkKinds rejects an operand whose type is known and is not one of the wanted types.
func checkKinds(operator string, operands []expr, wanted ...kind) error {
	for _, e := range operands {
		if k, known := kindOf(e); known && !slices.Contains(wanted, k) {
			return validation("Incorrect operand type for operator or function; operator or function: %s, operand type: %s", operator, k)
		}
	}
	return nil
}

// checkDistinct rejects a comparison of a path with itself.
func checkDistinct(operator string, first expr, rest ...expr) error {
	p, ok := first.(pathExpr)
	if !ok {
		return nil
	}
	for _, e := range rest {
		if q, ok := e.(pathExpr); ok && reflect.DeepEqual(p, q) {
			return validation("The first operand must be distinct from the remaining operands for this operator or function; operator: %s, first operand: %s", operator, p.path)
		}
	}
	return nil
}

func checkComparison(operator string, left, right expr) error {
	if operator != "=" && operator != "<>" {
		if err := checkKinds(operator, []expr{left, right}, kindString, kindNumber, kindBinary); err != nil {
			return err
		}
	}
	return checkDistinct(operator, left, right)
}

func checkBetween(operand, low, high expr) error {
	if err := checkKinds("BETWEEN", []expr{operand, low, high}, kindString, kindNumber, kindBinary); err != nil {
		return err
	}
	if err := checkDistinct("BETWEEN", operand, low, high); err != nil {
		return err
	}
	l, isValue := low.(valueExpr)
	h, alsoValue := high.(valueExpr)
	if !isValue || !alsoValue {
		return nil
	}
	order, isOrdered := l.value.compare(h.value)
	if !isOrdered {
		return validation("The BETWEEN operator requires same data type for lower and upper bounds; lower bound operand: AttributeValue: %s, upper bound operand: AttributeValue: %s", l.value.describe(), h.value.describe())
	}
	if order > 0 {
		return validation("The BETWEEN operator requires upper bound to be greater than or equal to lower bound; lower bound operand: AttributeValue: %s, upper bound operand: AttributeValue: %s", l.value.describe(), h.value.describe())
	}
	return nil
}

// checkCall validates the number and types of a function's arguments.
func checkCall(e callExpr) error {
	f := functions[e.function]
	if len(e.args) != f.args {
		return validation("Incorrect number of operands for operator or function; operator or function: %s, number of operands: %d", e.function, len(e.args))
	}
	if _, isPath := e.args[0].(pathExpr); f.needsPath && !isPath {
		return validation("Operator or function requires a document path; operator or function: %s", e.function)
	}

	switch e.function {
	case "begins_with":
		if err := checkDistinct(e.function, e.args[0], e.args[1]); err != nil {
			return err
		}
		return checkKinds(e.function, e.args, kindString, kindBinary)
	case "contains":
		if err := checkDistinct(e.function, e.args[0], e.args[1]); err != nil {
			return err
		}
		return checkKinds(e.function, e.args[:1], kindString, kindBinary, kindStringSet, kindNumberSet, kindBinarySet, kindList)
	case "size":
		return checkKinds(e.function, e.args, kindString, kindBinary, kindStringSet, kindNumberSet, kindBinarySet, kindList, kindMap)
	case "attribute_type":
		return checkTypeName(e.args[1])
	case "list_append":
		for _, arg := range e.args {
			if inner, ok := arg.(callExpr); ok && inner.function == "list_append" {
				return validation("The function is not allowed to be used this way in an expression; function: list_append")
			}
		}
		return checkKinds(e.function, e.args, kindList)
	default:
		return nil
	}
}

// checkTypeName checks the second argument of attribute_type.
func checkTypeName(arg expr) error {
	if err := checkKinds("attribute_type", []expr{arg}, kindString); err != nil {
		return err
	}
	v, ok := arg.(valueExpr)
	if !ok {
		return validation("Incorrect operand type for operator or function; operator or function: attribute_type, operand type: document path")
	}
	switch kind(v.value.text) {
	case kindString, kindNumber, kindBinary, kindBool, kindNull, kindMap, kindList, kindStringSet, kindNumberSet, kindBinarySet:
		return nil
	default:
		return validation("Invalid attribute type name found; type: %s, valid types: {B,NULL,SS,BOOL,L,BS,N,NS,S,M}", v.value.text)
	}
}

// longNames holds the type names used in ADD and DELETE error messages.
var longNames = map[kind]string{
	kindString: "STRING", kindNumber: "NUMBER", kindBinary: "BINARY", kindBool: "BOOLEAN", kindNull: "NULL",
	kindMap: "MAP", kindList: "LIST",
}

// checkAction checks the operand types of ADD and DELETE.
func checkAction(a action) error {
	v, ok := a.value.(valueExpr)
	if !ok {
		return nil
	}
	adds := a.verb == "ADD" && (v.value.kind == kindNumber || v.value.isSet())
	deletes := a.verb == "DELETE" && v.value.isSet()
	if a.verb == "SET" || adds || deletes {
		return nil
	}
	return validation("Incorrect operand type for operator or function; operator: %s, operand type: %s, typeSet: ALLOWED_FOR_%s_OPERAND", a.verb, longNames[v.value.kind], a.verb)
}
