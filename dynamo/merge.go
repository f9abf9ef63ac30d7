package dynamo

// This file combines versions of an attribute. A nil value is a missing attribute.

import (
	"bytes"
	"maps"
	"reflect"
	"slices"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
)

type (
	mapValue  = types.AttributeValueMemberM
	listValue = types.AttributeValueMemberL
)

// applyEdit returns a stored value after a message has changed from before to after. T may omit parts of the stored
// value, so applyEdit keeps a map's other entries, and the stored form of a list's unchanged start.
func applyEdit(stored, before, after types.AttributeValue) types.AttributeValue {
	if equal(before, after) {
		return stored
	}
	if s, a, ok := both[*mapValue](stored, after); ok {
		return &mapValue{Value: mergeEntries(applyEdit, s.Value, entriesOf(before), a.Value)}
	}

	if s, a, ok := both[*listValue](stored, after); ok && len(s.Value) == len(elementsOf(before)) {
		n := commonStart(elementsOf(before), a.Value)
		return &listValue{Value: slices.Concat(s.Value[:n], a.Value[n:])}
	}
	return after
}

// rebase returns the current value with our change from base to ours, unless the application has changed the same part.
// Repeating it changes nothing, so it is safe after a lost response.
func rebase(current, base, ours types.AttributeValue) types.AttributeValue {
	if equal(current, base) {
		return ours
	}
	if c, o, ok := both[*mapValue](current, ours); ok {
		return &mapValue{Value: mergeEntries(rebase, c.Value, entriesOf(base), o.Value)}
	}

	start := elementsOf(base)
	n := len(start)
	if c, o, ok := both[*listValue](current, ours); ok && commonStart(start, c.Value) == n && commonStart(start, o.Value) == n {
		isStored := func(element types.AttributeValue) bool {
			return slices.ContainsFunc(c.Value[n:], func(other types.AttributeValue) bool { return equal(element, other) })
		}
		return &listValue{Value: slices.Concat(c.Value, slices.DeleteFunc(slices.Clone(o.Value[n:]), isStored))}
	}
	return current
}

// mergeEntries applies the change from before to after to each entry of a row or a map.
func mergeEntries(merge func(target, before, after types.AttributeValue) types.AttributeValue, target, before, after row) row {
	merged := row{}
	maps.Copy(merged, after)
	maps.Copy(merged, target)

	for name := range merged {
		merged[name] = merge(target[name], before[name], after[name])
		if merged[name] == nil {
			delete(merged, name)
		}
	}
	return merged
}

// equal ignores the order of a set, which DynamoDB does not keep.
func equal(x, y types.AttributeValue) bool {
	if a, b, ok := both[*mapValue](x, y); ok {
		return maps.EqualFunc(a.Value, b.Value, equal)
	}
	if a, b, ok := both[*listValue](x, y); ok {
		return slices.EqualFunc(a.Value, b.Value, equal)
	}
	return reflect.DeepEqual(sortedSet(x), sortedSet(y))
}

// sortedSet returns any other value unchanged.
func sortedSet(value types.AttributeValue) types.AttributeValue {
	switch v := value.(type) {
	case *types.AttributeValueMemberSS:
		return &types.AttributeValueMemberSS{Value: slices.Sorted(slices.Values(v.Value))}
	case *types.AttributeValueMemberNS:
		return &types.AttributeValueMemberNS{Value: slices.Sorted(slices.Values(v.Value))}
	case *types.AttributeValueMemberBS:
		return &types.AttributeValueMemberBS{Value: slices.SortedFunc(slices.Values(v.Value), bytes.Compare)}
	default:
		return value
	}
}

func commonStart(a, b []types.AttributeValue) (n int) {
	for n < min(len(a), len(b)) && equal(a[n], b[n]) {
		n++
	}
	return n
}

func both[V any](x, y types.AttributeValue) (a, b V, ok bool) {
	a, okA := x.(V)
	b, okB := y.(V)
	return a, b, okA && okB
}

func entriesOf(value types.AttributeValue) row {
	if m, ok := value.(*mapValue); ok {
		return m.Value
	}
	return nil
}

func elementsOf(value types.AttributeValue) []types.AttributeValue {
	if l, ok := value.(*listValue); ok {
		return l.Value
	}
	return nil
}
