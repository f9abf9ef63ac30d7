package lambda

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

// endless is a response body that never ends.
type endless struct{}

func (endless) Read(p []byte) (int, error) { return len(p), nil }

func TestEndlessResponseIsTooLarge(t *testing.T) {
	for _, call := range []string{"response", "error"} {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/2018-06-01/runtime/invocation/1/"+call, endless{})
		if _, size, ok := readResult(httptest.NewRecorder(), r); !ok || size != maxResponse+1 {
			t.Errorf("%s: %d bytes were read, %v", call, size, ok)
		}
	}
}
