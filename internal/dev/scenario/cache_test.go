package scenario

import (
	"strings"
	"testing"

	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

// goodPuts returns a correct result for cache-refresh. T1 freezes while uploading v1, which
// arrives after T2 has uploaded v2.
func goodPuts() cacheResult {
	return cacheResult{
		jobResult: jobResult{
			job: "job", lock: control.State{Tick: tick(2)}, runs: []run{ran(1, singleton.Lost), ran(2, singleton.Completed)},
			expected: []expectation{
				{what: "the frozen run", deliveries: []delivery{{"T1", 1}}, outcomes: []string{"lost"}},
				{what: "the successor", deliveries: []delivery{{"T2", 1}}, outcomes: []string{"completed"}},
			},
		},
		puts:      []put{{At: at(5), Token: 102, Document: `"v2"`}, {At: at(8), Token: 101, Document: `"v1"`, Refused: true}},
		published: `"v2"`,
	}
}

func TestVerdictAcceptsCorrectPuts(t *testing.T) {
	report, ok := printed(goodPuts())
	for _, want := range []string{`"v1" (token 101)`, `accepted "v2"; the source has "v2"`} {
		if !ok || !strings.Contains(report, want) {
			t.Errorf("%q is missing in:\n%s", want, report)
		}
	}
}

func TestVerdictRejectsWrongPuts(t *testing.T) {
	for name, test := range map[string]struct {
		change func(e *cacheResult)
		want   string
	}{
		"taken in place of refused": {func(e *cacheResult) { e.puts[1].Refused = false }, `document "v1" was put by token 101 (T1) after token 102 (T2) had put "v2": a stale document over a newer one`},
		"the old one stays":         {func(e *cacheResult) { e.puts[1].Refused = false }, `the target has document "v1", and the source has "v2"`},
		"nothing refused":           {func(e *cacheResult) { e.puts = e.puts[:1] }, "no stale put was rejected"},
		"nothing taken":             {func(e *cacheResult) { e.puts = e.puts[1:] }, `the target has document (none)`},
		"a live run refused":        {func(e *cacheResult) { e.puts[1].Token = 102 }, `document "v1" of token 102 (T2) was rejected`},
		"nobody's":                  {func(e *cacheResult) { e.puts[0].Token = 777 }, `document "v2" was put by token 777, which no run had`},
		"unchanged and put":         {func(e *cacheResult) { e.puts = append(e.puts, e.puts[0]) }, `document "v2" was put again`},
	} {
		e := goodPuts()
		test.change(&e)
		if report, ok := printed(e); ok || !strings.Contains(report, test.want) {
			t.Errorf("%s: %q is missing in:\n%s", name, test.want, report)
		}
	}
}
