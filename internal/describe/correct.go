package describe

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/solotick/solotick/lockkit/singleton/job"
)

// This file suggests corrections for error messages. The patterns are compiled on use, so that they
// do not slow a cold start.

const (
	byteOrderMark = "\ufeff"
	smartQuotes   = "“”„‘’"
)

// explainSyntax replaces a syntax error that names only the first byte of a character, or that
// reports the end of the text. Decoder.Token reports the end differently in each Go version.
func explainSyntax(text string, err error) error {
	_, syntax := errors.AsType[*json.SyntaxError](err)
	truncated := errors.Is(json.NewDecoder(strings.NewReader(text)).Decode(new(json.RawMessage)), io.ErrUnexpectedEOF)

	switch {
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), syntax && truncated:
		return errors.New("unexpected end of JSON")
	case syntax && strings.HasPrefix(text, byteOrderMark):
		return errors.New("it starts with a byte order mark")
	case syntax && strings.ContainsAny(text, smartQuotes):
		return errors.New("it has smart quotes instead of plain quotes")
	}
	return err
}

// correct returns the value of [Spec] that the user probably meant. It reports false unless
// [DecodeSpec] accepts that value.
func correct(text string) (string, bool) {
	text = correctSyntax(text)
	d := json.NewDecoder(strings.NewReader(text))
	if start, _ := d.Token(); start != json.Delim('{') || !json.Valid([]byte(text)) {
		return "", false
	}
	typ := reflect.TypeFor[job.Spec]()
	names := fieldNames(typ)
	var fields []string
	for d.More() {
		key, _ := d.Token()
		var value json.RawMessage
		_ = d.Decode(&value) // the text is valid
		letters := strings.NewReplacer("_", "", "-", "", " ", "").Replace(fmt.Sprint(key))
		i := slices.IndexFunc(names, func(name string) bool { return strings.EqualFold(name, letters) })
		if i < 0 {
			return "", false
		}
		fields = append(fields, fmt.Sprintf("%q: %s", names[i], correctValue(typ.Field(i), value)))
	}
	corrected := "{" + strings.Join(fields, ", ") + "}"
	_, err := DecodeSpec(job.Spec{}, corrected)
	return corrected, err == nil
}

// correctSyntax applies repairs until the text is valid JSON. The later repairs could change a string.
func correctSyntax(text string) string {
	for _, repair := range [][2]string{
		{"^" + byteOrderMark, ""},
		{"\u00a0", " "},
		{"[" + smartQuotes + "']", `"`},
		{`,\s*([}\]])`, "$1"},
		{`(^\s*{|["\d\]]\s*,)\s*(\w+)\s*:`, `$1"$2":`}, // a key without quotes
	} {
		if !json.Valid([]byte(text)) {
			text = regexp.MustCompile(repair[0]).ReplaceAllString(text, repair[1])
		}
	}
	return text
}

// validate returns the errors in a job's settings on one line. The settings need no name.
func validate(spec job.Spec) string {
	spec.Name = "-"
	if err := spec.Validate(); err != nil {
		return strings.NewReplacer(`job "-": `, "", "\n", "; ").Replace(err.Error())
	}
	return ""
}

// describeDuration says what a field needs instead of an invalid duration. Its example is the value
// that the user meant, unless that value is out of the field's range.
func describeDuration(field, text string) string {
	const want = "a duration with the units h, m or s"
	meant, ok := guessDuration(text)
	if !ok {
		return wantDuration
	}
	var alone job.Spec
	reflect.ValueOf(&alone).Elem().FieldByName(field).SetInt(int64(meant))
	if strings.Contains(validate(alone), field+" is ") {
		return want
	}
	return fmt.Sprintf("%s, such as %q", want, FormatDuration(meant))
}

func correctValue(field reflect.StructField, value json.RawMessage) []byte {
	typ := field.Type
	var text string
	var list []string
	if setField(reflect.New(typ).Elem(), field.Name, value) == "" {
		return value
	}
	_ = json.Unmarshal(value, &text) // text stays empty for another type
	if meant, ok := guessDuration(text); ok && typ == reflect.TypeFor[time.Duration]() {
		return strconv.AppendQuote(nil, FormatDuration(meant))
	}
	if n, err := strconv.Atoi(text); err == nil && typ.Kind() == reflect.Int {
		return []byte(strconv.Itoa(n))
	}
	if json.Unmarshal(value, &list) == nil && typ.Kind() == reflect.String {
		value, _ = json.Marshal(strings.Join(list, ", ")) // a string always encodes
	}
	return value
}

// capitalM matches a unit that can mean months or minutes. After another unit, as in 1H30M, it means minutes.
var capitalM = regexp.MustCompile(`^[\d.\s]+M(?:$|[^A-Za-z])`)

// guessDuration parses durations such as 1d, 6 hours, 6H and PT6H.
func guessDuration(text string) (sum time.Duration, ok bool) {
	units := map[string]time.Duration{
		"w": 7 * 24 * time.Hour, "week": 7 * 24 * time.Hour, "d": 24 * time.Hour, "day": 24 * time.Hour,
		"h": time.Hour, "hr": time.Hour, "hour": time.Hour, "m": time.Minute, "min": time.Minute, "minute": time.Minute,
		"s": time.Second, "sec": time.Second, "second": time.Second, "ms": time.Millisecond,
	}

	rest := strings.ToLower(strings.ReplaceAll(text, " ", ""))
	iso, isISO := strings.CutPrefix(rest, "p")
	if !isISO && capitalM.MatchString(text) {
		return 0, false
	}
	if isISO {
		date, clock, _ := strings.Cut(iso, "t")
		if strings.Contains(date, "m") { // months have no fixed length
			return 0, false
		}
		rest = date + clock
	}

	part := regexp.MustCompile(`^(\d{1,3}(?:\.\d+)?)([a-z]+)`)
	for range 4 { // the limits keep the sum in range
		match := part.FindStringSubmatch(rest)
		if match == nil {
			break
		}

		n, _ := strconv.ParseFloat(match[1], 64)
		unit := cmp.Or(units[match[2]], units[strings.TrimSuffix(match[2], "s")])
		if unit == 0 {
			return 0, false
		}
		sum, rest = sum+time.Duration(n*float64(unit)), rest[len(match[0]):]
	}

	return sum, sum > 0 && rest == ""
}
