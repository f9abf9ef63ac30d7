package dynamotest

import (
	"maps"
	"slices"
	"strings"
)

// parseUpdate reads an update expression: the sections SET, REMOVE, ADD and
// DELETE in any order, each at most once.
//
//	SET    path = value [ (+|-) value ], ...     value = path | :value | function ( value, ... ) | ( value (+|-) value )
//	REMOVE path, ...
//	ADD    path :value, ...
//	DELETE path :value, ...
func parseUpdate(source string) (expr, error) {
	p, err := newParser(source)
	if err != nil {
		return nil, err
	}

	var update updateExpr
	seen := make(map[string]bool, 4)
	for p.peek().kind != tokenEnd {
		verb := strings.ToUpper(p.peek().text)
		one := p.actionParser(verb)
		if p.peek().kind != tokenWord || one == nil {
			return nil, p.syntaxError()
		}
		if seen[verb] {
			return nil, validation("The %q section can only be used once in an update expression;", verb)
		}
		seen[verb] = true
		p.at++

		for {
			a, err := one()
			if err != nil {
				return nil, err
			}
			a.verb = verb
			update.actions = append(update.actions, a)
			if !p.accept(",") {
				break
			}
		}
	}

	return update, nil
}

// actionParser returns the function that parses one action of a SET, REMOVE, ADD or DELETE clause.
// It returns nil for any other verb.
func (p *parser) actionParser(verb string) func() (action, error) {
	switch verb {
	case "SET":
		return p.parseSet
	case "REMOVE":
		return p.parseRemove
	case "ADD", "DELETE":
		return p.parseAddDelete
	default:
		return nil
	}
}

func (p *parser) parseSet() (action, error) {
	target, err := p.parsePath()
	if err != nil {
		return action{}, err
	}
	if err := p.expect("="); err != nil {
		return action{}, err
	}
	v, err := p.parseSum()
	return action{target: target, value: v}, err
}

func (p *parser) parseRemove() (action, error) {
	target, err := p.parsePath()
	return action{target: target}, err
}

func (p *parser) parseAddDelete() (action, error) {
	target, err := p.parsePath()
	if err != nil {
		return action{}, err
	}
	t := p.peek()
	if t.kind != tokenValue {
		return action{}, p.syntaxError()
	}
	p.at++
	return action{target: target, value: valueExpr{name: t.text}}, nil
}

// parseSum parses a single value, a sum or a difference. DynamoDB requires parentheses for
// more than two operands.
func (p *parser) parseSum() (expr, error) {
	left, err := p.parseSetValue()
	if err != nil {
		return nil, err
	}
	if !p.peek().is("+") && !p.peek().is("-") {
		return left, nil
	}
	t, err := p.operator()
	if err != nil {
		return nil, err
	}
	right, err := p.parseSetValue()
	return sumExpr{operator: t.text, left: left, right: right}, err
}

func (p *parser) parseSetValue() (expr, error) {
	t := p.peek()
	switch {
	case t.is("("):
		p.at++
		e, err := p.parseSum()
		if err != nil {
			return nil, err
		}
		return e, p.expect(")")
	case t.kind == tokenValue:
		p.at++
		return valueExpr{name: t.text}, nil
	case p.atCall():
		e, err := p.parseCall(p.parseSetValue)
		if call, ok := e.(callExpr); err == nil && ok && !functions[call.function].update {
			return nil, validation("The function is not allowed in an update expression; function: %s", call.function)
		}
		return e, err
	default:
		steps, err := p.parsePath()
		return pathExpr{path: steps}, err
	}
}

var (
	errOperandType = validation("An operand in the update expression has an incorrect data type")
	errMissing     = validation("The provided expression refers to an attribute that does not exist in the item")
	errUpdatePath  = validation("The document path provided in the update expression is invalid for update")
)

// edit is one change of an item: a new value at a path, or its removal.
type edit struct {
	target path
	remove bool
	value  value
}

// applyUpdate returns the result of applying an update expression, with its placeholders resolved,
// to an item. All operands are evaluated against the old item, so actions do not see each other's
// changes.
func applyUpdate(u updateExpr, old item) (item, error) {
	edits := make([]edit, 0, len(u.actions))
	for _, a := range u.actions {
		e, needed, err := evaluate(a, old)
		if err != nil {
			return nil, err
		}
		if needed {
			edits = append(edits, e)
		}
	}

	// Apply assignments first, by ascending index, so that new list elements are appended in
	// order. Then apply removals by descending index, so that the remaining indexes stay valid.
	slices.SortFunc(edits, func(a, b edit) int {
		switch {
		case a.remove && b.remove:
			return b.target.compare(a.target)
		case a.remove:
			return 1
		case b.remove:
			return -1
		default:
			return a.target.compare(b.target)
		}
	})

	updated := old.clone()
	for _, e := range edits {
		if err := e.apply(updated); err != nil {
			return nil, err
		}
	}
	return updated, nil
}

// evaluate computes the edit that one action of an update expression makes to the old item. It
// sets needed to false if there is nothing to do, as for REMOVE of a missing attribute.
func evaluate(a action, old item) (e edit, needed bool, err error) {
	current, exists := a.target.find(old)
	switch a.verb {
	case "SET":
		v, err := updateValue(a.value, old)
		return edit{target: a.target, value: v}, true, err
	case "REMOVE":
		return edit{target: a.target, remove: true}, exists, checkParent(a.target, old)
	case "ADD":
		if !exists {
			v, err := updateValue(a.value, old)
			return edit{target: a.target, value: v}, true, err
		}
		v, err := add(current, a.value)
		return edit{target: a.target, value: v}, true, err
	default:
		if !exists {
			return edit{}, false, checkParent(a.target, old)
		}
		v, err := subtract(current, a.value)
		return edit{target: a.target, value: v, remove: len(v.list) == 0}, true, err
	}
}

// checkParent rejects a removal if the target's parent is missing or has the wrong type.
func checkParent(target path, old item) error {
	if len(target) == 1 {
		return nil
	}
	parent, ok := target[:len(target)-1].find(old)
	if !ok || wrongContainer(parent, target[len(target)-1].isIndex) {
		return errUpdatePath
	}
	return nil
}

// wrongContainer reports whether a step of a path cannot apply to v. An index needs a list, and a
// name needs a map.
func wrongContainer(v value, isIndex bool) bool {
	nameOutsideMap := !isIndex && v.kind != kindMap
	return isIndex != (v.kind == kindList) || nameOutsideMap
}

// add applies ADD to an existing attribute.
func add(current value, by expr) (value, error) {
	v, _ := operand(by, nil)
	switch {
	case current.kind != v.kind:
		return value{}, errOperandType
	case v.kind == kindNumber:
		sum, err := current.number.plus(v.number)
		return numberValue(sum), err
	default:
		union := slices.Clone(current.list)
		for _, e := range v.list {
			if !current.has(e) {
				union = append(union, e)
			}
		}
		return newSet(v.kind, union), nil
	}
}

// subtract applies DELETE to an existing set. The caller removes a set that becomes empty.
func subtract(current value, by expr) (value, error) {
	v, _ := operand(by, nil)
	if current.kind != v.kind {
		return value{}, errOperandType
	}
	rest := slices.DeleteFunc(slices.Clone(current.list), v.has)
	return value{kind: v.kind, list: rest}, nil
}

// updateValue evaluates the right side of a SET.
func updateValue(e expr, old item) (value, error) {
	switch e := e.(type) {
	case valueExpr:
		return e.value, nil
	case pathExpr:
		v, ok := e.path.find(old)
		if !ok {
			return value{}, errMissing
		}
		return v, nil
	case callExpr:
		if e.function == "if_not_exists" {
			if v, ok := operand(e.args[0], old); ok {
				return v, nil
			}
			return updateValue(e.args[1], old)
		}
		return combine(e.args[0], e.args[1], old, kindList, func(v, w value) (value, error) {
			return value{kind: kindList, list: slices.Concat(v.list, w.list)}, nil
		})
	case sumExpr:
		return combine(e.left, e.right, old, kindNumber, func(v, w value) (value, error) {
			sum := number.plus
			if e.operator == "-" {
				sum = number.minus
			}
			n, err := sum(v.number, w.number)
			return numberValue(n), err
		})
	default:
		return value{}, errOperandType
	}
}

// combine evaluates two operands, which must have the wanted type, and passes them to the join
// function.
func combine(left, right expr, old item, wanted kind, join func(v, w value) (value, error)) (value, error) {
	v, err := updateValue(left, old)
	if err != nil {
		return value{}, err
	}
	w, err := updateValue(right, old)
	if err != nil {
		return value{}, err
	}
	if v.kind != wanted || w.kind != wanted {
		return value{}, errOperandType
	}
	return join(v, w)
}

// apply modifies the item in place. It copies nested values along the path, because other
// items may share them.
func (e edit) apply(it item) error {
	name := e.target[0].name
	if len(e.target) == 1 {
		if e.remove {
			delete(it, name)
		} else {
			it[name] = e.value
		}
		return nil
	}
	parent, ok := it[name]
	if !ok {
		return errUpdatePath
	}
	changed, err := e.applyIn(parent, e.target[1:])
	it[name] = changed
	return err
}

// applyIn returns a copy of v with the edit applied at a path relative to v.
func (e edit) applyIn(v value, rest path) (value, error) {
	s := rest[0]
	child, exists := v.child(s)
	if len(rest) > 1 {
		if !exists {
			return v, errUpdatePath
		}
		changed, err := e.applyIn(child, rest[1:])
		if err != nil {
			return v, err
		}
		return v.withChild(s, changed), nil
	}
	if wrongContainer(v, s.isIndex) {
		return v, errUpdatePath
	}
	if e.remove {
		return v.withoutChild(s), nil
	}
	return v.withChild(s, e.value), nil
}

// withChild returns a copy of v in which the map entry or list element s is set to child. If a
// list index is past the end, child is appended.
func (v value) withChild(s step, child value) value {
	if s.isIndex {
		list := slices.Clone(v.list)
		if s.index < len(list) {
			list[s.index] = child
		} else {
			list = append(list, child)
		}
		return value{kind: kindList, list: list}
	}
	fields := maps.Clone(v.fields)
	fields[s.name] = child
	return value{kind: kindMap, fields: fields}
}

func (v value) withoutChild(s step) value {
	if s.isIndex {
		return value{kind: kindList, list: slices.Delete(slices.Clone(v.list), s.index, s.index+1)}
	}
	fields := maps.Clone(v.fields)
	delete(fields, s.name)
	return value{kind: kindMap, fields: fields}
}
