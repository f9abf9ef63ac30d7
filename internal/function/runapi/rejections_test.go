package runapi

import (
	"errors"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/lockkit/singleton"
)

func TestRejectedRequestLeavesTheTickIncomplete(t *testing.T) {
	const (
		checkpoint = `POST /checkpoint {"Cursor":"1"}`
		commit     = `POST /commit {"TransactItems":[` + addA + `]}`
	)
	for _, c := range []struct {
		want     singleton.Outcome
		requests []string
	}{
		{singleton.Failed, []string{checkpoint, "GET /yield"}},
		{singleton.Failed, []string{"POST /yield/2"}},
		{singleton.Failed, []string{`POST /yield {"Cursor":"2"}`}},
		{singleton.Failed, []string{checkpoint, `POST /checkpoint {"Cursor":2}`}},
		{singleton.Failed, []string{`POST /commit {"TransactItems":[{"Put":{"TableName":"data","Item":{"n":{"N":7}}}}]}`}},
		{singleton.Failed, []string{`POST /commit {"TransactItems":[{"Put":{"TableName":"data","Item":{"pk":"a"}}}]}`}},
		{singleton.Failed, []string{"POST /commit " + strings.Repeat(" ", maxBody+1)}},
		{singleton.Failed, []string{"PUT /commit {}"}},
		{singleton.Failed, []string{"POST /comit {}"}},
		{singleton.Failed, []string{"POST commit {}"}},
		{singleton.Failed, []string{"GET /yield", checkpoint}},
		{singleton.Failed, []string{"GET /commit", "GET /checkpoint", checkpoint, "GET /run", "POST /count {}"}},
		{singleton.OutOfTime, []string{"GET /yield", "POST /yield"}},
		{singleton.Completed, []string{"GET /checkpoint", "POST /chekpoint", checkpoint}},
		{singleton.Completed, []string{"GET /commit", "GET /yield", "POST /comit", commit}},
		{singleton.Completed, []string{commit, "GET /yield"}},
		{singleton.Completed, []string{"POST /run", "POST /count []", "POST /counts {}", "GET /"}},
	} {
		w := newFixture(t)
		res, err := w.run(noon, func(*singleton.Run) error {
			for _, request := range c.requests {
				method, rest, _ := strings.Cut(request, " ")
				path, body, _ := strings.Cut(rest, " ")
				w.send(method, path, body)
			}
			return nil
		})
		if completed := c.want == singleton.Completed; res.Outcome != c.want || res.Marked != completed || (err == nil) != completed {
			t.Errorf("%.60q: got %s, %v, want %s", c.requests, res.Outcome, err, c.want)
		}
	}
}

func TestCursorInPathIsStoredExactly(t *testing.T) {
	// stored returns the cursor that the next run receives.
	stored := func(checkpoint func(*fixture)) (cursor string) {
		w := newFixture(t)
		_, _ = w.run(noon, func(*singleton.Run) error {
			checkpoint(w)
			return errors.New("crash")
		})
		_, _ = w.run(noon, func(run *singleton.Run) error {
			cursor = run.Cursor
			return nil
		})
		return cursor
	}
	for _, cursor := range []string{"exports/2026/", "/a//", "/", "a/b", "dGV4dA+/"} {
		for _, path := range []string{cursor, url.PathEscape(cursor)} {
			if got := stored(func(w *fixture) { w.want(http.StatusOK, http.MethodPost, "/checkpoint/"+path, "{}", "{}") }); got != cursor {
				t.Errorf("%s: stored %q", path, got)
			}
		}
	}
	got := stored(func(w *fixture) {
		if _, err := w.sdk("/checkpoint/a/b").TransactWriteItems(t.Context(), &dynamodb.TransactWriteItemsInput{TransactItems: []types.TransactWriteItem{add("a")}}); err != nil {
			t.Error(err)
		}
	})
	if got != "a/b" {
		t.Errorf("the SDK stored %q", got)
	}
}
