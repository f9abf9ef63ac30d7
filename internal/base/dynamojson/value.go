// Package dynamojson represents items in DynamoDB's JSON wire format and converts them to
// and from the SDK's types.
package dynamojson

import (
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
)

// MaxDepth is the maximum nesting depth of lists and maps.
const MaxDepth = 32

// Value is an attribute value. Exactly one member must be set. Decoding into typed
// fields rejects values of the wrong JSON type.
type Value struct {
	S    *string           `json:",omitempty"`
	N    *string           `json:",omitempty"`
	B    *[]byte           `json:",omitempty"`
	BOOL *bool             `json:",omitempty"`
	NULL *bool             `json:",omitempty"`
	M    map[string]*Value `json:",omitzero"`
	L    []*Value          `json:",omitzero"`
	SS   []string          `json:",omitzero"`
	NS   []string          `json:",omitzero"`
	BS   [][]byte          `json:",omitzero"`
}

// Item is an item, a key, or the values of an expression.
type Item map[string]*Value

// ValueError is DynamoDB's error message for a malformed value.
type ValueError string

// Error returns the message.
func (f ValueError) Error() string { return string(f) }

// These errors concern a value's structure. DynamoDB validates the contents, such as number
// syntax.
const (
	ErrEmpty         ValueError = "Supplied AttributeValue is empty, must contain exactly one of the supported datatypes"
	ErrMultipleTypes ValueError = "Supplied AttributeValue has more than one datatypes set, must contain exactly one of the supported datatypes"
	ErrTooDeep       ValueError = "Nesting Levels have exceeded supported limits"
	ErrEmptyName     ValueError = "Empty attribute name"
)

// Check validates the structure of v, but not of nested values. The top level has depth 1.
func (v *Value) Check(depth int) error {
	n := 0
	if v != nil {
		for _, set := range [...]bool{
			v.S != nil, v.N != nil, v.B != nil, v.BOOL != nil, v.NULL != nil,
			v.M != nil, v.L != nil, v.SS != nil, v.NS != nil, v.BS != nil,
		} {
			if set {
				n++
			}
		}
	}
	switch {
	case n == 0:
		return ErrEmpty
	case n > 1:
		return ErrMultipleTypes
	case depth > MaxDepth:
		return ErrTooDeep
	}
	return nil
}

// SDK converts the item to the SDK's types. It returns nil for a nil item. Any error is a
// [ValueError].
func (i Item) SDK() (map[string]types.AttributeValue, error) { return i.sdk(1) }

func (i Item) sdk(depth int) (map[string]types.AttributeValue, error) {
	if i == nil {
		return nil, nil // an omitted parameter stays omitted
	}
	out := make(map[string]types.AttributeValue, len(i))
	for name, v := range i {
		if name == "" {
			return nil, ErrEmptyName
		}
		av, err := v.sdk(depth)
		if err != nil {
			return nil, err
		}
		out[name] = av
	}
	return out, nil
}

func (v *Value) sdk(depth int) (types.AttributeValue, error) {
	if err := v.Check(depth); err != nil {
		return nil, err
	}

	switch {
	case v.S != nil:
		return &types.AttributeValueMemberS{Value: *v.S}, nil
	case v.N != nil:
		return &types.AttributeValueMemberN{Value: *v.N}, nil
	case v.B != nil:
		return &types.AttributeValueMemberB{Value: *v.B}, nil
	case v.BOOL != nil:
		return &types.AttributeValueMemberBOOL{Value: *v.BOOL}, nil
	case v.NULL != nil:
		return &types.AttributeValueMemberNULL{Value: *v.NULL}, nil
	case v.M != nil:
		fields, err := Item(v.M).sdk(depth + 1)
		return &types.AttributeValueMemberM{Value: fields}, err
	case v.L != nil:
		list := make([]types.AttributeValue, len(v.L))
		for i, e := range v.L {
			var err error
			if list[i], err = e.sdk(depth + 1); err != nil {
				return nil, err
			}
		}
		return &types.AttributeValueMemberL{Value: list}, nil
	case v.SS != nil:
		return &types.AttributeValueMemberSS{Value: v.SS}, nil
	case v.NS != nil:
		return &types.AttributeValueMemberNS{Value: v.NS}, nil
	default:
		return &types.AttributeValueMemberBS{Value: v.BS}, nil
	}
}

// FromSDK converts an item from the SDK's types. It returns nil for a nil item.
func FromSDK(attributes map[string]types.AttributeValue) Item {
	if attributes == nil {
		return nil
	}
	i := make(Item, len(attributes))
	for name, av := range attributes {
		i[name] = fromSDK(av)
	}
	return i
}

func fromSDK(av types.AttributeValue) *Value {
	switch av := av.(type) {
	case *types.AttributeValueMemberS:
		return &Value{S: &av.Value}
	case *types.AttributeValueMemberN:
		return &Value{N: &av.Value}
	case *types.AttributeValueMemberB:
		bytes := append([]byte{}, av.Value...) // nil would be written as null
		return &Value{B: &bytes}
	case *types.AttributeValueMemberBOOL:
		return &Value{BOOL: &av.Value}
	case *types.AttributeValueMemberNULL:
		return &Value{NULL: &av.Value}
	case *types.AttributeValueMemberM:
		fields := FromSDK(av.Value)
		if fields == nil {
			fields = Item{}
		}
		return &Value{M: fields}
	case *types.AttributeValueMemberL:
		list := make([]*Value, len(av.Value))
		for i, e := range av.Value {
			list[i] = fromSDK(e)
		}
		return &Value{L: list}
	case *types.AttributeValueMemberSS:
		return &Value{SS: append([]string{}, av.Value...)}
	case *types.AttributeValueMemberNS:
		return &Value{NS: append([]string{}, av.Value...)}
	case *types.AttributeValueMemberBS:
		return &Value{BS: append([][]byte{}, av.Value...)}
	default:
		return nil
	}
}
