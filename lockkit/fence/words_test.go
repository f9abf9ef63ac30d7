package fence

import (
	"strings"
	"testing"
)

func TestWordCharacters(t *testing.T) {
	const word = "#:_.-0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
	for i := range 256 {
		c := byte(i)
		if got, want := isWordChar(c), strings.IndexByte(word, c) >= 0; got != want {
			t.Errorf("isWordChar(%q) = %t, want %t", c, got, want)
		}
	}
}
