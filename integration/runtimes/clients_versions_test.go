//go:build runtimes

package runtimes

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// otherWrapper responds as a wrapper that does not match the client. The first path element names the
// mismatch: "past" lacks the route /loop, "nameless" gives its run no ID, and "future" has an unknown call.
func otherWrapper(w http.ResponseWriter, r *http.Request) {
	switch r.URL.Path {
	case "/past/run", "/future/run":
		io.WriteString(w, `{"id": "a", "tick": null, "since": null, "cursor": null, "token": 3}`)
	case "/nameless/run":
		io.WriteString(w, `{"tick": null, "since": null, "cursor": null, "token": 3}`)
	case "/past/loop":
		http.Error(w, `{"__type": "com.amazonaws.dynamodb.v20120810#UnknownOperationException", "message": "unknown path"}`, http.StatusBadRequest)
	case "/future/loop":
		io.WriteString(w, `{"call": "other", "step": 1}`)
	default:
		http.NotFound(w, r)
	}
}

func TestClientReportsOtherWrappers(t *testing.T) {
	t.Parallel()
	wrapper := httptest.NewServer(http.HandlerFunc(otherWrapper))
	t.Cleanup(wrapper.Close)
	forEachClient(t, func(j *clientJob) {
		for _, c := range []struct{ url, scenario, want string }{
			{"", "pages", "caught NoRun: "},
			{wrapper.URL, "pages", "caught OutcomeUnknown: "},
			{wrapper.URL + "/future", "pages", "caught ClientTooOld: "},
			{wrapper.URL + "/past", "pages", "caught WrapperTooOld: "},
			{wrapper.URL + "/nameless", "pages", "caught WrapperTooOld: "},
		} {
			if out, err := j.script(j.Context(), []string{"SOLOTICK_RUN=" + c.url}, c.scenario); err != nil || !strings.HasPrefix(out, c.want) {
				j.Errorf("%s at %q: %v; printed %q, want %q", c.scenario, c.url, err, out, c.want)
			}
		}
	})
}
