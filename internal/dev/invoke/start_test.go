package invoke

import (
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/repo/slow"
)

const startCommand = "`solotick progress report --start-from TIME --reason new`"

func TestFirstRunThatReadsItsIntervalPrintsNote(t *testing.T) {
	o, log, _ := jobOptions(t, "succeed")
	o.Functions[0].Env["READS_INTERVAL"] = "1"
	invokeJob(t, o)

	if got := strings.Count(log.String(), startCommand); got != 1 {
		t.Errorf("got %d notes, want 1:\n%s", got, log)
	}
}

// Each trial runs a first tick, with several invocations.
func TestCrashesPrintsStartNoteOnce(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	o, log, _ := jobOptions(t, "yield")
	o.Functions[0].Env["READS_INTERVAL"] = "1"
	if ok, err := Crashes(t.Context(), o, noQuestion); !ok || err != nil {
		t.Fatalf("got %v, %v\n%s", ok, err, log)
	}

	if got := strings.Count(log.String(), startCommand); got != 1 {
		t.Errorf("got %d notes, want 1:\n%s", got, log)
	}
}

func TestFirstRunThatIgnoresItsIntervalPrintsNoNote(t *testing.T) {
	o, log, _ := jobOptions(t, "succeed")
	invokeJob(t, o)

	if strings.Contains(log.String(), "--start-from") {
		t.Errorf("got a note:\n%s", log)
	}
}
