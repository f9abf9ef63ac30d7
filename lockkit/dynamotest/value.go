package dynamotest

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/cockroachdb/apd/v3"
)

// kind is the type of an attribute value, written as in DynamoDB's JSON.
type kind string

const (
	kindString    kind = "S"
	kindNumber    kind = "N"
	kindBinary    kind = "B"
	kindBool      kind = "BOOL"
	kindNull      kind = "NULL"
	kindMap       kind = "M"
	kindList      kind = "L"
	kindStringSet kind = "SS"
	kindNumberSet kind = "NS"
	kindBinarySet kind = "BS"
)

// value is an immutable attribute value. Item versions share unchanged values, so old versions
// are cheap to keep. Responses can also be encoded without locking the DB.
type value struct {
	kind   kind
	text   string           // S, B (its raw bytes)
	number number           // N
	truth  bool             // BOOL
	fields map[string]value // M
	list   []value          // L, and the elements of SS, NS, BS
}

// item maps the attribute names of a stored item to their values.
type item map[string]value

func stringValue(s string) value { return value{kind: kindString, text: s} }

func numberValue(n number) value { return value{kind: kindNumber, number: n} }

// newSet returns a set sorted by value, the order in which DynamoDB returns sets. It takes
// ownership of the slice.
func newSet(k kind, elements []value) value {
	slices.SortFunc(elements, func(a, b value) int {
		order, _ := a.compare(b)
		return order
	})
	return value{kind: k, list: elements}
}

// isSet reports whether v is a string, number or binary set.
func (v value) isSet() bool {
	return v.kind == kindStringSet || v.kind == kindNumberSet || v.kind == kindBinarySet
}

// equal implements DynamoDB's = operator. The types must match. Numbers are compared by value,
// and the order of set elements is ignored.
func (v value) equal(w value) bool {
	if v.kind != w.kind {
		return false
	}
	switch v.kind {
	case kindString, kindBinary:
		return v.text == w.text
	case kindNumber:
		return v.number.compare(w.number) == 0
	case kindBool:
		return v.truth == w.truth
	case kindNull:
		return true
	case kindMap:
		return item(v.fields).equal(w.fields)
	case kindList:
		return slices.EqualFunc(v.list, w.list, value.equal)
	default:
		return len(v.list) == len(w.list) && !slices.ContainsFunc(v.list, func(e value) bool { return !w.has(e) })
	}
}

func (it item) equal(other item) bool {
	if len(it) != len(other) {
		return false
	}
	for name, v := range it {
		if w, ok := other[name]; !ok || !v.equal(w) {
			return false
		}
	}
	return true
}

// has reports whether a set or list contains an element equal to e.
func (v value) has(e value) bool {
	return slices.ContainsFunc(v.list, e.equal)
}

// compare orders two strings, two numbers or two binaries. For any other pair, ok is false.
func (v value) compare(w value) (order int, ok bool) {
	if v.kind != w.kind {
		return 0, false
	}
	switch v.kind {
	case kindString, kindBinary: // DynamoDB orders strings by their UTF-8 bytes
		return strings.Compare(v.text, w.text), true
	case kindNumber:
		return v.number.compare(w.number), true
	default:
		return 0, false
	}
}

// size returns the stored size in bytes, following DynamoDB's documentation.
func (v value) size() int {
	switch v.kind {
	case kindString, kindBinary:
		return len(v.text)
	case kindNumber:
		return v.number.size()
	case kindBool, kindNull:
		return 1
	case kindMap:
		n := 3
		for name, f := range v.fields {
			n += 1 + len(name) + f.size()
		}
		return n
	case kindList:
		n := 3
		for _, e := range v.list {
			n += 1 + e.size()
		}
		return n
	default:
		n := 0
		for _, e := range v.list {
			n += e.size()
		}
		return n
	}
}

// size returns the total size of the attribute names and values, for limits and capacity.
func (it item) size() int {
	n := 0
	for name, v := range it {
		n += len(name) + v.size()
	}
	return n
}

// clone returns a shallow copy.
func (it item) clone() item {
	c := make(item, len(it)+1)
	maps.Copy(c, it)
	return c
}

// number is an exact DynamoDB decimal with up to 38 significant digits. Its magnitude is zero
// or between 1E-130 and 9.99…E+125. A float64 would lose the last digits of a 64-bit token.
type number struct {
	dec  *apd.Decimal // immutable, without trailing zeros
	text string       // normal form: plain digits, no exponent, no + sign
}

const (
	maxDigits   = 38
	maxExponent = 125  // exponent of the leading digit
	minExponent = -130 // exponent of the leading digit
	// maxNumberText limits the cost of parsing a number padded with zeros.
	maxNumberText = 1000
)

// parseNumber reads the text of an N value.
func parseNumber(text string) (number, error) {
	if text == "" {
		return number{}, validation("The parameter cannot be converted to a numeric value")
	}
	if !isDecimal(text) || len(text) > maxNumberText {
		return number{}, validation("The parameter cannot be converted to a numeric value: %s", text)
	}
	dec, _, err := apd.NewFromString(text)
	if err != nil {
		// The syntax is valid, so the exponent must be outside apd's range.
		if strings.Contains(strings.ToLower(text), "e-") {
			return number{}, errNumberUnderflow
		}
		return number{}, errNumberOverflow
	}
	return newNumber(dec)
}

// isDecimal reports whether text has valid number syntax. Unlike apd, DynamoDB rejects NaN,
// Infinity and a lone dot.
func isDecimal(text string) bool {
	mantissa, exponent, hasExponent := strings.Cut(strings.ToLower(text), "e")
	whole, fraction, _ := strings.Cut(unsigned(mantissa), ".")
	if !isDigits(whole) || !isDigits(fraction) || whole+fraction == "" {
		return false
	}
	exponent = unsigned(exponent)
	validExponent := exponent != "" && isDigits(exponent)
	return !hasExponent || validExponent
}

func unsigned(text string) string {
	if text != "" && (text[0] == '+' || text[0] == '-') {
		return text[1:]
	}
	return text
}

func isDigits(text string) bool { return strings.Trim(text, "0123456789") == "" }

var (
	errNumberOverflow  = validation("Number overflow. Attempting to store a number with magnitude larger than supported range")
	errNumberUnderflow = validation("Number underflow. Attempting to store a number with magnitude smaller than supported range")
	errNumberDigits    = validation("Attempting to store more than 38 significant digits in a Number")
)

// newNumber validates the range of dec and takes ownership of it.
func newNumber(dec *apd.Decimal) (number, error) {
	dec.Reduce(dec)
	if dec.IsZero() {
		return number{dec: new(apd.Decimal), text: "0"}, nil
	}
	digits := dec.NumDigits()
	leading := int64(dec.Exponent) + digits - 1
	switch {
	case leading > maxExponent:
		return number{}, errNumberOverflow
	case leading < minExponent:
		return number{}, errNumberUnderflow
	case digits > maxDigits:
		return number{}, errNumberDigits
	}
	return number{dec: dec, text: dec.Text('f')}, nil
}

func (n number) compare(m number) int { return n.dec.Cmp(m.dec) }

// plus returns the exact sum, or an error if DynamoDB cannot represent it.
func (n number) plus(m number) (number, error) {
	sum := new(apd.Decimal)
	if _, err := apd.BaseContext.Add(sum, n.dec, m.dec); err != nil {
		return number{}, errNumberOverflow
	}
	return asResult(newNumber(sum))
}

// minus returns the exact difference, or an error if DynamoDB cannot represent it.
func (n number) minus(m number) (number, error) {
	diff := new(apd.Decimal)
	if _, err := apd.BaseContext.Sub(diff, n.dec, m.dec); err != nil {
		return number{}, errNumberOverflow
	}
	return asResult(newNumber(diff))
}

// asResult converts the error for a number with too many digits into the overflow error that
// DynamoDB returns for a sum or difference.
func asResult(n number, err error) (number, error) {
	if errors.Is(err, errNumberDigits) {
		err = errNumberOverflow
	}
	return n, err
}

// size returns the stored size: one byte, plus one per pair of digits, plus one if the number
// is negative. Digits are paired from the decimal point. Leading and trailing zeros are not
// stored.
func (n number) size() int {
	if n.dec.IsZero() {
		return 1
	}
	whole := int(n.dec.NumDigits())
	fraction := 0
	if n.dec.Exponent < 0 {
		fraction = min(whole, -int(n.dec.Exponent))
		whole -= fraction
	}
	size := 1 + (whole+1)/2 + (fraction+1)/2
	if n.dec.Negative {
		size++
	}
	return size
}
