// Package show formats tables, JSON, times, holders and outcomes for the CLI. It escapes
// control characters, because labels, notes and errors can contain arbitrary text.
package show

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"iter"
	"strings"
	"unicode"
	"unicode/utf16"

	"github.com/solotick/solotick/internal/base/shell"
)

// Clean makes text safe to print on one terminal line. It replaces control characters, line
// breaks and direction marks with escapes such as \x1b. It preserves everything else,
// including Unicode spaces and zero-width joiners.
func Clean(text string) string { return shell.Printable(text) }

// LogLine is like Clean for a line of a function's log, and removes the line ending. Tabs become
// spaces instead of escapes, so that stack traces stay readable.
func LogLine(line string) string {
	line = strings.TrimRight(line, "\r\n")
	return Clean(strings.ReplaceAll(line, "\t", "    "))
}

// Quote is like Clean but adds double quotes. JSON that contains strings, such as a cursor, gets
// single quotes instead.
func Quote(text string) string {
	if strings.IndexAny(text, `{["`) == 0 && strings.Contains(text, `"`) {
		return "'" + Clean(text) + "'"
	}
	return `"` + Clean(text) + `"`
}

// JSON writes v as indented JSON with a trailing newline. It escapes unprintable characters,
// because the output may go to a terminal.
func JSON(w io.Writer, v any) error {
	raw, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(w, CleanJSON(raw))
	return err
}

// JSONList is like [JSON] but streams a list as the first member of an object. The rest
// function receives the element count and returns the object's other members. If the iterator
// yields an error, JSONList returns it and leaves the JSON incomplete. Output is buffered, so
// nothing is written if the error occurs within the first 64 KiB.
func JSONList[T any](w io.Writer, name string, list iter.Seq2[T, error], rest func(n int) map[string]any) error {
	out := bufio.NewWriterSize(w, 1<<16) // Flush reports any write error.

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
		n++
		if n == 1 {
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

// JSONLine is like JSON but writes a single line.
func JSONLine(w io.Writer, v any) error {
	raw, err := json.Marshal(v)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(w, CleanJSON(raw))
	return err
}

// Short truncates text that exceeds the given number of characters.
func Short(text string, limit int) string {
	if runes := []rune(text); len(runes) > limit {
		return string(runes[:limit]) + "…"
	}
	return text
}

// CleanJSON escapes the unprintable characters that JSON encoders let through. It preserves
// newlines, which occur only outside strings.
func CleanJSON(raw []byte) string {
	text := strings.ToValidUTF8(string(raw), "\ufffd") // An invalid byte can also be a terminal control code.
	var b strings.Builder
	for _, r := range text {
		switch high, low := utf16.EncodeRune(r); {
		case r == '\n' || !shell.Hidden(r):
			b.WriteRune(r)
		case high != unicode.ReplacementChar:
			fmt.Fprintf(&b, `\u%04x\u%04x`, high, low)
		default:
			fmt.Fprintf(&b, `\u%04x`, r)
		}
	}
	return b.String()
}
