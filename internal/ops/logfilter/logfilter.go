// Package logfilter evaluates CloudWatch Logs metric filter patterns locally. It supports the
// subset that the constructs use:
//
//	{ $.message = "run ended" && ($.outcome = "completed" || $.takeover.token > 0) }
//
// Strings can contain the wildcard *. Numbers support =, > and >=. Other syntax is an error. A
// missing field matches nothing.
package logfilter

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"regexp"
	"strconv"
	"strings"
)

// Filter reports whether a log line matches a metric filter pattern.
type Filter func(Line) bool

// Line is a log line in JSON.
type Line map[string]any

// Read decodes a JSON log line.
func Read(raw []byte) (Line, error) {
	var l Line
	if err := json.Unmarshal(raw, &l); err != nil {
		return nil, fmt.Errorf("logfilter: invalid JSON line %q: %w", raw, err)
	}
	return l, nil
}

// Field returns the value at a selector such as $.takeover.token, or "" if it is missing.
func (l Line) Field(selector string) string {
	var value any = map[string]any(l)
	for key := range strings.SplitSeq(strings.TrimPrefix(selector, "$."), ".") {
		inner, _ := value.(map[string]any)
		value = inner[key]
	}
	switch v := value.(type) {
	case string:
		return v
	case float64:
		return strconv.FormatFloat(v, 'f', -1, 64)
	default:
		return ""
	}
}

// symbols matches the strings, selectors and operators of a pattern.
var symbols = regexp.MustCompile("\"[^\"]*\"|`|==|!=|>=|=|\\$(\\.\\w+)+")

// Parse parses a pattern by rewriting its selectors and = operators into a Go expression.
func Parse(pattern string) (Filter, error) {
	text := strings.TrimSpace(pattern)
	inner, opened := strings.CutPrefix(text, "{")
	inner, closed := strings.CutSuffix(inner, "}")
	if !opened || !closed {
		return nil, fmt.Errorf("logfilter: invalid pattern %#q: must be enclosed in braces", pattern)
	}
	expression, err := parser.ParseExpr(symbols.ReplaceAllStringFunc(inner, func(s string) string {
		switch {
		case s == "=":
			return "=="
		case s == "==" || s == "`":
			return "?" // force a syntax error
		case s[0] == '$':
			return "`" + s + "`"
		}
		return s
	}))
	if err == nil {
		_, err = match(expression, nil)
	}
	if err != nil {
		return nil, fmt.Errorf("logfilter: invalid pattern %#q: %w", pattern, err)
	}
	return func(l Line) bool { is, _ := match(expression, l); return is }, nil // The expression was validated above.
}

// match reports whether a log line satisfies an expression. An invalid expression returns an error
// for every line.
func match(e ast.Expr, l Line) (bool, error) {
	if inner, is := e.(*ast.ParenExpr); is {
		return match(inner.X, l)
	}
	b, is := e.(*ast.BinaryExpr)
	if !is {
		return false, errors.New(`each term must be a comparison, such as $.outcome = "failed"`)
	}
	if b.Op != token.LAND && b.Op != token.LOR {
		return compare(b, l)
	}
	left, err := match(b.X, l)
	right, rightErr := match(b.Y, l)
	if b.Op == token.LAND {
		return left && right, cmp.Or(err, rightErr)
	}
	return left || right, cmp.Or(err, rightErr)
}

func compare(b *ast.BinaryExpr, l Line) (bool, error) {
	field, _ := b.X.(*ast.BasicLit)
	want, _ := b.Y.(*ast.BasicLit)
	if field == nil || want == nil || field.Value[0] != '`' || want.Value[0] == '`' {
		return false, fmt.Errorf("operator %s must be between a selector, such as $.outcome, and a string or number", b.Op)
	}
	value := l.Field(strings.Trim(field.Value, "`"))
	if want.Kind == token.STRING && b.Op == token.EQL {
		like := strings.ReplaceAll(regexp.QuoteMeta(strings.Trim(want.Value, `"`)), `\*`, `.*`)
		return value != "" && regexp.MustCompile(`(?s)^`+like+`$`).MatchString(value), nil
	}
	number, wantErr := strconv.ParseFloat(want.Value, 64)
	got, gotErr := strconv.ParseFloat(value, 64)
	is, known := map[token.Token]bool{token.EQL: got == number, token.GTR: got > number, token.GEQ: got >= number}[b.Op]
	if wantErr != nil || !known {
		return false, fmt.Errorf("unsupported comparison %s %s: strings support only =, and numbers support =, > and >=", b.Op, want.Value)
	}
	return is && gotErr == nil, nil
}
