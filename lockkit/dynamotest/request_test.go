package dynamotest

import "testing"

func TestRequestLogKeepsNewest(t *testing.T) {
	db := New()
	for range maxRequests + 5 {
		db.log.add(Request{})
	}
	all := db.Requests()
	if len(all) != maxRequests {
		t.Fatalf("got %d requests, want %d", len(all), maxRequests)
	}
	for i, r := range all {
		if r.Seq != i+6 {
			t.Fatalf("request %d has Seq %d, want %d", i, r.Seq, i+6)
		}
	}
	db.ResetRequests()
	if got := db.Requests(); len(got) != 0 {
		t.Errorf("got %d requests after a reset, want 0", len(got))
	}
	if r := db.log.add(Request{}); r.Seq != 1 {
		t.Errorf("Seq %d after a reset, want 1", r.Seq)
	}
}
