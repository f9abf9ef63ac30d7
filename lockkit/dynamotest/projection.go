package dynamotest

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
)

// step is one part of a document path: a name, or an index into a list.
type step struct {
	name    string // may be an alias (#n) until the expression is bound
	index   int
	isIndex bool
}

// path is a document path such as a.b[1].c; its first step is a name.
type path []step

// String formats the path as in DynamoDB's error messages.
func (p path) String() string {
	parts := make([]string, len(p))
	for i, s := range p {
		parts[i] = s.name
		if s.isIndex {
			parts[i] = "[" + strconv.Itoa(s.index) + "]"
		}
	}
	return "[" + strings.Join(parts, ", ") + "]"
}

// find returns the item's value at the path.
func (p path) find(it item) (value, bool) {
	v, ok := it[p[0].name]
	for _, s := range p[1:] {
		if !ok {
			return value{}, false
		}
		v, ok = v.child(s)
	}
	return v, ok
}

// child returns the map entry or list element that s selects.
func (v value) child(s step) (value, bool) {
	if s.isIndex {
		if v.kind != kindList || s.index >= len(v.list) {
			return value{}, false
		}
		return v.list[s.index], true
	}
	if v.kind != kindMap {
		return value{}, false
	}
	c, ok := v.fields[s.name]
	return c, ok
}

func (s step) compare(t step) int {
	if s.isIndex != t.isIndex {
		if s.isIndex {
			return 1
		}
		return -1
	}
	return cmp.Or(cmp.Compare(s.index, t.index), strings.Compare(s.name, t.name))
}

func (p path) compare(q path) int { return slices.CompareFunc(p, q, step.compare) }

// checkOverlaps rejects a path that is a prefix of another path or equal to it. It also
// rejects paths that treat the same attribute as both a map and a list.
func checkOverlaps(paths []path) error {
	for i, p := range paths {
		for _, q := range paths[:i] {
			if word := pathConflict(p, q); word != "" {
				return validation("Two document paths %s with each other; must remove or rewrite one of these paths; path one: %s, path two: %s", word, q, p)
			}
		}
	}
	return nil
}

// pathConflict returns "overlap" if one path equals or contains the other, as with a and a.b. It
// returns "conflict" if they use one attribute as both a map and a list, as with a.b and a[0].
// Otherwise it returns "".
func pathConflict(p, q path) string {
	for i := range min(len(p), len(q)) {
		if p[i].isIndex != q[i].isIndex {
			return "conflict"
		}
		if p[i] != q[i] {
			return ""
		}
	}
	return "overlap"
}

// project returns the parts of an item that the paths select, or the whole item if paths is
// nil. Selected list elements keep their order, without gaps.
func project(it item, paths []path) item {
	if paths == nil {
		return it
	}
	projected := make(item)
	for name, group := range groupByFirstStep(paths) {
		v, ok := it[name.name]
		if !ok {
			continue
		}
		if part, ok := projectValue(v, group); ok {
			projected[name.name] = part
		}
	}
	return projected
}

// groupByFirstStep groups paths by their first element, which it removes. For example, a.b and a.c
// become {a: [b, c]}.
func groupByFirstStep(paths []path) map[step][]path {
	groups := make(map[step][]path, len(paths))
	for _, p := range paths {
		groups[p[0]] = append(groups[p[0]], p[1:])
	}
	return groups
}

// projectValue returns the parts of v that the paths select. It returns false if none exist.
func projectValue(v value, paths []path) (value, bool) {
	// An empty path selects all of v. No other path can remain, because paths never overlap.
	if len(paths[0]) == 0 {
		return v, true
	}
	groups := groupByFirstStep(paths)
	steps := make([]step, 0, len(groups))
	for s := range groups {
		steps = append(steps, s)
	}
	slices.SortFunc(steps, step.compare)
	part := value{kind: v.kind, fields: map[string]value{}}
	found := false
	for _, s := range steps {
		child, ok := v.child(s)
		if !ok {
			continue
		}
		if child, ok = projectValue(child, groups[s]); !ok {
			continue
		}
		found = true
		if s.isIndex {
			part.list = append(part.list, child)
		} else {
			part.fields[s.name] = child
		}
	}
	return part, found
}
