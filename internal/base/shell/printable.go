package shell

import (
	"strconv"
	"strings"
)

// Printable makes text safe to print on one line. It replaces each [Hidden] character with an
// escape such as \x1b, and invalid UTF-8 with U+FFFD.
func Printable(text string) string {
	var b strings.Builder
	for _, r := range strings.ToValidUTF8(text, "\ufffd") {
		if Hidden(r) {
			quoted := strconv.QuoteRune(r)
			b.WriteString(quoted[1 : len(quoted)-1])
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}
