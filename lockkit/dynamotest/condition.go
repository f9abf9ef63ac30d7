package dynamotest

import (
	"strconv"
	"strings"
	"unicode/utf16"

	"github.com/cockroachdb/apd/v3"
)

// parseCondition reads a condition, filter or key condition:
//
//	or      = and { OR and }
//	and     = not { AND not }
//	not     = NOT not | test
//	test    = operand [ comparator operand | BETWEEN operand AND operand | IN ( operand, ... ) ]
//	operand = ( or ) | function ( operand, ... ) | path | :value
//
// Parentheses can enclose a condition or an operand. The parser uses one rule for both and
// checks the node type afterward.
func parseCondition(source string) (expr, error) {
	p, err := newParser(source)
	if err != nil {
		return nil, err
	}
	e, err := p.parseOr()
	if err != nil {
		return nil, err
	}
	if err := p.expectEnd(); err != nil {
		return nil, err
	}
	return e, p.wantCondition(e)
}

// wantCondition returns an error unless e is a condition.
func (p *parser) wantCondition(e expr) error {
	if isCondition(e) {
		return nil
	}
	if call, ok := e.(callExpr); ok {
		return notAllowedHere(call.function)
	}
	return p.syntaxError()
}

// wantOperand returns an error unless e is an operand.
func (p *parser) wantOperand(e expr) error {
	if call, ok := e.(callExpr); ok && !functions[call.function].operand {
		return notAllowedHere(call.function)
	}
	if isCondition(e) {
		return p.syntaxError()
	}
	return nil
}

func notAllowedHere(function string) error {
	if functions[function].update {
		return validation("The function is not allowed in a condition expression; function: %s", function)
	}
	return validation("The function is not allowed to be used this way in an expression; function: %s", function)
}

func (p *parser) parseOr() (expr, error) { return p.parseChain("OR", p.parseAnd) }

func (p *parser) parseAnd() (expr, error) { return p.parseChain("AND", p.parseNot) }

// parseChain reads one or more parts joined by a keyword, left to right.
func (p *parser) parseChain(keyword string, part func() (expr, error)) (expr, error) {
	left, err := part()
	if err != nil {
		return nil, err
	}
	for p.peek().isKeyword(keyword) {
		if err := p.wantCondition(left); err != nil {
			return nil, err
		}
		if _, err := p.operator(); err != nil {
			return nil, err
		}
		right, err := part()
		if err != nil {
			return nil, err
		}
		if err := p.wantCondition(right); err != nil {
			return nil, err
		}
		left = logicExpr{operator: keyword, left: left, right: right}
	}
	return left, nil
}

func (p *parser) parseNot() (expr, error) {
	if !p.peek().isKeyword("NOT") {
		return p.parseTest()
	}
	if _, err := p.operator(); err != nil {
		return nil, err
	}
	e, err := p.parseNot()
	if err != nil {
		return nil, err
	}
	return notExpr{operand: e}, p.wantCondition(e)
}

func (p *parser) parseTest() (expr, error) {
	left, err := p.parseOperand()
	if err != nil {
		return nil, err
	}
	t := p.peek()
	switch {
	case isComparator(t):
		return p.parseComparison(left)
	case t.isKeyword("BETWEEN"):
		return p.parseBetween(left)
	case t.isKeyword("IN"):
		return p.parseIn(left)
	default:
		return left, nil
	}
}

func isComparator(t token) bool {
	if t.kind != tokenSymbol {
		return false
	}
	switch t.text {
	case "=", "<>", "<", "<=", ">", ">=":
		return true
	default:
		return false
	}
}

func (p *parser) parseComparison(left expr) (expr, error) {
	if err := p.wantOperand(left); err != nil {
		return nil, err
	}
	operator, err := p.operator()
	if err != nil {
		return nil, err
	}
	right, err := p.parseOperand()
	if err != nil {
		return nil, err
	}
	return compareExpr{operator: operator.text, left: left, right: right}, p.wantOperand(right)
}

func (p *parser) parseBetween(operand expr) (expr, error) {
	if err := p.wantOperand(operand); err != nil {
		return nil, err
	}
	if _, err := p.operator(); err != nil {
		return nil, err
	}
	low, err := p.parseOperand()
	if err != nil {
		return nil, err
	}
	if err := p.wantOperand(low); err != nil {
		return nil, err
	}
	if !p.acceptKeyword("AND") {
		return nil, p.syntaxError()
	}
	high, err := p.parseOperand()
	if err != nil {
		return nil, err
	}
	return betweenExpr{operand: operand, low: low, high: high}, p.wantOperand(high)
}

func (p *parser) parseIn(operand expr) (expr, error) {
	if err := p.wantOperand(operand); err != nil {
		return nil, err
	}
	if _, err := p.operator(); err != nil {
		return nil, err
	}
	if err := p.expect("("); err != nil {
		return nil, err
	}
	var list []expr
	for {
		e, err := p.parseOperand()
		if err != nil {
			return nil, err
		}
		if err := p.wantOperand(e); err != nil {
			return nil, err
		}
		list = append(list, e)
		if !p.accept(",") {
			break
		}
	}
	if len(list) > maxInOperands {
		return nil, validation("Too many operands for operator: IN, number of operands: %d", len(list))
	}
	return inExpr{operand: operand, list: list}, p.expect(")")
}

func (p *parser) parseOperand() (expr, error) {
	t := p.peek()
	switch {
	case t.is("("):
		return p.parseParentheses()
	case t.kind == tokenValue:
		p.at++
		return valueExpr{name: t.text}, nil
	case p.atCall():
		return p.parseCall(p.parseArgument)
	default:
		steps, err := p.parsePath()
		return pathExpr{path: steps}, err
	}
}

// parseArgument reads an operand inside a function's parentheses.
func (p *parser) parseArgument() (expr, error) {
	e, err := p.parseOperand()
	if err != nil {
		return nil, err
	}
	return e, p.wantOperand(e)
}

func (p *parser) parseParentheses() (expr, error) {
	p.at++
	doubled := p.peek().is("(")
	start := p.at
	e, err := p.parseOr()
	if err != nil {
		return nil, err
	}
	// Reject doubled parentheses, as in ((a = :b)).
	if doubled && p.closesAt(start) == p.at-1 && p.peek().is(")") {
		return nil, validation("The expression has redundant parentheses;")
	}
	return e, p.expect(")")
}

// closesAt returns the index of the parenthesis that matches the opening one at i.
func (p *parser) closesAt(i int) int {
	depth := 0
	for ; i < len(p.tokens); i++ {
		switch {
		case p.tokens[i].is("("):
			depth++
		case p.tokens[i].is(")"):
			depth--
		}
		if depth == 0 {
			break
		}
	}
	return i
}

// holds reports whether an item satisfies a condition whose placeholders are resolved. A nil
// condition is always true. A missing item is treated as empty.
func holds(e expr, it item) bool {
	switch e := e.(type) {
	case nil:
		return true
	case logicExpr:
		if e.operator == "OR" {
			return holds(e.left, it) || holds(e.right, it)
		}
		return holds(e.left, it) && holds(e.right, it)
	case notExpr:
		return !holds(e.operand, it)
	case compareExpr:
		return compareHolds(e, it)
	case betweenExpr:
		return ordered(it, e.low, e.operand) && ordered(it, e.operand, e.high)
	case inExpr:
		v, ok := operand(e.operand, it)
		if !ok {
			return false
		}
		for _, one := range e.list {
			if w, ok := operand(one, it); ok && v.equal(w) {
				return true
			}
		}
		return false
	case callExpr:
		return callHolds(e, it)
	default:
		return false
	}
}

// compareHolds evaluates a comparison. If the operands have different types or one is missing, <>
// is true and all other comparisons are false, as in DynamoDB.
func compareHolds(e compareExpr, it item) bool {
	v, ok := operand(e.left, it)
	w, alsoOK := operand(e.right, it)
	both := ok && alsoOK
	switch e.operator {
	case "=":
		return both && v.equal(w)
	case "<>":
		return !both || !v.equal(w)
	}
	order, isOrdered := v.compare(w)
	if !both || !isOrdered {
		return false
	}
	switch e.operator {
	case "<":
		return order < 0
	case "<=":
		return order <= 0
	case ">":
		return order > 0
	default:
		return order >= 0
	}
}

// ordered reports whether a <= b.
func ordered(it item, a, b expr) bool {
	return compareHolds(compareExpr{operator: "<=", left: a, right: b}, it)
}

func callHolds(e callExpr, it item) bool {
	v, ok := operand(e.args[0], it)
	switch e.function {
	case "attribute_exists":
		return ok
	case "attribute_not_exists":
		return !ok
	}
	w, alsoOK := operand(e.args[1], it)
	if !ok || !alsoOK {
		return false
	}
	switch e.function {
	case "attribute_type":
		return string(v.kind) == w.text
	case "begins_with":
		return v.kind == w.kind && (v.kind == kindString || v.kind == kindBinary) && strings.HasPrefix(v.text, w.text)
	default:
		return v.contains(w)
	}
}

// contains reports whether w is a substring or an element of v.
func (v value) contains(w value) bool {
	switch v.kind {
	case kindString, kindBinary:
		return v.kind == w.kind && strings.Contains(v.text, w.text)
	case kindList, kindStringSet, kindNumberSet, kindBinarySet:
		return v.has(w)
	default:
		return false
	}
}

// operand evaluates an operand of a condition. It returns false if the value is missing.
func operand(e expr, it item) (value, bool) {
	switch e := e.(type) {
	case valueExpr:
		return e.value, true
	case pathExpr:
		return e.path.find(it)
	case callExpr:
		v, ok := operand(e.args[0], it)
		if !ok {
			return value{}, false
		}
		return v.length()
	default:
		return value{}, false
	}
}

// length implements the size function. Like DynamoDB, it counts UTF-16 code units in strings,
// bytes in binaries and elements in collections. Numbers, booleans and null have no size.
func (v value) length() (value, bool) {
	var n int
	switch v.kind {
	case kindString:
		for _, r := range v.text {
			n += utf16.RuneLen(r)
		}
	case kindBinary:
		n = len(v.text)
	case kindMap:
		n = len(v.fields)
	case kindList, kindStringSet, kindNumberSet, kindBinarySet:
		n = len(v.list)
	default:
		return value{}, false
	}
	return numberValue(number{dec: apd.New(int64(n), 0), text: strconv.Itoa(n)}), true
}
