package itemloop

import (
	"errors"
	"strings"
	"unicode/utf8"
)

// Edit returns the cursor that an operator's input selects, given the current cursor c. The input is
// an item's key or a cursor. Input that starts with a brace or a double quote must be a cursor, because
// a typo or a JSON string would otherwise become a key.
//
// In a list with page tokens, a key marks that item as handled, and the empty key marks no item of
// the page as handled. The token changes only if the input has one.
func (c Cursor) Edit(input string) (Cursor, error) {
	if !utf8.ValidString(input) {
		return Cursor{}, errors.New("must be valid UTF-8")
	}
	edited := Cursor{After: input}
	if strings.HasPrefix(input, `"`) || strings.HasPrefix(strings.TrimLeft(input, " \t\r\n\ufeff'‘“"), "{") {
		var err error
		if edited, err = Parse(input); err != nil {
			return Cursor{}, err
		}
	}
	if c.Paged && !edited.Paged {
		key := edited.After
		if edited = (Cursor{Paged: true, Token: c.Token}); key != "" {
			edited.Handled = c.Handled.With(key)
		}
	}
	edited.SkippedOnly = c.SkippedOnly
	return edited, nil
}
