package httpclient

import (
	"io"
	"net/http"
	"strings"
	"testing"
)

type client func(*http.Request) (*http.Response, error)

func (c client) Do(r *http.Request) (*http.Response, error) { return c(r) }

func TestPlainBodiesHideTheirWriteTo(t *testing.T) {
	r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://127.0.0.1", io.NopCloser(strings.NewReader("{}")))
	if err != nil {
		t.Fatal(err)
	}
	if _, ok := r.Body.(io.WriterTo); !ok {
		t.Fatal("the test needs a body that implements WriteTo")
	}
	_, err = PlainBodies(client(func(r *http.Request) (*http.Response, error) {
		if _, ok := r.Body.(io.WriterTo); ok {
			t.Error("the body's WriteTo is visible")
		}
		if body, err := io.ReadAll(r.Body); string(body) != "{}" || err != nil {
			t.Errorf("the body is %q, %v", body, err)
		}
		return nil, nil //nolint:nilnil // the response is unused
	})).Do(r)
	if err != nil {
		t.Fatal(err)
	}
}
