package errtext

import (
	"fmt"
	"net/url"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/solotick/solotick/internal/repo/seed"
)

// maskedTexts has a mask instead of each secret. The texts without a mask have no secret.
var maskedTexts = []string{
	"Command '['pg_dump', 'postgres://app:***@db:5432/shop']' returned non-zero exit status 1.",
	"redis://:***@cache,smtp://me@example.com:***@[::1]:25/a@b",
	"Max retries exceeded with url: /rates?api_key=***&day=2 (Caused by a timeout)",
	`Get "https://s3.test/a?X-Amz-Security-Token=***&X-Amz-Signature=***": EOF`,
	"get https://a.test/?sig=***: refused (https://a.test/?a=1&amp;clientSecret=***)",
	"jdbc:sqlserver://db:1433;user=me@corp;password=***",
	"https://a.test/?next=https://me:***@b.test/",
	`status 502: {"url":"https://a.test/?day=2\u0026api_key=***"}`,
	`get /a?token=*** (item "/a?token=7")`,

	"", "disk full", "é\xff", "why? key=7", "mail me@example.com at 10:30",
	"http://db:80/users/me@example.com", "http://db:8080?to=me@example.com", "http://[::1]:80/@me",
	"ssh://git@example.com:22/a", "file:///C:/a@b", "['http://db:80','me@example.com']",
	"/a?pageToken=7&next_token=8&sort_key=id&monkey=1&token=&tokens=9",
	`repeated; the key is "a\"?key=7"`, `repeated; the token is "/a?token=7"`, `invalid; the cursor is "ftp://a:b@c"`,
	`no items; the last key is "/a?key=7"`, `singleton: invalid cursor "/a?token=7": not JSON`,
	`run: solotick progress a --set-cursor '{"after_item":"it'\''s /a?key=7"}' --reason ...`,
	`run: solotick progress a --set-cursor ftp://a:b@c --reason ...`,
}

func TestMaskReplacesOnlySecrets(t *testing.T) {
	random := seed.Rand(t)
	for range 2000 {
		var parts []string
		for range 1 + random.IntN(4) {
			parts = append(parts, maskedTexts[random.IntN(len(maskedTexts))])
		}
		secret := make([]byte, random.IntN(20))
		for i := range secret {
			secret[i] = byte(random.Uint32())
		}

		want := strings.Join(parts, " ")
		text := strings.ReplaceAll(want, mask, url.QueryEscape(string(secret))+"7")
		if got := Mask(text); got != want {
			t.Fatalf("Mask(%q)\n got %q\nwant %q", text, got, want)
		}
	}
}

func TestMaskReplacesUnescapedPassword(t *testing.T) {
	for _, password := range []string{"p@ss", "a/b+c=", "/ab+c=", "7/b+c=", "1#a?b", "a:b[c]'d", "12345", "pässword", "a&key=b"} {
		if got := Mask("postgres://app:" + password + "@db/shop"); got != "postgres://app:***@db/shop" {
			t.Errorf("password %q: got %q", password, got)
		}
	}
}

func FuzzMask(f *testing.F) {
	for _, text := range maskedTexts {
		f.Add(strings.ReplaceAll(text, mask, "hunter2"))
	}
	f.Fuzz(func(t *testing.T, text string) {
		got := Mask(text)
		if got != text && !strings.Contains(got, mask) {
			t.Errorf("Mask(%q) = %q, which has no mask", text, got)
		}
		if got != text && !strings.ContainsAny(text, "@=") {
			t.Errorf("Mask(%q) = %q, but the text has no secret", text, got)
		}
		if utf8.ValidString(text) && !utf8.ValidString(got) {
			t.Errorf("Mask(%q) = %q, which splits a character", text, got)
		}
	})
}

// BenchmarkMask repeats fragments that each start a search. The throughput must not depend on the size.
func BenchmarkMask(b *testing.B) {
	for _, fragment := range []string{"a ", "://a:", "://a:b@", "?", "?a=", ";key=", `\u0026`, ` (item "\`, " --set-cursor '"} {
		for _, size := range []int{1 << 16, 1 << 20} {
			text := strings.Repeat(fragment, size/len(fragment))
			b.Run(fmt.Sprintf("%q/%d", fragment, size), func(b *testing.B) {
				b.SetBytes(int64(len(text)))
				for b.Loop() {
					Mask(text)
				}
			})
		}
	}
}
