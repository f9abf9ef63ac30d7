package runapi

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/solotick/solotick/lockkit/singleton"
)

func TestRunErrorAddsCausesOfReportedFailure(t *testing.T) {
	abandoned := &abandonedError{error: errLoopAbandoned, failure: functionFailure{
		Message: "could not send", Causes: []string{"URLError: no route", "TimeoutError"},
	}}
	secret := &abandonedError{error: errLoopAbandoned, failure: functionFailure{Message: "GET /?token=abc", Causes: []string{"TimeoutError"}}}
	for _, c := range []struct {
		name              string
		handler, requests error
		want              string
	}{
		{"chain", errors.New("RuntimeError: could not send"), abandoned, "RuntimeError: could not send: URLError: no route: TimeoutError"},
		{"quoted cause", errors.New("could not send: no route"), abandoned, "could not send: no route: TimeoutError"},
		{"masked refusal", errors.New("GET /?token=***; one loop"), secret, "GET /?token=***; one loop: TimeoutError"},
		{"other exception", errors.New("KeyError: 'a'"), abandoned, "KeyError: 'a'"},
		{"no report", context.Canceled, errLoopAbandoned, context.Canceled.Error()},
	} {
		got := RunError(c.handler, c.requests)
		if got.Error() != c.want || (c.handler != nil && !errors.Is(got, c.handler)) {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestReportedFailureDoesNotAnswerTheCall(t *testing.T) {
	w := newFixture(t)
	calls := ""
	res, err := w.run(noon, func(*singleton.Run) error {
		calls = w.converse(`{"Start": "items"}`, `{STEP, "Keys": ["a"], "More": false}`, `{STEP, "Failure": {"Message": "m", "Causes": ["c"]}}`)
		return nil
	})
	if _, kept := errors.AsType[*abandonedError](err); calls != "list handle " || res.Outcome != singleton.Failed || !kept {
		t.Errorf("calls %q, outcome %s, error %v", calls, res.Outcome, err)
	}
}

func TestCaughtExceptionIsTheMaskedErrorOfTheRun(t *testing.T) {
	const failure = `{STEP, "Failure": {"Message": "GET /?token=abc", "Causes": ["URLError: /?api_key=abc"]}}`
	for name, requests := range map[string][]string{
		"page": {`{"Start": "pages"}`, failure},
		"list": {`{"Start": "items"}`, failure},
		"item": {`{"Start": "items"}`, `{STEP, "Keys": ["a"], "More": false}`, failure},
	} {
		t.Run(name, func(t *testing.T) {
			w := newFixture(t)
			_, err := w.run(noon, func(*singleton.Run) error {
				w.converse(requests...)
				return nil
			})

			const want = "GET /?token=***: URLError: /?api_key=***"
			if got := RunError(nil, err).Error(); !strings.Contains(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}

func TestFailureOfEarlierRunDoesNotFailRun(t *testing.T) {
	w := newFixture(t)
	res, err := w.run(noon, func(*singleton.Run) error {
		w.converse(`{"Step": 7, "Failure": {"Message": "m"}}`)
		return nil
	})
	if res.Outcome != singleton.Completed {
		t.Errorf("got the outcome %s (%v), want completed", res.Outcome, err)
	}
}

func TestRunErrorAddsExceptionThatRetryReplaced(t *testing.T) {
	w := newFixture(t)
	_, requests := w.run(noon, func(*singleton.Run) error {
		w.converse(`{"Start": "pages"}`, `{STEP, "Failure": {"Message": "status 503"}}`, `{"Start": "pages"}`)
		return nil
	})

	const want = "RetryError: status 503"
	if got := RunError(errors.New("RetryError"), requests); got.Error() != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
