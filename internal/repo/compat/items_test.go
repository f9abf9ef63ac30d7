//go:build compat

package compat

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// request sends raw DynamoDB JSON, so that recordings do not depend on an encoder.
func request(t *testing.T, db http.Handler, operation, body string) []byte {
	t.Helper()
	r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/", strings.NewReader(body))
	r.Header.Set("X-Amz-Target", "DynamoDB_20120810."+operation)
	response := httptest.NewRecorder()

	db.ServeHTTP(response, r)
	if response.Code != http.StatusOK {
		t.Fatalf("%s: %s", operation, response.Body)
	}
	return response.Body.Bytes()
}

// scan returns a table's items.
func scan(t *testing.T, db http.Handler, table string) []json.RawMessage {
	t.Helper()
	var page struct {
		Items            []json.RawMessage
		LastEvaluatedKey any
	}
	if err := json.Unmarshal(request(t, db, "Scan", `{"TableName":"`+table+`"}`), &page); err != nil {
		t.Fatal(err)
	}
	if page.LastEvaluatedKey != nil {
		t.Fatalf("the table %s has more than one page", table)
	}
	return page.Items
}

func put(t *testing.T, db http.Handler, table string, items []json.RawMessage) {
	t.Helper()
	for _, item := range items {
		request(t, db, "PutItem", `{"TableName":"`+table+`","Item":`+string(item)+`}`)
	}
}
