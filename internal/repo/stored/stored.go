// Package stored supports the format tests, which compare each stored record with a literal. Those
// tests are in files named format_test.go, and their names start with TestStoredFormat.
//
// Every later release must read the same records. You may add a field to a literal, but never rename
// one or change its value. The literals are not golden files, so that -update cannot accept a rename.
package stored

import (
	"bytes"
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"testing"
)

const remedy = "existing data has the stored format, so restore it"

// Values checks that each stored string equals the literal that is its key.
func Values[S ~string](tb testing.TB, byLiteral map[string]S) {
	tb.Helper()
	for want, got := range byLiteral {
		if string(got) != want {
			tb.Errorf("got %q, want %q: %s", got, want, remedy)
		}
	}
}

// JSON decodes a literal, and checks that the result is [Complete] and encodes as the same literal.
// Only white space may differ. The order of the fields matters, so that swapped names fail too.
func JSON[T any](tb testing.TB, literal string) (value T) {
	tb.Helper()
	if err := json.Unmarshal([]byte(literal), &value); err != nil {
		tb.Fatalf("decode %T: %v", value, err)
	}
	Complete(tb, value)

	if got, want := Encode(tb, value), Compact(tb, literal); got != want {
		tb.Errorf("%T has changed: %s\ngot  %s\nwant %s", value, remedy, got, want)
	}
	return value
}

// Encode returns the JSON of a value. A literal can include the result if the value's type has its own format test.
func Encode(tb testing.TB, value any) string {
	tb.Helper()
	text, err := json.Marshal(value)
	if err != nil {
		tb.Fatal(err)
	}
	return string(text)
}

// Compact removes the white space from a JSON literal.
func Compact(tb testing.TB, literal string) string {
	tb.Helper()
	var compact bytes.Buffer
	if err := json.Compact(&compact, []byte(literal)); err != nil {
		tb.Fatalf("invalid literal %s: %v", literal, err)
	}
	return compact.String()
}

// Complete checks that each exported field is set in at least one of the values, so that a new field
// fails until a literal has it. It includes nested structs, except for those that another package
// declares. That package has their format test.
func Complete(tb testing.TB, values ...any) {
	tb.Helper()
	set := fieldSet{}
	for _, value := range values {
		set.add(reflect.ValueOf(value), "")
	}

	for _, field := range slices.Sorted(maps.Keys(set)) {
		if !set[field] {
			tb.Errorf("no literal sets %s: add a new field to the literal, but restore a renamed one", field)
		}
	}
}

// fieldSet says for each field, such as "wire.Pause.Until", whether any value has set it.
type fieldSet map[string]bool

// add records the fields of the structs in v. The outermost struct determines pkg, which starts empty.
func (s fieldSet) add(v reflect.Value, pkg string) {
	switch v.Kind() {
	case reflect.Pointer:
		s.add(v.Elem(), pkg)
	case reflect.Slice:
		for i := range v.Len() {
			s.add(v.Index(i), pkg)
		}
	case reflect.Struct:
		if pkg != "" && v.Type().PkgPath() != pkg {
			return
		}
		for field, value := range v.Fields() {
			if field.IsExported() && field.Tag.Get("json") != "-" {
				name := v.Type().String() + "." + field.Name
				s[name] = s[name] || !value.IsZero()
				s.add(value, v.Type().PkgPath())
			}
		}
	default: // has no fields
	}
}
