package itemloop

import (
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Quote returns what [strconv.Quote] returns in Go 1.26. Use it for text that is hashed, or stored and
// compared. Later Go versions know more Unicode characters, and no longer escape them.
func Quote(text string) string {
	var quoted strings.Builder
	for text != "" {
		r, size := utf8.DecodeRuneInString(text)
		character := text[:size]
		text = text[size:]

		if size > 1 && isPrintable(r) {
			quoted.WriteString(character)
		} else {
			escaped := strconv.QuoteToASCII(character)
			quoted.WriteString(escaped[1 : len(escaped)-1])
		}
	}
	return `"` + quoted.String() + `"`
}

func isPrintable(r rune) bool {
	boundsPassed, _ := slices.BinarySearch(printableBounds[:], r+1)
	return boundsPassed%2 == 1
}
