// Package trial provides helpers for the tests of lockkit and singleton.
package trial

import (
	"flag"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/repo/seed"
)

// Few limits the number of cases that rapid generates for the current test. Use it for
// expensive property tests. The limit is multiplied by the environment variable TEST_ROUNDS,
// which `make test-random` sets. The -rapid.checks flag overrides the limit.
func Few(t *testing.T, limit int) {
	t.Helper()
	const checks = "rapid.checks"
	given := false
	flag.Visit(func(f *flag.Flag) { given = given || f.Name == checks })
	if given {
		return
	}
	f := flag.Lookup(checks)
	previous := f.Value.String()
	t.Cleanup(func() {
		if err := f.Value.Set(previous); err != nil {
			t.Error(err)
		}
	})
	if err := f.Value.Set(strconv.Itoa(seed.Cases(t, limit))); err != nil {
		t.Fatal(err)
	}
}

// Goroutines returns the number of goroutines in the caller's synctest bubble. Unlike
// runtime.NumGoroutine, it excludes runtime goroutines such as the finalizer.
func Goroutines() int {
	own := make([]byte, 128)
	header, _, _ := strings.Cut(string(own[:runtime.Stack(own, false)]), "]")
	_, bubble, found := strings.Cut(header, "synctest bubble ")
	if !found {
		panic("not in a synctest bubble: " + header)
	}
	all := make([]byte, 1<<20)
	all = all[:runtime.Stack(all, true)]
	return strings.Count(string(all), "synctest bubble "+bubble+"]")
}
