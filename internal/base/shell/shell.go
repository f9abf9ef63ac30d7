// Package shell formats commands for users to paste into bash or zsh. Arguments are preserved
// exactly, and the output contains no terminal control characters.
package shell

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Line quotes the words and joins them into a command line.
func Line(words ...string) string {
	line := make([]string, len(words))
	for i, word := range words {
		line[i] = Quote(word)
	}
	return strings.Join(line, " ")
}

// Quote quotes a word for a shell. Unprintable characters use the $'...' syntax, which
// requires bash, zsh or ksh.
func Quote(word string) string {
	switch {
	case plain(word):
		return word
	case !utf8.ValidString(word) || strings.ContainsFunc(word, Hidden):
		return escaped(word)
	default:
		return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
	}
}

// plain reports whether a word is safe without quotes. A word that starts with = is not,
// because zsh expands it.
func plain(word string) bool {
	return word != "" && word[0] != '=' && !strings.ContainsFunc(word, func(r rune) bool {
		letter := (r >= 'a' && r <= 'z') || (r >= 'A' && r <= 'Z')
		digit := r >= '0' && r <= '9'
		return !letter && !digit && !strings.ContainsRune("-_./:@=,+", r)
	})
}

// escaped quotes a word in the $'...' syntax. It uses octal escapes, because bash on macOS
// lacks \u, and \x can consume more than two digits. It also escapes ! to prevent history
// expansion.
func escaped(word string) string {
	var b strings.Builder
	b.WriteString("$'")
	for len(word) > 0 {
		r, size := utf8.DecodeRuneInString(word)
		invalid := r == utf8.RuneError && size == 1
		if invalid || Hidden(r) || strings.ContainsRune(`'\!`, r) {
			for _, c := range []byte(word[:size]) {
				fmt.Fprintf(&b, `\%03o`, c)
			}
		} else {
			b.WriteString(word[:size])
		}
		word = word[size:]
	}
	return b.String() + "'"
}

// Hidden reports whether r is unsafe to print: a control character, line break, text direction
// mark or invisible tag.
func Hidden(r rune) bool {
	return unicode.In(r, unicode.Cc, unicode.Zl, unicode.Zp, unicode.Bidi_Control) || r == '\U000e0001'
}
