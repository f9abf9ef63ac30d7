package fence_test

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"

	"github.com/solotick/solotick/lockkit/fence"
)

// cache is a service that stores a page. It needs no mutex, because fence.Handler serializes
// the requests for each page.
type cache struct{ page string }

func (c *cache) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method == http.MethodPut {
		text, err := io.ReadAll(r.Body)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		c.page = string(text)
	}
	_, _ = io.WriteString(w, c.page)
}

// authenticate passes on only the requests that have the API key.
func authenticate(key string, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		given := r.Header.Get("Authorization")
		if subtle.ConstantTimeCompare([]byte(given), []byte("Bearer "+key)) != 1 {
			http.Error(w, "invalid API key", http.StatusUnauthorized)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// send makes a request to the cache. It checks for a stale token before it checks the status.
func send(ctx context.Context, client *http.Client, key, method, url string, token int64, body string) (string, error) {
	r, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	r.Header.Set("Authorization", "Bearer "+key)
	fence.SetToken(r, token)

	resp, err := client.Do(r)
	if err != nil {
		return "", err
	}
	defer func() { _ = resp.Body.Close() }()
	if err := fence.CheckResponse(resp, "the front page"); err != nil {
		return "", err
	}
	if resp.StatusCode != http.StatusOK {
		return "", fmt.Errorf("%s %s: status %s", method, url, resp.Status)
	}
	text, err := io.ReadAll(resp.Body)
	return string(text), err
}

// A new holder sends its token with its first read, and the server records the token. The old
// holder can then no longer change the page between the new holder's read and write.
func ExampleHandler() {
	ctx := context.Background()
	key := rand.Text()

	// Authenticate first, so that a rejected caller cannot raise the mark.
	fenced := fence.Handler(&fence.MemoryStore{}, &cache{page: "page 1"})
	server := httptest.NewServer(authenticate(key, fenced))
	defer server.Close()

	url := server.URL + "/front"
	const old, successor = 1796130790756, 1796130790757 // tokens of two leases

	page, err := send(ctx, server.Client(), key, http.MethodGet, url, successor, "")
	fmt.Println("successor reads:", page, err)

	_, err = send(ctx, server.Client(), "wrong key", http.MethodPut, url, successor+1000, "spam")
	fmt.Println("unknown caller is rejected:", err != nil)

	_, err = send(ctx, server.Client(), key, http.MethodPut, url, old, "outdated page")
	fmt.Println("old holder is stale:", errors.Is(err, fence.ErrStale))
	if stale, ok := errors.AsType[*fence.StaleError](err); ok {
		fmt.Println("the highest token is", stale.Highest)
	}

	page, err = send(ctx, server.Client(), key, http.MethodPut, url, successor, page+", improved")
	fmt.Println("successor writes:", page, err)
	// Output:
	// successor reads: page 1 <nil>
	// unknown caller is rejected: true
	// old holder is stale: true
	// the highest token is 1796130790757
	// successor writes: page 1, improved <nil>
}
