//go:build runtimes

package runtimes

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// otherWrapper responds as other releases do. The first path element names the release: "first"
// has neither /loop nor partitions, "keys" has the first /loop, which completes the tick, and "future" has an
// unknown call.
func otherWrapper(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	reject := func(code, message string) {
		http.Error(w, `{"__type": "com.amazonaws.dynamodb.v20120810#`+code+`", "message": "`+message+`"}`, http.StatusBadRequest)
	}
	switch text := string(body); {
	case r.URL.Path == "/run":
		http.NotFound(w, r)
	case strings.HasSuffix(r.URL.Path, "/run"):
		io.WriteString(w, `{"tick": null, "since": null, "cursor": null, "token": 3}`)
	case r.URL.Path == "/future/loop":
		io.WriteString(w, `{"call": "other", "step": 1}`)
	case r.URL.Path == "/first/loop":
		reject("UnknownOperationException", "unknown path")
	case r.URL.Path == "/keys/commit":
		reject("RunRefused", "a run can call Commit only once: pass all items in one call")
	case strings.Contains(text, "Tokens"), strings.Contains(text, "Partitioned"):
		reject("SerializationException", `invalid request: json: unknown field \"Tokens\"`)
	case strings.Contains(text, "RetryAfter"):
		reject("ValidationException", "Next is missing: must be the next cursor, or null after the last page")
	case strings.Contains(text, "pages"):
		io.WriteString(w, `{"call": "page", "step": 1, "cursor": {"n": 1}}`)
	default:
		io.WriteString(w, `{"call": "committed"}`)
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
			{wrapper.URL + "/first", "pages", "caught WrapperTooOld: "},
			{wrapper.URL + "/keys", "segment", "caught WrapperTooOld: "},
			{wrapper.URL + "/keys", "waiting page", "caught WrapperTooOld: "},
			{wrapper.URL + "/keys", "commit after loop", "caught WrapperTooOld: "},
			{wrapper.URL + "/keys", "invalid commit", "caught RunRefused: "},
			{wrapper.URL + "/keys", "items", "true"},
		} {
			if out, err := j.script(j.Context(), []string{"SOLOTICK_RUN=" + c.url}, c.scenario); err != nil || !strings.HasPrefix(out, c.want) {
				j.Errorf("%s at %q: %v; printed %q, want %q", c.scenario, c.url, err, out, c.want)
			}
		}
	})
}
