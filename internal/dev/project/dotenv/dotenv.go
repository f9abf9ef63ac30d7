// Package dotenv parses environment files with one NAME=VALUE per line.
//
// The format has no standard. This package supports the syntax that Docker Compose, the shell,
// and the Node.js and Python dotenv packages agree on: comments, `export`, unquoted values,
// literal single-quoted values, double-quoted values with escapes, and multiline quoted
// values.
//
// Those tools treat "$" differently, which can corrupt passwords. Here, $NAME expands only if
// the file has already set NAME. ${NAME} and ${NAME:-DEFAULT} also use the environment. An
// ambiguous "$" is an error. The references in a file may expand to at most 1 MiB in total.
package dotenv

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
)

// Parse parses text, which must have LF line endings. The lookup function behaves like
// [os.LookupEnv]. Errors include the line number but never a value, which may be a secret.
func Parse(text string, lookup func(string) (string, bool)) (map[string]string, error) {
	if strings.HasPrefix(strings.TrimSpace(text), "{") {
		return nil, errJSON
	}

	p := parser{set: map[string]string{}, lookup: lookup}
	for line := 1; text != ""; {
		rest, err := p.statement(text)
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", line, err)
		}
		line += strings.Count(text[:len(text)-len(rest)], "\n")
		text = rest
	}
	return p.set, nil
}

var errJSON = errors.New("the file looks like JSON, as used by `sam local invoke --env-vars`: expected one NAME=VALUE per line, such as TABLE_NAME=orders")

type parser struct {
	set      map[string]string // variables parsed so far
	lookup   func(string) (string, bool)
	expanded int // bytes that references have inserted
}

// maxExpanded limits parser.expanded, because each line can double a value.
const maxExpanded = 1 << 20

var nameForm = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_.-]*$`)

// statement parses one statement, which may span lines, and returns the remaining text.
func (p *parser) statement(text string) (rest string, err error) {
	first, after, _ := strings.Cut(text, "\n")
	if strings.ContainsRune(first, 0) {
		return "", errors.New("variables cannot contain a NUL byte")
	}
	first = strings.TrimSpace(first)
	if first == "" || first[0] == '#' {
		return after, nil
	}
	name, value, is := strings.Cut(first, "=")
	name = strings.TrimSpace(name)
	name, exported := strings.CutPrefix(name, "export ")
	name = strings.TrimSpace(name)
	if !is || !nameForm.MatchString(name) {
		return "", errors.New("expected NAME=VALUE")
	}
	if v := strings.TrimLeft(value, " \t"); strings.HasPrefix(v, `"`) || strings.HasPrefix(v, "'") {
		_, lines, _ := strings.Cut(text, "=")
		value, after, err = p.quoted(strings.TrimLeft(lines, " \t"))
	} else if value = strings.TrimSpace(comment.ReplaceAllString(value, "")); exported && assignment.MatchString(value) {
		err = errors.New("only a shell reads a second variable after export: put each variable on its own line, or quote the value")
	} else {
		value, err = p.expand(value, false)
	}
	if err != nil {
		return "", fmt.Errorf("%s: %w", name, err)
	}
	p.set[name] = value
	return after, nil
}

// comment matches a comment after an unquoted value.
var comment = regexp.MustCompile(`[ \t]+#.*$`)

// assignment matches a second variable in an unquoted value.
var assignment = regexp.MustCompile(`[ \t][A-Za-z_]\w*=`)

// quoted parses a value that starts with a quote.
func (p *parser) quoted(text string) (value, rest string, err error) {
	quote := text[0]
	end := 1
	for end < len(text) && text[end] != quote {
		if text[end] == '\\' {
			end++
		}
		end++
	}
	if end >= len(text) {
		return "", "", fmt.Errorf("missing closing quote %c", quote)
	}
	trailing, rest, _ := strings.Cut(text[end+1:], "\n")
	trailing = strings.TrimSpace(trailing)
	if trailing != "" && trailing[0] != '#' {
		return "", "", fmt.Errorf("unexpected text after the closing quote; escape a literal quote as \\%c", quote)
	}
	value = text[1:end]
	if strings.ContainsRune(value, 0) {
		return "", "", errors.New("variables cannot contain a NUL byte")
	}
	if quote == '\'' {
		return strings.ReplaceAll(value, `\'`, `'`), rest, nil
	}
	value, err = p.expand(value, true)
	return value, rest, err
}

// special matches escapes and variable references.
var special = regexp.MustCompile(`(?s)\\.|\$\$|\$\{[^}]*\}?|\$[A-Za-z_][A-Za-z0-9_]*`)

// escaped lists the escapes valid in double quotes. Other backslashes are literal, to support
// Windows paths.
var escaped = map[string]string{`\n`: "\n", `\r`: "\r", `\t`: "\t", `\"`: `"`, `\\`: `\`}

const quoteHint = "use single quotes to disable expansion"

// expand expands variable references. In a quoted value, it also expands escape sequences.
func (p *parser) expand(value string, quoted bool) (expanded string, err error) {
	expanded = special.ReplaceAllStringFunc(value, func(text string) string {
		character, isEscape := escaped[text]
		set, isSet := p.set[text[1:]]
		switch {
		case err != nil:
			return ""
		case text == `\$`:
			return "$"
		case text == "$$":
			err = errors.New("$$ is ambiguous: only Docker Compose reads it as one dollar sign; " + quoteHint)
		case strings.HasPrefix(text, "${"):
			if text, err = p.reference(text); err == nil {
				err = p.count(text)
			}
		case quoted && isEscape:
			return character
		case text[0] == '$' && isSet:
			text, err = set, p.count(set)
		}
		return text
	})
	return expanded, err
}

// count adds a reference's value to the total, and checks the limit.
func (p *parser) count(value string) error {
	p.expanded += len(value)
	if p.expanded > maxExpanded {
		return fmt.Errorf("references expand to more than the limit of %d MiB", maxExpanded>>20)
	}
	return nil
}

// braced matches ${NAME} with an optional default that contains no reference.
var braced = regexp.MustCompile(`^\$\{([A-Za-z_][A-Za-z0-9_]*)(?:(:?-)([^$]*))?\}$`)

// reference expands a ${...} expression.
func (p *parser) reference(text string) (string, error) {
	parts := braced.FindStringSubmatch(text)
	if parts == nil {
		return "", fmt.Errorf("expected ${NAME} or ${NAME:-DEFAULT}; use a literal value, or %s", quoteHint)
	}
	name := parts[1]
	operator := parts[2]
	fallback := parts[3]
	value, is := p.set[name]
	if !is {
		value, is = p.lookup(name)
	}
	switch {
	case is && (value != "" || operator != ":-"):
		return value, nil
	case operator != "":
		return fallback, nil
	}
	return "", fmt.Errorf("${%s} is not set earlier in the file or in the environment; use a literal value, or %s", name, quoteHint)
}
