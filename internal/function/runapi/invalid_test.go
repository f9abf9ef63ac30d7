package runapi

import (
	"net/http"
	"reflect"
	"strings"
	"testing"

	"github.com/solotick/solotick/lockkit/singleton"
)

// A mistake makes a write invalid, by replacing a part of its JSON.
type mistake struct{ name, valid, invalid, wantCode string }

var mistakes = []mistake{
	{"invalid value", `{"S": "x"}`, `{"S": "x", "N": "1"}`, "ValidationException"},
	{"unknown parameter", `{"S": "x"}}`, `{"S": "x"}}, "Unknown": true`, "SerializationException"},
}

func (m mistake) apply(body string) string { return strings.Replace(body, m.valid, m.invalid, 1) }

func TestInvalidWriteFailsAndWritesNothing(t *testing.T) {
	const (
		table  = `"TableName": "data", `
		keyA   = `"Key": {"pk": {"S": "a"}, "sk": {"S": "x"}}`
		itemA  = `"Item": {"n": {"N": "1"}, "pk": {"S": "a"}, "sk": {"S": "x"}}`
		addOne = `, "UpdateExpression": "ADD n :one", "ExpressionAttributeValues": {":one": {"N": "1"}}`
	)
	for _, c := range []struct{ name, operation, path, body string }{
		{"put", "PutItem", "", table + itemA},
		{"update", "UpdateItem", "", table + keyA + addOne},
		{"delete", "DeleteItem", "", table + keyA},
		{"batch put", "BatchWriteItem", "", `"RequestItems": {"data": [{"PutRequest": {` + itemA + `}}]}`},
		{"batch delete", "BatchWriteItem", "", `"RequestItems": {"data": [{"DeleteRequest": {` + keyA + `}}]}`},
		{"transaction", "TransactWriteItems", "", pageWrites},
		{"checkpoint", "TransactWriteItems", "/checkpoint/7", pageWrites},
		{"commit", "TransactWriteItems", "/commit", pageWrites},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newFixture(t)
			w.put("a")
			written := func() bool { return !reflect.DeepEqual(w.db.Item(data, key("a")), key("a")) }
			body := "{" + c.body + "}"

			w.mustComplete(func(*singleton.Run) {
				for _, m := range mistakes {
					status, text := w.sendOperation(c.operation, c.path, m.apply(body))
					if status != http.StatusBadRequest || !strings.Contains(text, m.wantCode) {
						t.Errorf("%s: got %d %s, want a %s", m.name, status, text, m.wantCode)
					}
					if written() {
						t.Errorf("%s: the item was written", m.name)
					}
				}

				status, text := w.sendOperation(c.operation, c.path, body)
				if !written() {
					t.Errorf("the request writes nothing even without a mistake: %d %s", status, text)
				}
			})
		})
	}
}

// If the loop ignored the error, the tick would complete without its remaining pages.
func TestInvalidPageFailsRunAndWritesNothing(t *testing.T) {
	wrongAction := mistake{"parameter of another action", `"Update"`, `"Put"`, "ValidationException"}
	for _, m := range append([]mistake{wrongAction}, mistakes...) {
		t.Run(m.name, func(t *testing.T) {
			w := newFixture(t)
			var calls string
			res, err := w.run(noon, func(*singleton.Run) error {
				calls = w.converse(`{"Start": "pages"}`, `{STEP, "Next": 7, `+m.apply(pageWrites)+`}`)
				return nil
			})

			if want := "page " + m.wantCode; calls != want {
				t.Errorf("got the responses %q, want %q", calls, want)
			}
			if res.Outcome != singleton.Failed {
				t.Errorf("got %s and %v, want a failed run", res.Outcome, err)
			}
			if len(w.db.Item(data, key("a"))) != 0 {
				t.Error("the item was written")
			}
		})
	}
}
