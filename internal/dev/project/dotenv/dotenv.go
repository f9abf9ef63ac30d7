// Package dotenv reads files of variables, one NAME=VALUE a line.
//
// There is no standard for them. This is what Docker Compose documents, as far as others
// (the shell, and the packages named dotenv of Node and Python) agree: comments, `export`,
// values that are bare, in single quotes (as they stand) or in double quotes (with \n and
// the like), and quoted values of several lines. They disagree about the dollar, and some
// lose a part of a password by it: here $NAME is replaced where the file has set NAME before,
// ${NAME} and ${NAME:-DEFAULT} also by what the environment has, and a dollar that could mean
// two things is an error.
package dotenv

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
)

// Parse reads the variables in the text of a file, whose lines end in \n. An error names the
// line, and no value: that may be a secret. lookup knows the variables of the environment, as
// [os.LookupEnv] does.
func Parse(text string, lookup func(string) (string, bool)) (map[string]string, error) {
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

type parser struct {
	set    map[string]string // so far
	lookup func(string) (string, bool)
}

var nameForm = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_.-]*$`)

// statement reads the first line, and those that its quotes reach over, and returns what
// comes after them.
func (p *parser) statement(text string) (rest string, err error) {
	first, after, _ := strings.Cut(text, "\n")
	if strings.ContainsRune(first, 0) {
		return "", errors.New("it has a NUL byte, which no variable can hold")
	}
	first = strings.TrimSpace(first)
	if first == "" || first[0] == '#' {
		return after, nil
	}
	name, value, is := strings.Cut(first, "=")
	name = strings.TrimSpace(name)
	if bare, exported := strings.CutPrefix(name, "export "); exported {
		name = strings.TrimSpace(bare)
	}
	if !is || !nameForm.MatchString(name) {
		return "", errors.New("expected NAME=VALUE")
	}
	if v := strings.TrimLeft(value, " \t"); strings.HasPrefix(v, `"`) || strings.HasPrefix(v, "'") {
		_, lines, _ := strings.Cut(text, "=")
		value, after, err = p.quoted(strings.TrimLeft(lines, " \t"))
	} else {
		value, err = p.expand(strings.TrimSpace(comment.ReplaceAllString(value, "")), false)
	}
	if err != nil {
		return "", fmt.Errorf("%s: %w", name, err)
	}
	p.set[name] = value
	return after, nil
}

// comment is one behind a bare value.
var comment = regexp.MustCompile(`[ \t]+#.*$`)

// quoted reads a value from its quote on.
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
		return "", "", fmt.Errorf("the quote %c is not closed", quote)
	}
	behind, rest, _ := strings.Cut(text[end+1:], "\n")
	if behind = strings.TrimSpace(behind); behind != "" && behind[0] != '#' {
		return "", "", fmt.Errorf("there is text behind the closing quote; write a quote that belongs to the value as \\%c", quote)
	}
	value = text[1:end]
	if strings.ContainsRune(value, 0) {
		return "", "", errors.New("it has a NUL byte, which no variable can hold")
	}
	if quote == '\'' {
		return strings.ReplaceAll(value, `\'`, `'`), rest, nil
	}
	value, err = p.expand(value, true)
	return value, rest, err
}

// special is what stands for something else in a value: an escape, or a reference to a variable.
var special = regexp.MustCompile(`(?s)\\.|\$\$|\$\{[^}]*\}?|\$[A-Za-z_][A-Za-z0-9_]*`)

// escaped are the characters that only double quotes have. Most backslashes stand for themselves,
// for the sake of paths on Windows.
var escaped = map[string]string{`\n`: "\n", `\r`: "\r", `\t`: "\t", `\"`: `"`, `\\`: `\`}

const asItStands = "put the value in single quotes if it is meant as it stands"

// expand replaces the references to variables, and in double quotes the escapes.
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
			err = errors.New("$$ is one dollar to Docker Compose, and two to others; " + asItStands)
		case strings.HasPrefix(text, "${"):
			text, err = p.reference(text)
		case quoted && isEscape:
			return character
		case text[0] == '$' && isSet:
			return set
		}
		return text
	})
	return expanded, err
}

// braced is a reference with a name, and perhaps a default without a reference of its own.
var braced = regexp.MustCompile(`^\$\{([A-Za-z_][A-Za-z0-9_]*)(?:(:?-)([^$]*))?\}$`)

// reference is what ${...} stands for.
func (p *parser) reference(text string) (string, error) {
	parts := braced.FindStringSubmatch(text)
	if parts == nil {
		return "", fmt.Errorf("expected ${NAME} or ${NAME:-DEFAULT}; write the value itself, or %s", asItStands)
	}
	name, operator, fallback := parts[1], parts[2], parts[3]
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
	return "", fmt.Errorf("${%s} is set neither above in the file nor in the environment; write the value itself, or %s", name, asItStands)
}
