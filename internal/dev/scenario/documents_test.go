package scenario

import (
	"context"
	"net/http"
	"strings"
	"testing"

	"github.com/solotick/solotick/lockkit/fence"
)

// send puts a document to the target, and returns the status.
func send(ctx context.Context, t *testing.T, s *documentServer, document string, token int64) int {
	t.Helper()
	r, err := http.NewRequestWithContext(ctx, http.MethodPut, s.target, strings.NewReader(document))
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("ETag", document)
	fence.SetToken(r, token)
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Error(err)
		return 0
	}
	resp.Body.Close()
	return resp.StatusCode
}

// The target checks a delayed upload's token when the upload arrives, not when it is sent.
func TestTargetChecksTokenOnArrival(t *testing.T) {
	for name, ignoreTokens := range map[string]bool{"with tokens": false, "without tokens": true} {
		t.Run(name, func(t *testing.T) {
			puts := make(chan put, 2)
			s, err := serveDocuments(t.Context(), ignoreTokens, func(p put) { puts <- p })
			if err != nil {
				t.Fatal(err)
			}
			held := s.hold(document(1))
			late := make(chan int)
			go func() { late <- send(t.Context(), t, s, document(1), 7) }()
			<-held.Arrived
			if status := send(t.Context(), t, s, document(2), 8); status != http.StatusNoContent {
				t.Errorf("status %d", status)
			}
			if b := <-puts; b.Document != document(2) || b.Token != 8 || b.Rejected || len(puts) > 0 {
				t.Errorf("first upload = %+v, want v2 accepted with token 8", b)
			}
			held.Release()
			held.Release()
			<-held.Responded
			if b := <-puts; b.Document != document(1) || b.Token != 7 || b.Rejected == ignoreTokens {
				t.Errorf("delayed upload = %+v", b)
			}
			want := map[bool]int{false: http.StatusPreconditionFailed, true: http.StatusNoContent}[ignoreTokens]
			if status := <-late; status != want {
				t.Errorf("status of the delayed upload = %d, want %d", status, want)
			}
			if err := s.Close(t.Context()); err != nil {
				t.Error(err)
			}
		})
	}
}
