package runapi

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/solotick/solotick/lockkit/singleton"
)

// The handler ignores every error, and then returns success.
func TestRequestsAfterLoop(t *testing.T) {
	const start, last, invalid = `{"Start": "pages"}`, `{STEP, "Next": null, ` + pageWrites + `}`, "ValidationException"
	for name, c := range map[string]struct {
		bodies      []string
		route, body string // a further request

		calls, written string
		status         int
		want           singleton.Outcome
		retry          string // the response to a loop in the next run, if the tick is not completed
	}{
		"commit":             {[]string{start, last}, "commit", "{" + pageWrites + "}", "page committed", "2", 200, singleton.Completed, ""},
		"rejected commit":    {[]string{start, last}, "commit", "{", "page committed", "1", 400, singleton.Failed, "committed"},
		"checkpoint":         {[]string{start, last}, "checkpoint", `{"Cursor": "1", ` + pageWrites + "}", "page committed", "1", 400, singleton.Completed, ""},
		"yield":              {[]string{start, last}, "yield", "", "page committed", "1", 200, singleton.OutOfTime, "committed"},
		"second loop":        {[]string{start, last, start}, "commit", "{}", "page committed " + invalid, "1", 400, singleton.Failed, "RunRefused"},
		"concurrent loop":    {[]string{start, start, last}, "count", "{}", "page " + invalid + " committed", "1", 200, singleton.Failed, "RunRefused"},
		"loop after failure": {[]string{start, `{STEP}`, start}, "count", "{}", "page " + invalid + " " + invalid, "", 200, singleton.Failed, "page"},
		"wait in a page":     {[]string{start, `{STEP, "RetryAfter": 1}`, last}, "count", "{}", "page page committed", "1", 200, singleton.Completed, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newFixture(t)
			calls, response := "", httptest.NewRecorder()
			res, err := w.run(noon, func(*singleton.Run) error {
				calls = w.converse(c.bodies...)
				w.server.ServeHTTP(response, httptest.NewRequestWithContext(w.Context(), http.MethodPost, w.server.url+"/"+c.route, strings.NewReader(c.body)))
				return nil
			})
			if calls != c.calls || response.Code != c.status || res.Outcome != c.want || w.n("a") != c.written {
				t.Errorf("calls %q, status %d, outcome %s (%v), written %q", calls, response.Code, res.Outcome, err, w.n("a"))
			}
			retry := ""
			_, _ = w.run(noon, func(*singleton.Run) error { retry = w.converse(start); return nil })
			if retry != c.retry {
				t.Errorf("the next run's loop got %q, want %q", retry, c.retry)
			}
		})
	}
}
