// Package cut limits text to a number of bytes, without splitting a character.
package cut

import (
	"strconv"
	"strings"
	"unicode/utf8"
)

// Mark replaces omitted text.
const Mark = "…"

// Prefix returns at most n bytes from the start of s. It replaces invalid UTF-8, which AWS rejects.
func Prefix(s string, n int) string { return prefix(strings.ToValidUTF8(s, "\uFFFD"), n) }

// Short is like [Prefix], but a result that was cut ends with [Mark].
func Short(s string, n int) string {
	s = strings.ToValidUTF8(s, "\uFFFD")
	if len(s) <= n {
		return s
	}
	return prefix(s, n-len(Mark)) + Mark
}

// Middle returns at most n bytes of s, with three ASCII periods instead of the middle. It suits a
// message that ends with a cause or a state.
func Middle(s string, n int) string {
	if len(s) > n {
		half := (n - len("...")) / 2
		return strings.ToValidUTF8(s[:half]+"..."+s[len(s)-half:], "")
	}
	return s
}

// Quote quotes at most n bytes of s for a message. Invalid UTF-8 stays visible, as escapes.
func Quote(s string, n int) string {
	if len(s) <= n {
		return strconv.Quote(s)
	}
	return strconv.Quote(prefix(s, n)) + Mark
}

func prefix(s string, n int) string {
	for n > 0 && n < len(s) && !utf8.RuneStart(s[n]) {
		n--
	}
	return s[:min(n, len(s))]
}
