package alert

import (
	"slices"
	"testing"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/itemloop"
)

func TestNewKeysPrecedeKnownKeys(t *testing.T) {
	known := itemloop.KeySet("").With("a").With("c")
	got := newKeysFirst([]events.SkippedItem{{Key: "a"}, {Key: "b"}, {Key: "c"}, {Key: "d"}}, known)
	if want := []events.SkippedItem{{Key: "b"}, {Key: "d"}, {Key: "a"}, {Key: "c"}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
