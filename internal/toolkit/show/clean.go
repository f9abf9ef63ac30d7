// Package show prints for people and programs, and has the words for times, holders and
// outcomes. Labels, notes and errors may hold any text: no control character gets through to
// a terminal.
package show

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"iter"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf16"

	"github.com/solotick/solotick/internal/shell"
)

// Clean returns text for one line of a terminal. Control characters, line ends and those that
// change the direction of the text become escapes such as \x1b. Everything else stays: a
// Japanese or a no-break space, and the joiners in Persian words and emoji.
func Clean(text string) string {
	return escaped(text, func(r rune) string {
		quoted := strconv.QuoteRune(r)
		return quoted[1 : len(quoted)-1]
	})
}

// Quote is Clean with quotation marks around the text, for a sentence.
func Quote(text string) string { return `"` + Clean(text) + `"` }

// JSON writes a value for programs, indented, with a line end. Characters that do not print
// are escaped, because the output may go to a terminal.
func JSON(w io.Writer, v any) error {
	raw, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(w, CleanJSON(raw))
	return err
}

// JSONList writes an object as [JSON] does, whose first member is a list of any length, each
// element when it comes. rest are the members after it, by name, for so many elements. An
// error of the list ends the text where it is; a short one has then written nothing.
func JSONList[T any](w io.Writer, name string, list iter.Seq2[T, error], rest func(n int) map[string]any) error {
	out := bufio.NewWriterSize(w, 1<<16) // keeps the error of a write for Flush
	n := 0
	for element, err := range list {
		var raw []byte
		if err == nil {
			raw, err = json.MarshalIndent(element, "    ", "  ")
		}
		if err != nil {
			return err
		}
		before := ",\n    "
		if n++; n == 1 {
			before = fmt.Sprintf("{\n  %q: [\n    ", name)
		}
		if _, err := out.WriteString(before + CleanJSON(raw)); err != nil {
			return err
		}
	}
	end := "\n  ]"
	if n == 0 {
		end = fmt.Sprintf("{\n  %q: []", name)
	}
	raw, err := json.MarshalIndent(rest(n), "", "  ")
	if err != nil {
		return err
	}
	_, _ = fmt.Fprintln(out, end+","+strings.TrimPrefix(CleanJSON(raw), "{"))
	return out.Flush()
}

// JSONLine is JSON on a single line, for values that follow each other.
func JSONLine(w io.Writer, v any) error {
	raw, err := json.Marshal(v)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(w, CleanJSON(raw))
	return err
}

// Short is a text, or so many characters of it.
func Short(text string, most int) string {
	if runes := []rune(text); len(runes) > most {
		return string(runes[:most]) + "…"
	}
	return text
}

// CleanJSON escapes the characters of a JSON text that do not print: encoders leave many of
// them. Line ends stay, because they are outside of strings.
func CleanJSON(raw []byte) string {
	return escaped(string(raw), func(r rune) string {
		if r == '\n' {
			return "\n"
		}
		if high, low := utf16.EncodeRune(r); high != unicode.ReplacementChar {
			return fmt.Sprintf(`\u%04x\u%04x`, high, low)
		}
		return fmt.Sprintf(`\u%04x`, r)
	})
}

func escaped(text string, escape func(rune) string) string {
	text = strings.ToValidUTF8(text, "\ufffd") // a byte alone can control a terminal, too
	if !strings.ContainsFunc(text, shell.Hidden) {
		return text
	}
	var b strings.Builder
	for _, r := range text {
		if shell.Hidden(r) {
			b.WriteString(escape(r))
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}
