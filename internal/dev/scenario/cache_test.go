package scenario

import (
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton"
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
		puts:      []put{{At: at(5), Token: 102, Document: `"v2"`}, {At: at(8), Token: 101, Document: `"v1"`, Rejected: true}},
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
	for name, change := range map[string]func(*cacheResult){
		"stale put accepted":     func(e *cacheResult) { e.puts[1].Rejected = false },
		"nothing rejected":       func(e *cacheResult) { e.puts = e.puts[:1] },
		"nothing accepted":       func(e *cacheResult) { e.puts = e.puts[1:] },
		"live run rejected":      func(e *cacheResult) { e.puts[1].Token = 102 },
		"unknown token":          func(e *cacheResult) { e.puts[0].Token = 777 },
		"unchanged document put": func(e *cacheResult) { e.puts = append(e.puts, e.puts[0]) },
	} {
		e := goodPuts()
		change(&e)
		report, ok := printed(e)
		wantFailure(t, name, report, ok)
	}
}
