//go:build postgres

package accounts

import (
	"context"
	"crypto/rand"
	"database/sql"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/fence"
)

const testKey = "test"

// Real tokens start at the Unix time in milliseconds.
const (
	staleToken int64 = 1_800_000_000_000 + iota
	currentToken
)

// A bank has the accounts 1 to 40, each with a balance of 100.
type bank struct {
	t       *testing.T
	db      *sql.DB
	locks   *dynamotest.DB
	service http.Handler
}

// inBank runs a test on virtual time. That clock stops during a query, so a busy machine cannot
// cause one of the caller's timeouts.
func inBank(t *testing.T, test func(*bank)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { test(newBank(t)) })
}

func newBank(t *testing.T) *bank {
	t.Helper()
	if os.Getenv("SOLOTICK_POSTGRES") == "" {
		t.Fatal("SOLOTICK_POSTGRES must be set to a PostgreSQL address: run make test-postgres")
	}

	schema := "accounts_" + strings.ToLower(rand.Text())
	db, err := Open(os.Getenv("SOLOTICK_POSTGRES") + " search_path=" + schema)
	must(t, err)
	t.Cleanup(func() { _ = db.Close() })

	b := &bank{t: t, db: db, locks: dynamotest.New(), service: NewService(db, testKey)}
	b.execute("CREATE SCHEMA " + schema + ";" + Schema + "; INSERT INTO accounts SELECT generate_series(1, 40), 100")
	must(t, dynamotest.CreateTable(t.Context(), b.locks.Client(), "locks", "pk", "sk"))
	return b
}

// inProcess sends a client's requests to a handler. An idle network connection would stop virtual time.
type inProcess struct{ http.Handler }

func (p inProcess) RoundTrip(r *http.Request) (*http.Response, error) {
	received := httptest.NewRequestWithContext(r.Context(), r.Method, r.URL.RequestURI(), r.Body)
	received.Header = r.Header.Clone()
	recorder := httptest.NewRecorder()
	p.ServeHTTP(recorder, received)

	response := recorder.Result()
	response.Request = r
	return response, nil
}

// caller returns a new process's caller.
func (b *bank) caller(handler http.Handler) Caller {
	b.t.Helper()
	locks, err := lockkit.New(b.locks.Client(), "locks", lockkit.WithTTL("expires", 24*time.Hour))
	must(b.t, err)
	return Caller{Locks: locks, HTTP: &http.Client{Transport: inProcess{handler}}, URL: "http://127.0.0.1", Key: testKey}
}

func (b *bank) execute(statements string) {
	b.t.Helper()
	_, err := b.db.ExecContext(b.t.Context(), statements)
	must(b.t, err)
}

// request builds an authenticated request from a line such as "GET /accounts/7".
func (b *bank) request(line string, token int64) *http.Request {
	method, target, _ := strings.Cut(line, " ")
	r := httptest.NewRequestWithContext(b.t.Context(), method, target, nil)
	r.Header.Set("Authorization", "Bearer "+testKey)
	fence.SetToken(r, token)
	return r
}

func (b *bank) wantStatus(r *http.Request, want int) {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(r.Context(), 20*time.Second) // ends a deadlock
	defer cancel()

	response := httptest.NewRecorder()
	b.service.ServeHTTP(response, r.WithContext(ctx))
	if response.Code != want {
		b.t.Errorf("%s %s: got status %d, want %d", r.Method, r.URL, response.Code, want)
	}
}

func (b *bank) wantBalance(id, want int64) {
	b.t.Helper()
	var got int64
	must(b.t, b.db.QueryRowContext(b.t.Context(), "SELECT balance FROM accounts WHERE id = $1", id).Scan(&got))
	if got != want {
		b.t.Errorf("account %d has the balance %d, want %d", id, got, want)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
