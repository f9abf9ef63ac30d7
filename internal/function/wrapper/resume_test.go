//go:build unix

package wrapper_test

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/lockkit/singleton"
)

// pagingHandler returns a handler that, on its second call, saves a checkpoint and fails.
// Every other call responds with the event's tick, the interval and the cursor of all calls so
// far. Times are shown as minutes past the hour.
func pagingHandler() func(context.Context, struct{ Tick, Time time.Time }) ([]string, error) {
	var calls []string
	return func(ctx context.Context, event struct{ Tick, Time time.Time }) ([]string, error) {
		var run struct {
			Since, Tick time.Time
			Cursor      string
		}
		if err := requestRunAPI(ctx, http.MethodGet, "/run", "", &run); err != nil {
			return nil, err
		}
		calls = append(calls, fmt.Sprintf("event %d: (%d,%d]%s", cmp.Or(event.Tick, event.Time).Minute(), run.Since.Minute(), run.Tick.Minute(), run.Cursor))
		if len(calls) == 2 {
			err := requestRunAPI(ctx, http.MethodPost, "/checkpoint", `{"Cursor": "m"}`, new(any))
			return nil, errors.Join(err, errors.New("bad row"))
		}
		return calls, nil
	}
}

func requestRunAPI(ctx context.Context, method, path, body string, response any) error {
	req, err := http.NewRequestWithContext(ctx, method, os.Getenv("SOLOTICK_RUN")+path, strings.NewReader(body))
	if err != nil {
		return err
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	return json.NewDecoder(res.Body).Decode(response)
}

func TestHandlerResumesACursorInItsOwnInterval(t *testing.T) {
	t.Parallel()
	for delivered, want := range map[int][]string{
		2: {"event 3: (1,3]m"},
		5: {"event 3: (1,3]m", "event 5: (3,5]"},
	} {
		f := function(t, "paging runtime", map[string]string{"SOLOTICK_SPEC": `{"name": "billing", "lease": "10s"}`}, time.Minute)
		f.MustSucceed(tick(1, ""), singleton.Completed)
		f.MustFail(tick(3, ""), "joinError", "bad row")
		var calls []string
		if err := json.Unmarshal(f.MustSucceed(tick(delivered, ""), singleton.Completed).Response, &calls); err != nil || len(calls) < 2 || !slices.Equal(calls[2:], want) {
			t.Errorf("tick %d: calls %q, %v, want them to end with %q", delivered, calls, err, want)
		}
	}
}
