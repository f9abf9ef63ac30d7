package cut

import "testing"

func TestTextIsCutBetweenCharacters(t *testing.T) {
	for _, test := range []struct{ text, prefix, short, quote string }{
		{"", "", "", `""`},
		{"abcdef", "abcdef", "abcdef", `"abcdef"`},
		{"abcdefg", "abcdef", "abc…", `"abcdef"…`},
		{"abäcöd", "abäc", "ab…", `"abäc"…`},
		{"a\xff\n", "a\uFFFD\n", "a\uFFFD\n", `"a\xff\n"`},
		{"abcde\xff", "abcde", "abc…", `"abcde\xff"`},
	} {
		if p, s, q := Prefix(test.text, 6), Short(test.text, 6), Quote(test.text, 6); p != test.prefix || s != test.short || q != test.quote {
			t.Errorf("%q: got %q, %q and %s", test.text, p, s, q)
		}
	}
}
