package advice

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/repo/awsenv"
	"github.com/solotick/solotick/internal/repo/seed"
	"github.com/solotick/solotick/internal/repo/slow"
)

const casesFile = "testdata/cases.txt"

var scriptFlag = flag.String("script", "", "make TestCases play only this script, and shorten it if it fails")

func TestMain(m *testing.M) {
	awsenv.Clear()
	os.Exit(m.Run())
}

func TestRandomScripts(t *testing.T) { playRandomScripts(t, 110, generate) }

func TestRandomCarelessScripts(t *testing.T) { playRandomScripts(t, 55, generateCareless) }

func playRandomScripts(t *testing.T, count int, scriptOf func(seed uint64) string) {
	t.Helper()
	slow.SkipIfRace(t)
	first := seed.First(t)
	for i := range uint64(seed.Cases(t, count)) {
		t.Run(fmt.Sprint("seed ", first+i), func(t *testing.T) {
			requireRightData(t, play(t, parseScript(t, scriptOf(first+i))))
		})
	}
}

func TestCases(t *testing.T) {
	slow.SkipIfShort(t)
	slow.SkipIfRace(t)
	if *scriptFlag != "" {
		debugScript(t, parseScript(t, *scriptFlag))
		return
	}

	for _, c := range readCases(t) {
		t.Run(c.script.String(), func(t *testing.T) {
			r := play(t, c.script)
			for _, phrase := range c.phrases {
				if !slices.Contains(r.recognized, phrase) {
					t.Errorf("the operator did not read %q: if it was reworded, update phrases and %s", phrase, casesFile)
				}
			}
			// The operator falls back on why, which would hide another source's unrecognized commands.
			if c.script.source != fromWhy && !r.usedSource {
				t.Errorf("the source %q had no command: if its commands have changed, update printedCommand", c.script.source)
			}
			requireRightData(t, r)
		})
	}
}

func TestEveryPhraseAndSourceHasACase(t *testing.T) {
	cases := readCases(t)

	for phrase := range phrases {
		if !slices.ContainsFunc(cases, func(c testCase) bool { return slices.Contains(c.phrases, phrase) }) {
			t.Errorf("no case has the phrase %q: add one to %s", phrase, casesFile)
		}
	}
	for _, s := range sources {
		if !slices.ContainsFunc(cases, func(c testCase) bool { return c.script.source == s }) {
			t.Errorf("no case has the source %q: add one to %s", s, casesFile)
		}
	}
}

func requireRightData(t *testing.T, r result) {
	t.Helper()
	if r.failed() {
		t.Errorf("-run TestCases -script '%s': %s", r.script, r.problem)
	}
	if t.Failed() {
		t.Fatal("transcript:\n" + r.transcript)
	}
}

func debugScript(t *testing.T, s script) {
	t.Helper()
	r := play(t, s)
	if r.failed() {
		r = shrink(t, r)
	}

	requireRightData(t, r)
	t.Log("transcript:\n" + r.transcript)
}

// A testCase is a line of casesFile, which describes the format.
type testCase struct {
	script  script
	phrases []string
}

func readCases(t *testing.T) []testCase {
	t.Helper()
	text, err := os.ReadFile(casesFile)
	if err != nil {
		t.Fatal(err)
	}

	var cases []testCase
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSpace(line)
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}

		fields := strings.Split(line, " | ")
		cases = append(cases, testCase{script: parseScript(t, fields[0]), phrases: fields[1:]})
	}
	return cases
}
