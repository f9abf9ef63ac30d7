package textfile

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// JSONFault rewrites a JSON syntax error to include the line number and a remedy. Package json
// reports only the first invalid byte. Other errors are returned unchanged.
func JSONFault(text string, err error) error {
	at := len(text)
	syntax, is := errors.AsType[*json.SyntaxError](err)
	if !is && !errors.Is(err, io.ErrUnexpectedEOF) {
		return err
	}
	if is && !strings.HasPrefix(syntax.Error(), "unexpected end") {
		at = min(max(int(syntax.Offset)-1, 0), len(text))
	}
	if at == len(text) {
		return fmt.Errorf("line %d: unexpected end of input: unclosed quote or bracket", 1+strings.Count(strings.TrimRight(text, "\n"), "\n"))
	}
	return fmt.Errorf("line %d: %s", 1+strings.Count(text[:at], "\n"), inJSON(text[:at], text[at:], err.Error()))
}

const fence = "```"

// inJSON diagnoses a syntax error from the text on either side of it.
func inJSON(before, after, fault string) string {
	first, _ := utf8.DecodeRuneInString(after)
	switch {
	case strings.Contains(fault, "escape code"):
		return `a backslash in a string must be escaped as \\`
	case strings.Contains(fault, "in string literal"):
		return fmt.Sprintf(`a control character in a string must be escaped as %s`, strings.Trim(strconv.QuoteRune(first), "'"))
	case strings.HasSuffix(strings.TrimSpace(before), ",") && (first == '}' || first == ']'):
		return fmt.Sprintf("remove the comma before %c", first)
	case strings.HasPrefix(after, "//"), strings.HasPrefix(after, "/*"), first == '#':
		return "JSON does not allow comments"
	case strings.HasPrefix(after, fence):
		return strayFence
	case strings.ContainsRune("'‘’“”„«»", first):
		return fmt.Sprintf("invalid quote character %c: use \"", first)
	case first > unicode.MaxASCII && looksLikeSpace(first):
		return likeSpace(first)
	case strings.Contains(fault, "after object key:value pair"), strings.Contains(fault, "after array element"):
		return fmt.Sprintf("a comma or a bracket is missing before %s", head(after))
	}
	if word := lastWord.FindString(before) + firstWord.FindString(after); word != "" {
		return fmt.Sprintf(`%s is not quoted: expected a double-quoted string, a number, true, false or null`, word)
	}
	return fmt.Sprintf("unexpected %s (%s)", head(after), fault)
}

const strayFence = fence + " is a Markdown code fence: remove it"

var (
	firstWord = regexp.MustCompile(`^[\pL_][\pL\pN_/.-]*`)
	lastWord  = regexp.MustCompile(`[\pL_]*$`)
	firstPart = regexp.MustCompile(`^(?:"[^"\n]{0,40}"?|\S[^\s,:]{0,40})`)
)

// head returns the first token of text, for error messages.
func head(text string) string { return firstPart.FindString(text) }

func looksLikeSpace(r rune) bool { return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) }

func likeSpace(r rune) string {
	return fmt.Sprintf("invisible character %U: remove it or use a plain space", r)
}

var (
	lineOfYAML = regexp.MustCompile(`line (\d+): `)
	yamlKey    = regexp.MustCompile(`^[ -]*(?:[\w:]+:)?`)
	tabbed     = regexp.MustCompile(`^ *\t\s*\S`)
)

// YAMLFault rewrites a YAML syntax error to point out tabs, invisible characters and code
// fences. The parser's line number can be off by one and is missing for line 1.
func YAMLFault(text string, err error) error {
	number, said := 1, strings.TrimPrefix(err.Error(), "yaml: ")
	if found := lineOfYAML.FindStringSubmatch(said); found != nil {
		number, _ = strconv.Atoi(found[1]) // The pattern matches only digits.
	} else {
		said = "line 1: " + said
	}
	lines := strings.Split(text, "\n")
	for i := max(number-2, 0); i < min(number+1, len(lines)); i++ {
		line := lines[i]
		unseen := strings.IndexFunc(line, func(r rune) bool { return r > unicode.MaxASCII && looksLikeSpace(r) })
		switch {
		case strings.HasPrefix(line, fence):
			return fmt.Errorf("line %d: %s", i+1, strayFence)
		case tabbed.MatchString(line):
			return fmt.Errorf("line %d: indented with a tab: YAML requires spaces", i+1)
		case unseen >= 0:
			r, _ := utf8.DecodeRuneInString(line[unseen:])
			return fmt.Errorf("line %d: %s", i+1, likeSpace(r))
		}
	}
	for i, line := range lines { // the parser may fail far from the cause
		if err := YAMLSpaceFault(i+1, line); err != nil {
			return fmt.Errorf("%s; %w", said, err)
		}
	}
	return errors.New(said)
}

// YAMLSpaceFault returns an error if a line has an invisible character, such as a non-breaking
// space, in its indentation or directly after a key's colon.
func YAMLSpaceFault(number int, line string) error {
	if r, _ := utf8.DecodeRuneInString(line[len(yamlKey.FindString(line)):]); r > unicode.MaxASCII && looksLikeSpace(r) {
		return fmt.Errorf("line %d: %s", number, likeSpace(r))
	}
	return nil
}
