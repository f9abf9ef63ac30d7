package dynamotest

import (
	"fmt"
	"strings"
	"testing"
)

// This test bypasses the SDK, because encoding 16 MB of JSON is slow.
func TestBatchGetLeavesKeysUnprocessedAt16MB(t *testing.T) {
	db := New()
	if err := CreateTable(t.Context(), db.Client(), "things", "pk", ""); err != nil {
		t.Fatal(err)
	}
	tab, err := db.table("things")
	if err != nil {
		t.Fatal(err)
	}
	request := &batchGetRequest{RequestItems: map[string]*batchKeys{"things": {}}}
	for i := range 60 {
		name := fmt.Sprint(i)
		tab.put(item{"pk": stringValue(name), "a": stringValue(strings.Repeat("x", 300_000))})
		keys := request.RequestItems["things"]
		keys.Keys = append(keys.Keys, wireItem{"pk": {S: &name}})
	}
	read, rounds := 0, 0
	for ; len(request.RequestItems) > 0 && rounds < 3; rounds++ {
		response, err := request.run(db)
		if err != nil {
			t.Fatal(err)
		}
		out, ok := response.(*batchGetResponse)
		if !ok {
			t.Fatalf("response is %T", response)
		}
		read += len(out.Responses["things"])
		request.RequestItems = out.UnprocessedKeys
	}
	if read != 60 || rounds != 2 {
		t.Errorf("read %d of 60 in %d rounds, want 60 in 2", read, rounds)
	}
}
