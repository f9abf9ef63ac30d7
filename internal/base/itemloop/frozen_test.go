package itemloop

import (
	"crypto/sha256"
	"fmt"
	"io"
	"testing"
	"unicode"
)

// The expected values in this file come from Go 1.26. Never change them: a tick can span a
// deployment that changes the Go version.

func TestQuoteIsFrozen(t *testing.T) {
	sum := sha256.New()
	for r := range unicode.MaxRune + 1 {
		io.WriteString(sum, Quote(string(r)))
	}
	const fromStrconv = "43460c814caca9055af7a71b085e6205c04368606859e4e2f15c24e6cee19a0c"
	if got := fmt.Sprintf("%x", sum.Sum(nil)); got != fromStrconv {
		t.Errorf("all quoted characters have the hash %s, want %s", got, fromStrconv)
	}

	if got, want := Quote("\xffé\xe2\x82\ufffd"), `"\xffé\xe2\x82�"`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestBlameIsFrozen(t *testing.T) {
	const key = "é\U0001fae9" // ends with an emoji of Unicode 16
	for _, recorded := range []string{`timeout (item "é\U0001fae9")`, `item "é\U0001fae9": timeout`} {
		if !Blames(recorded, key) {
			t.Errorf("%s does not blame %+q", recorded, key)
		}
	}
}

func TestCursorIsFrozen(t *testing.T) {
	const key, stored = "<é\U0001fae9\ufffd\u2028\b\x00", "<é\U0001fae9\ufffd" + `\u2028\b\u0000`
	for want, cursor := range map[string]Cursor{
		`{"after_item":"` + stored + `"}`:                          {After: key},
		`{"items_token":"` + stored + `","handled":"0axS5aCWzyk"}`: {Paged: true, Token: key, Handled: KeySet("").With(key)},
	} {
		if got := cursor.String(); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
		if got, err := Parse(want); err != nil || got != cursor {
			t.Errorf("%s: got %+v, %v, want %+v", want, got, err, cursor)
		}
	}
}
