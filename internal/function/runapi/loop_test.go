package runapi

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/solotick/solotick/lockkit/singleton"
)

const pageWrites = `"TransactItems": [{"Update": {"TableName": "data", "Key": {"pk": {"S": "a"}, "sk": {"S": "x"}},
	"UpdateExpression": "ADD n :one", "ExpressionAttributeValues": {":one": {"N": "1"}}}}]`

// converse posts the bodies to /loop, with STEP replaced by the latest step. It returns the calls
// and error codes of the responses.
func (w *fixture) converse(bodies ...string) string {
	w.Helper()
	var calls []string
	step := 0
	for _, body := range bodies {
		body = strings.ReplaceAll(body, "STEP", fmt.Sprint(`"Step": `, step))
		response := httptest.NewRecorder()
		w.server.ServeHTTP(response, httptest.NewRequestWithContext(w.Context(), http.MethodPost, w.server.url+"/loop", strings.NewReader(body)))
		var got struct {
			loopCall
			Type string `json:"__type"`
		}
		if err := json.Unmarshal(response.Body.Bytes(), &got); err != nil {
			w.Fatal(err)
		}
		step = max(step, got.Step)
		calls = append(calls, got.Call+string(got.Cursor)+got.After+got.Type[strings.Index(got.Type, "#")+1:])
	}
	return strings.Join(calls, " ")
}

func TestLoopCompletesTickOnlyAtItsEnd(t *testing.T) {
	const pages, items, invalid = `{"Start": "pages"}`, `{"Start": "items"}`, "ValidationException"
	const tokens = `{"Start": "items", "Tokens": true}`
	for name, c := range map[string]struct {
		bodies         []string
		calls, written string
		want           singleton.Outcome
	}{
		"pages":             {[]string{pages, `{STEP, "Next": 7, ` + pageWrites + `}`, `{STEP, "Next": null, ` + pageWrites + `}`}, "page page7 committed", "2", singleton.Completed},
		"items":             {[]string{items, `{STEP, "Keys": ["a"], "More": true}`, `{STEP, "Skip": ""}`, `{STEP, "More": false}`}, "list handle lista committed", "", singleton.Completed},
		"abandoned pages":   {[]string{pages, `{STEP, "Next": 7, ` + pageWrites + `}`}, "page page7", "1", singleton.Failed},
		"abandoned items":   {[]string{items, `{STEP, "Keys": ["a"], "More": false}`}, "list handle", "", singleton.Failed},
		"no next cursor":    {[]string{pages, `{STEP, ` + pageWrites + `}`, `{STEP, "Next": null}`}, "page " + invalid + " " + invalid, "", singleton.Failed},
		"no end of list":    {[]string{items, `{STEP}`}, "list " + invalid, "", singleton.Failed},
		"writes of an item": {[]string{items, `{STEP, "Keys": ["a"], "More": false}`, `{STEP, ` + pageWrites + `}`}, "list handle " + invalid, "", singleton.Failed},
		"wrong step":        {[]string{pages, `{"Step": -1, "Next": null, ` + pageWrites + `}`}, "page " + invalid, "", singleton.Failed},
		"tokens":            {[]string{tokens, `{STEP, "Next": {"id": 7}}`, `{STEP, "Keys": ["a"], "Next": ""}`, `{STEP}`}, `list_page list_page{"id":7} handle committed`, "", singleton.Completed},
		"no next token":     {[]string{tokens, `{STEP, "Keys": ["a"], "More": false}`}, "list_page " + invalid, "", singleton.Failed},
		"pages with tokens": {[]string{`{"Start": "pages", "Tokens": true}`}, invalid, "", singleton.Failed},
		"not started":       {[]string{`{}`}, invalid, "", singleton.Failed},
		"unknown loop":      {[]string{`{"Start": "rows"}`}, invalid, "", singleton.Failed},
		"second loop":       {[]string{pages, pages}, "page " + invalid, "", singleton.Failed},
		"negative MaxSkips": {[]string{`{"Start": "items", "MaxSkips": -1}`}, "RunRefused", "", singleton.Failed},
	} {
		t.Run(name, func(t *testing.T) {
			w := newFixture(t)
			var calls string
			res, err := w.run(noon, func(*singleton.Run) error {
				calls = w.converse(c.bodies...)
				return nil
			})
			if calls != c.calls || res.Outcome != c.want || w.n("a") != c.written {
				t.Errorf("calls %q, outcome %s (%v), written %q", calls, res.Outcome, err, w.n("a"))
			}
			if strings.HasPrefix(name, "abandoned") && !errors.Is(err, errLoopAbandoned) {
				t.Errorf("error: %v", err)
			}
		})
	}
}
