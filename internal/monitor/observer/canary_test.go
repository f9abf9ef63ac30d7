package observer

import (
	"encoding/json"
	"log/slog"
	"testing"
)

func TestObserverOfStackDoesNotServeCanary(t *testing.T) {
	o := &Observer{Config: Config{Logger: slog.New(slog.DiscardHandler)}}
	if response, _ := o.Serve(t.Context(), json.RawMessage(`{"canary": {}}`)); response != nil {
		t.Errorf("response = %+v, want nil", response)
	}
}
