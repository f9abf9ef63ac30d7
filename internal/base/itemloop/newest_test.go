package itemloop

import "testing"

func TestNewestDropsOldestKeys(t *testing.T) {
	all := KeySet("").With("a").With("b").With("c")
	if got := all.Newest(2); got.Has("a") || !got.Has("b") || !got.Has("c") {
		t.Errorf("has a: %t, b: %t, c: %t; want only b and c", got.Has("a"), got.Has("b"), got.Has("c"))
	}
	if got := all.Newest(4); got != all {
		t.Errorf("a limit above the size left %d of 3 keys", got.Len())
	}
}
