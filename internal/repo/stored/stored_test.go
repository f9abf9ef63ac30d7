package stored

import (
	"testing"
	"time"
)

// recorder notes a failure instead of failing the test.
type recorder struct {
	testing.TB
	failed bool
}

func (r *recorder) Errorf(string, ...any) { r.failed = true }

type (
	record struct {
		First  int     `json:"first"`
		Last   int     `json:"last"`
		Parts  []*part `json:"parts,omitempty"`
		Cached int     `json:"-"`
	}
	part struct {
		At    time.Time `json:"at,omitzero"`
		Count int       `json:"count,omitempty"`
	}
)

func TestJSONAcceptsOnlyTheCompleteFormat(t *testing.T) {
	const parts = `"parts": [{"at": "2030-01-01T00:00:00Z"}, {"count": 3}]`
	for literal, wantFailure := range map[string]bool{
		`{"first": 1, "last": 2, ` + parts + `}`:           false,
		`{"start": 1, "last": 2, ` + parts + `}`:           true,
		`{"First": 1, "last": 2, ` + parts + `}`:           true,
		`{"last": 1, "first": 2, ` + parts + `}`:           true,
		`{"first": 1, "last": 2, ` + parts + `, "old": 4}`: true,
		`{"first": 1, "last": 2}`:                          true,
		`{"first": 1, "last": 2, "parts": [{"count": 3}]}`: true,
	} {
		r := &recorder{TB: t}
		JSON[record](r, literal)
		if r.failed != wantFailure {
			t.Errorf("%s: failed = %t, want %t", literal, r.failed, wantFailure)
		}
	}
}

func TestWantAcceptsOnlyTheSameItems(t *testing.T) {
	item := func(sk string, list ...Item) Item { return Item{"pk": "a", "sk": sk, "list": list} }
	first, second := item("1", Item{"n": 1}), item("2", Item{"n": 2})
	for name, c := range map[string]struct {
		want        []Item
		wantFailure bool
	}{
		"other order":  {[]Item{second, first}, false},
		"missing item": {[]Item{first}, true},
		"renamed key":  {[]Item{first, item("2", Item{"m": 2})}, true},
		"other type":   {[]Item{first, item("2", Item{"n": "2"})}, true},
	} {
		r := &recorder{TB: t}
		NewTable(r, first, second).Want(c.want...)
		if r.failed != c.wantFailure {
			t.Errorf("%s: failed = %t, want %t", name, r.failed, c.wantFailure)
		}
	}
}
