package itemloop_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/solotick/solotick/internal/base/itemloop"
)

func TestParseRejectsOtherCursors(t *testing.T) {
	for _, text := range []string{
		"7", "null", "{}", `"after_item"`, `{"after":"a"}`, `{"after_item":1}`, `{"after_item":"a"} x`, `{"after_item":"a","skips":-1}`,
		`{"after_item":null}`, `{"after_item":"a","items_token":"t"}`, `{"items_token":"t","handled":"AAAA"}`, `{"page_token":"t"}`,
	} {
		if c, err := itemloop.Parse(text); err == nil {
			t.Errorf("%s: %+v", text, c)
		}
	}
}

// A key that starts with a quote sorts before most keys, so the loop would repeat every item.
func TestEditRejectsQuotedInput(t *testing.T) {
	for _, input := range []string{`"order-7"`, `"{\"after_item\":\"order-7\"}"`, `"{"after_item":"order-7"}"`} {
		if c, err := (itemloop.Cursor{After: "order-6"}).Edit(input); err == nil {
			t.Errorf("%s: %+v", input, c)
		}
	}
	if c, err := (itemloop.Cursor{}).Edit(`{"after_item":"\"a\""}`); c.After != `"a"` || err != nil {
		t.Errorf("got %+v, %v, want a key with quotes", c, err)
	}
}

func FuzzCursorRoundTrip(f *testing.F) {
	for _, key := range []string{"a", "<\x00\"\\>", "é\u2028", `{"after_item":"a"}`} {
		f.Add(key, uint16(3))
	}
	f.Fuzz(func(t *testing.T, key string, skips uint16) {
		_, _ = itemloop.Parse(key)
		if !utf8.ValidString(key) {
			return
		}
		c := itemloop.Cursor{After: key, Next: key, BeforeSkips: key, SkipNext: true, Skips: int(skips)}
		if got, err := itemloop.Parse(c.String()); got != c || err != nil {
			t.Errorf("%s: %+v, %v", c, got, err)
		}
		paged := itemloop.Cursor{Paged: true, Token: key, Next: key, SkipNext: true, Skips: int(skips), SkippedOnly: true}
		capacity := itemloop.PageCapacity(key, itemloop.KeySize(key))
		for i := range capacity {
			paged.Handled = paged.Handled.With(strconv.Itoa(i))
		}
		if got, err := itemloop.Parse(paged.String()); got != paged || err != nil || (capacity >= 0 && len(paged.String()) > itemloop.MaxPagedCursor) {
			t.Errorf("%s: %+v, %v", paged, got, err)
		}
		if edited, err := paged.Edit(key); err == nil && edited.Token != key && !strings.Contains(key, "{") {
			t.Errorf("the key %q changed the token to %q", key, edited.Token)
		}
		if limit := 512; itemloop.KeySize(key) <= itemloop.MaxKey(limit) && len(c.String()) > limit {
			t.Errorf("%s exceeds %d bytes", c, limit)
		}
	})
}

func TestBlamesDistinguishesSimilarKeys(t *testing.T) {
	for _, format := range []string{"incoming/customer-%s/orders-export.csv", "000000000000000000%s"} {
		failed, other := fmt.Sprintf(format, "a"), fmt.Sprintf(format, "b")
		recorded := "timeout" + itemloop.ExactBlame(failed)
		if !itemloop.Blames(recorded, failed) {
			t.Errorf("%q does not blame %s", recorded, failed)
		}
		if itemloop.Blames(recorded, other) {
			t.Errorf("%q blames %s", recorded, other)
		}
	}
}
