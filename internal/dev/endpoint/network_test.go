package endpoint

import (
	"encoding/json"
	"testing"
	"time"
)

func TestSlowNetworkExemptsLocks(t *testing.T) {
	n := Network{Slow: time.Second}
	for _, test := range []struct {
		call Call
		want time.Duration
	}{
		{Call{Operation: "UpdateItem", OnLock: true}, 0},
		{Call{Operation: "Query"}, time.Second},
		{Call{Operation: "TransactWriteItems", OnLock: true, Writes: []Item{{Table: "orders"}}}, time.Second},
	} {
		if got := n.delay(test.call); got != test.want {
			t.Errorf("delay(%+v) = %s, want %s", test.call, got, test.want)
		}
	}
}

func TestFromFunction(t *testing.T) {
	for caller, want := range map[string]bool{CallerOf("2026/12/01/[$LATEST]0123"): true, Runner: false, "": false, "shop": false} {
		if c := (Call{Caller: caller}); c.fromFunction() != want {
			t.Errorf("fromFunction(%q) = %v", caller, !want)
		}
	}
}

func TestPageNeverRaisesLimit(t *testing.T) {
	for body, want := range map[string]int{`{"TableName":"a"}`: 4, `{"Limit":500}`: 4, `{"Limit":3}`: 3} {
		var sent struct{ Limit int }
		if err := json.Unmarshal(Network{Page: 4}.page(Call{Operation: "Query"}, []byte(body)), &sent); err != nil || sent.Limit != want {
			t.Errorf("%s: %d, %v, want %d", body, sent.Limit, err, want)
		}
	}
	if got := (Network{Page: 4}).page(Call{Operation: "GetItem"}, []byte("{}")); string(got) != "{}" {
		t.Errorf("GetItem body = %s, want it unchanged", got)
	}
}
