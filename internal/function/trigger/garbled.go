package trigger

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// mentions reports whether a value of [InputsVariable] that cannot be parsed appears to list a
// delivered value. Such an event must fail, because the user meant to lock it. Every other event must
// still reach the handler, so the function cannot simply reject all events.
//
// A syntax error leaves the words intact. The variable therefore mentions a value if it has the
// value's hash, or every word of its keys and values. The returned name is the trigger's name.
func (c Config) mentions(value any) (name string, mentioned bool) {
	if c.garbled == "" {
		return "", false
	}
	name = inputName(encode(value))
	if strings.Contains(c.garbled, name) {
		return name, true
	}
	w := wordMatch{words: splitWords(c.garbled + " " + unescape(c.garbled))}
	switch ok := w.walk(value); {
	case !ok || w.unknown > strings.Count(c.garbled, keyword):
		return "", false
	case w.known == 0: // a value without words, such as {}
		return name, strings.Contains(strings.Join(strings.Fields(c.garbled), ""), string(encode(value)))
	case w.unknown > 0: // Scheduler has replaced placeholders, so the hash differs in each delivery
		name = inputName([]byte(c.garbled))
	}
	return name, true
}

// wordMatch compares a decoded value with a list of words.
type wordMatch struct {
	words   []string
	known   int // keys and values that consist of listed words
	unknown int // other strings
}

// walk reports false if the value has an unlisted key or literal, which no placeholder can explain.
func (w *wordMatch) walk(value any) bool {
	switch value := value.(type) {
	case map[string]any:
		for key, field := range value {
			if !w.has(key) || !w.walk(field) {
				return false
			}
		}
	case []any:
		return !slices.ContainsFunc(value, func(item any) bool { return !w.walk(item) })
	case string:
		if !w.has(value) {
			w.unknown++
		}
	default:
		return w.has(string(encode(value)))
	}
	return true
}

// has reports whether all words of a text are listed.
func (w *wordMatch) has(text string) bool {
	words := splitWords(text)
	if slices.ContainsFunc(words, func(word string) bool { return !slices.Contains(w.words, word) }) {
		return false
	}
	w.known += min(len(words), 1)
	return true
}

// unescape replaces JSON's escape sequences, which would otherwise merge with the adjacent words.
func unescape(text string) string {
	return regexp.MustCompile(`(\\(u[[:xdigit:]]{4}|[\\bfnrt]))+`).ReplaceAllStringFunc(text, func(escapes string) string {
		value, _ := decode([]byte(`"` + escapes + `"`))
		characters, _ := value.(string)
		return characters
	})
}

func splitWords(text string) []string {
	return strings.FieldsFunc(strings.ToLower(text), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
}

// Garbled reports whether [InputsVariable] is set, but is not a JSON array.
func (c Config) Garbled() bool { return c.garbled != "" }
