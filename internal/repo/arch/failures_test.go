package arch

import (
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/repo/slow"
)

// The passing test logs between the messages of the failing test, and again before its result is printed.
const interleavedTests = `package p
import "testing"

func TestParallel(t *testing.T) {
	first, second := make(chan bool), make(chan bool)
	t.Run("fails", func(t *testing.T) { t.Parallel(); t.Log("first"); close(first); <-second; t.Error("second") })
	t.Run("passes", func(t *testing.T) { t.Parallel(); <-first; for range 500 { t.Log("noise") }; close(second) })
	t.Run("skips", func(t *testing.T) { t.Skip("noise") })
	t.Log("of the parent")
}
`

const unusualOutput = `package p
import "testing"

func TestLogsResults(t *testing.T) { t.Log("noise\n--- FAIL: TestNested (0.00s)\nFAIL\tnoise\npanic: noise") }
func TestInterrupted(t *testing.T) { println("WARNING: DATA RACE\nracing\n=================="); t.Log("noise") }
func TestOmitsNewline(t *testing.T) {
	print("unended")
	t.Run("fails", func(t *testing.T) { t.Error("planted"); println("ok  \tchild\t0.1s") })
}
func TestLong(t *testing.T) { t.Error("early"); for range 500 { t.Log("filler") }; t.Log("late") }
`

const crashAfterLog = `package p
import "testing"

func TestPasses(t *testing.T) { t.Log("noise") }
func TestCrashes(t *testing.T) { t.Log("last words"); go panic("planted"); select {} }
`

const timeoutAfterLog = `package p
import ("flag"; "testing"; "time")

func TestMain(m *testing.M) { flag.Parse(); flag.Set("test.timeout", "2s"); m.Run() }
func TestHangs(t *testing.T) { t.Log("last words"); time.Sleep(time.Hour) }
`

const noisyPass = `package p
import "testing"

func TestMain(m *testing.M) { m.Run(); println("noise") }
func TestParallel(t *testing.T) { t.Log("noise") }
`

func TestFailureReportSelectsOutputByTest(t *testing.T) {
	slow.SkipIfShort(t)

	for name, c := range map[string]struct {
		source      string
		want        []string
		wantVerbose []string // without -v, the go command loses the log of a test that never ends
	}{
		"parallel subtests": {
			source: interleavedTests,
			want:   []string{"--- FAIL: TestParallel/fails\n", "first\n", "second\n", "of the parent\n"},
		},
		"unusual output": {
			source: unusualOutput,
			want:   []string{"--- FAIL: TestOmitsNewline/fails\n", "planted", "racing", "early", "more lines are in log", "late"},
		},
		"a panic":                 {source: panickingPlan, want: []string{"--- FAIL: TestPanics/7\n", "panic: planted", "p_test.go:4"}},
		"an exit after a failure": {source: failureThenExit, want: []string{"--- FAIL: TestFails\n", "planted exit"}},
		"a crash":                 {source: crashAfterLog, want: []string{"panic: planted"}, wantVerbose: []string{"TestCrashes\n", "last words"}},
		"a timeout":               {source: timeoutAfterLog, want: []string{"test timed out"}, wantVerbose: []string{"TestHangs\n", "last words"}},
		"a failed build":          {source: "package p\nvar _ = planted", want: []string{"undefined: planted", "[build failed]"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := fakeRepository(t, map[string]string{"a/p_test.go": noisyPass, "b/p_test.go": c.source})

			checkFailureReport(t, dir, "", c.want)
			checkFailureReport(t, dir, "-v", append(c.wantVerbose, c.want...))
		})
	}
}

func checkFailureReport(t *testing.T, dir, flags string, want []string) {
	t.Helper()
	report, err := runShell(t, dir, "make test SLOWEST= ARGS='-parallel 2 "+flags+"' >log 2>&1; awk -f .ci/failures.awk log")
	if err != nil {
		t.Fatalf("%v:\n%s", err, report)
	}

	for _, text := range want {
		if !strings.Contains(report, text) {
			t.Errorf("with the flags %q, the report lacks %q:\n%s", flags, text, report)
		}
	}
	if strings.Contains(report, "noise") {
		t.Errorf("with the flags %q, the report has the output of a test that passed:\n%s", flags, report)
	}
}
