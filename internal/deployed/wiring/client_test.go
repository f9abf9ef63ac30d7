package wiring

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
)

// A service that finds a signature wrong may repeat all that it should have signed.
func TestAnErrorHasNoSessionToken(t *testing.T) {
	sent := 0
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("X-Amz-Security-Token") == "hunter2" && strings.Contains(r.Header.Get("Authorization"), "Signature=") {
			sent++
		}
		w.Header().Set("X-Amzn-Errortype", "InvalidSignatureException")
		w.WriteHeader(http.StatusBadRequest)
		_ = json.NewEncoder(w).Encode(map[string]string{
			"__type": "InvalidSignatureException",
			"message": fmt.Sprintf("The request signature we calculated does not match the signature you provided.\n\nThe Canonical String for this request should have been\n'POST\n/\n\nauthorization:%s\nx-amz-security-token:%s\n'\n",
				r.Header.Get("Authorization"), r.Header.Get("X-Amz-Security-Token")),
		})
	}))
	defer server.Close()
	app, err := wired(map[string]string{"SOLOTICK_EVENT_BUS": "jobs", "AWS_ENDPOINT_URL": server.URL, "AWS_SESSION_TOKEN": "hunter2"})
	if err != nil {
		t.Fatal(err)
	}
	_, reading := app.Locks.State(t.Context(), "report")
	publishing := app.Bus.Publish(t.Context(), events.Gap{Header: events.Header{Job: "report", At: time.Now()}})
	for what, err := range map[string]error{"DynamoDB": reading, "EventBridge": publishing} {
		if err == nil || !strings.Contains(err.Error(), "signature we calculated does not match") || strings.Contains(err.Error(), "hunter2") || strings.Contains(err.Error(), "Signature=") {
			t.Errorf("%s: %v", what, err)
		}
	}
	if sent < 2 {
		t.Errorf("%d requests had a token to repeat", sent)
	}
}
