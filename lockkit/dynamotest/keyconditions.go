package dynamotest

import (
	"maps"
	"slices"
)

// keyConditions is the predecessor of KeyConditionExpression, which some libraries still send.
// Unlike the other legacy parameters, DynamoDB accepts it with a filter or projection expression.
type keyConditions map[string]keyComparison

// keyComparison is the condition on one key attribute.
type keyComparison struct {
	ComparisonOperator string
	AttributeValueList []*wireValue
}

// keyOperators maps each ComparisonOperator that a key allows to its name in an expression.
var keyOperators = map[string]string{
	"EQ": "=", "LT": "<", "LE": "<=", "GT": ">", "GE": ">=", "BEGINS_WITH": "begins_with", "BETWEEN": "BETWEEN",
}

// expression returns the equivalent key condition expression. It does not check the key schema.
func (c keyConditions) expression() (expr, error) {
	if len(c) < 1 || len(c) > 2 {
		return nil, validation("Conditions can be of length 1 or 2 only")
	}

	var parts []expr
	for _, name := range slices.Sorted(maps.Keys(c)) {
		part, err := c[name].expression(name)
		if err != nil {
			return nil, err
		}
		parts = append(parts, part)
	}

	if len(parts) == 1 {
		return parts[0], nil
	}
	return logicExpr{operator: "AND", left: parts[0], right: parts[1]}, nil
}

func (c keyComparison) expression(name string) (expr, error) {
	operator, allowed := keyOperators[c.ComparisonOperator]
	if !allowed {
		return nil, validation("Attempted conditional constraint is not an indexable operation: ComparisonOperator %q must be one of %s",
			c.ComparisonOperator, slices.Sorted(maps.Keys(keyOperators)))
	}
	values, err := c.operands()
	if err != nil {
		return nil, err
	}

	key := pathExpr{path: path{{name: name}}}
	switch operator {
	case "BETWEEN":
		return betweenExpr{operand: key, low: values[0], high: values[1]}, checkBetween(key, values[0], values[1])
	case "begins_with":
		return callExpr{function: operator, args: []expr{key, values[0]}}, nil
	default:
		return compareExpr{operator: operator, left: key, right: values[0]}, nil
	}
}

// operands decodes the values, and checks that the operator takes that many.
func (c keyComparison) operands() ([]expr, error) {
	count := 1
	if c.ComparisonOperator == "BETWEEN" {
		count = 2
	}
	if len(c.AttributeValueList) != count {
		return nil, invalidParameter("Invalid number of argument(s) for the %s ComparisonOperator", c.ComparisonOperator)
	}

	values := make([]expr, count)
	for i, encoded := range c.AttributeValueList {
		v, err := encoded.decode(1)
		if err != nil {
			return nil, err
		}
		values[i] = valueExpr{value: v}
	}
	return values, nil
}
