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

// JSONFault says in which line a text is no JSON, and what to write there. Package json names
// the first byte that it does not understand, and people see a line that looks right. An
// error of another kind is returned as it is.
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
		return fmt.Errorf("line %d: it ends before all its quotes and brackets are closed", 1+strings.Count(strings.TrimRight(text, "\n"), "\n"))
	}
	return fmt.Errorf("line %d: %s", 1+strings.Count(text[:at], "\n"), inJSON(text[:at], text[at:], err.Error()))
}

const fence = "```"

// inJSON says what is wrong between two parts of a text, where package json found a fault.
func inJSON(before, after, fault string) string {
	first, _ := utf8.DecodeRuneInString(after)
	switch {
	case strings.Contains(fault, "escape code"):
		return `a backslash in a text is written \\`
	case strings.Contains(fault, "in string literal"):
		return fmt.Sprintf(`a text has %s in it, which is written %[1]s`, strings.Trim(strconv.QuoteRune(first), "'"))
	case strings.HasSuffix(strings.TrimSpace(before), ",") && (first == '}' || first == ']'):
		return fmt.Sprintf("there is a comma before %c: leave it out", first)
	case strings.HasPrefix(after, "//"), strings.HasPrefix(after, "/*"), first == '#':
		return "JSON has no comments: leave them out"
	case strings.HasPrefix(after, fence):
		return ofAPage
	case strings.ContainsRune("'‘’“”„«»", first):
		return fmt.Sprintf("%c is no quote in JSON: write \"", first)
	case first > unicode.MaxASCII && looksLikeSpace(first):
		return likeSpace(first)
	case strings.Contains(fault, "after object key:value pair"), strings.Contains(fault, "after array element"):
		return fmt.Sprintf("a comma or a bracket is missing before %s", head(after))
	}
	if word := lastWord.FindString(before) + firstWord.FindString(after); word != "" {
		return fmt.Sprintf(`%s stands without quotes: expected a name or a text in double quotes, a number, true, false or null`, word)
	}
	return fmt.Sprintf("%s is not expected here (%s)", head(after), fault)
}

const ofAPage = fence + " belongs to the page that the text was copied from: leave it out"

var (
	firstWord = regexp.MustCompile(`^[\pL_][\pL\pN_/.-]*`)
	lastWord  = regexp.MustCompile(`[\pL_]*$`)
	firstPart = regexp.MustCompile(`^(?:"[^"\n]{0,40}"?|\S[^\s,:]{0,40})`)
)

// head is what a text begins with, as an error repeats it.
func head(text string) string { return firstPart.FindString(text) }

func looksLikeSpace(r rune) bool { return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) }

func likeSpace(r rune) string {
	return fmt.Sprintf("it has the character %U, which looks like a space or like nothing: write a space, or leave it out", r)
}

var (
	lineOfYAML = regexp.MustCompile(`line (\d+): `)
	tabbed     = regexp.MustCompile(`^ *\t\s*\S`)
)

// YAMLFault says in which line a text is no YAML, and what to write there where people do not
// see it. The reader names the line before or behind it, or none for the first.
func YAMLFault(text string, err error) error {
	number, said := 1, strings.TrimPrefix(err.Error(), "yaml: ")
	if found := lineOfYAML.FindStringSubmatch(said); found != nil {
		number, _ = strconv.Atoi(found[1]) // it has digits only
	} else {
		said = "line 1: " + said
	}
	lines := strings.Split(text, "\n")
	for i := max(number-2, 0); i < min(number+1, len(lines)); i++ {
		line := lines[i]
		unseen := strings.IndexFunc(line, func(r rune) bool { return r > unicode.MaxASCII && looksLikeSpace(r) })
		switch {
		case strings.HasPrefix(line, fence):
			return fmt.Errorf("line %d: %s", i+1, ofAPage)
		case tabbed.MatchString(line):
			return fmt.Errorf("line %d: it begins with a tab: YAML takes only spaces there", i+1)
		case unseen >= 0:
			r, _ := utf8.DecodeRuneInString(line[unseen:])
			return fmt.Errorf("line %d: %s", i+1, likeSpace(r))
		}
	}
	return errors.New(said)
}
