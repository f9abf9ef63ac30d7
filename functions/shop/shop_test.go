package main

import (
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/functions/orders"
	"github.com/solotick/solotick/lockkit/fence"
	"github.com/solotick/solotick/lockkit/locktest"
)

func TestOrderCountIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db := locktest.New()
		if err := orders.CreateTable(t.Context(), db.Client(), "orders"); err != nil {
			t.Fatal(err)
		}
		s := orderGenerator{client: db.Client(), table: "orders"}
		for range 2 {
			if err := s.fill(t.Context()); err != nil || s.placed != openOrders {
				t.Errorf("%d orders, %v, want %d", s.placed, err, openOrders)
			}
		}
		for s.placed < maxOrders+openOrders {
			if err := s.place(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		table := "orders"
		out, err := s.client.Scan(t.Context(), &dynamodb.ScanInput{TableName: &table})
		if err != nil || len(out.Items) != maxOrders {
			t.Errorf("%d orders, %v, want %d", len(out.Items), err, maxOrders)
		}
	})
}

func TestTargetRejectsStaleToken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		served := newDocuments(time.Now)
		request := func(method, path, etag string, token int64) *httptest.ResponseRecorder {
			r := httptest.NewRequestWithContext(t.Context(), method, path, http.NoBody)
			if etag != "" {
				r.Header.Set("ETag", etag)
			}
			fence.SetToken(r, token)
			w := httptest.NewRecorder()
			served.ServeHTTP(w, r)
			return w
		}
		name := request(http.MethodGet, "/source", "", 7).Header().Get("ETag")
		if code := request(http.MethodPut, "/target", name, 7).Code; code != http.StatusNoContent {
			t.Errorf("the first put: %d", code)
		}
		if code := request(http.MethodPut, "/target", "old", 6).Code; code != http.StatusPreconditionFailed {
			t.Errorf("a stale put: %d", code)
		}
		if got := request(http.MethodHead, "/target", "", 8).Header().Get("ETag"); got != name || name == "" {
			t.Errorf("the target has %q, want %q", got, name)
		}
		time.Sleep(versionInterval)
		if next := request(http.MethodGet, "/source", "", 7).Header().Get("ETag"); next == name {
			t.Error("the document never changes")
		}
	})
}

func TestSellCreatesNoDuplicates(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db := locktest.New()
		if err := orders.CreateTable(t.Context(), db.Client(), "orders"); err != nil {
			t.Fatal(err)
		}
		s := orderGenerator{client: db.Client(), table: "orders"}
		for _, want := range []int{int(initialHistory / saleInterval), int(initialHistory / saleInterval), int(initialHistory/saleInterval) + 1} {
			if err := s.sell(t.Context(), time.Now()); err != nil {
				t.Fatal(err)
			}
			out, err := s.client.Scan(t.Context(), &dynamodb.ScanInput{TableName: &s.table})
			if err != nil || len(out.Items) != want {
				t.Errorf("%d orders, %v, want %d", len(out.Items), err, want)
			}
			time.Sleep(saleInterval / 2)
		}
	})
}

func TestEmailAndObjectRoundTrip(t *testing.T) {
	var output strings.Builder
	o := &fakeAWS{out: &output}
	request := func(method, path, body string) *httptest.ResponseRecorder {
		w := httptest.NewRecorder()
		o.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), method, path, strings.NewReader(body)))
		return w
	}
	request(http.MethodPut, "/s3/exports/a.jsonl", "first\n")
	request(http.MethodPut, "/s3/exports/a.jsonl", "one\ntwo\n")
	sent := request(http.MethodPost, "/ses/v2/email/outbound-emails", `{"Destination":{"ToAddresses":["team@example.com"]},"Content":{"Simple":{"Subject":{"Data":"2 orders"},"Body":{"Text":{"Data":"a, b"}}}}}`)
	if got := sent.Body.String(); sent.Code != http.StatusOK || got != `{"MessageId": "2"}` {
		t.Errorf("the mail: %d %s", sent.Code, got)
	}
	for path, want := range map[string]string{
		"/s3/": "/s3/exports/a.jsonl one\n", "/s3/exports/a.jsonl": "one\ntwo\n", "/ses/": "/ses/team@example.com 2 orders\n", "/ses/team@example.com": "2 orders\n\na, b",
	} {
		if got := request(http.MethodGet, path, "").Body.String(); got != want {
			t.Errorf("%s: got %q, want %q", path, got, want)
		}
	}
	if want := "shop: exports/a.jsonl has 1 lines\nshop: exports/a.jsonl has 2 lines\nshop: email to team@example.com: 2 orders\n"; output.String() != want {
		t.Errorf("output = %q, want %q", output.String(), want)
	}
	if code := request(http.MethodDelete, "/s3/exports/a.jsonl", "").Code; code != http.StatusNotImplemented {
		t.Errorf("unsupported request: status %d", code)
	}
}

// The jobs read the shop's address from local.env.
func TestEnvFileHasShopAddress(t *testing.T) {
	text, err := os.ReadFile("local.env")
	if err != nil || strings.Count(string(text), "=http://127.0.0.1:7071/") != 4 {
		t.Errorf("%v, %s", err, text)
	}
}
