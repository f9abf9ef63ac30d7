package cli

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/repo/slow"
)

func TestTimeFlagsAcceptAllFormats(t *testing.T) {
	slow.SkipIfShort(t)
	w := newWorld(t, nightly)
	commands := [][]string{
		{"why", "nightly", "--at"},
		{"run", "nightly", "--force", "--yes", "--tick"},
		{"run", "nightly", "--force", "--yes", "--to", "now", "--from"},
		{"history", "nightly", "--from"},
		{"history", "nightly", "--to"},
		{"--table", "locks", "exec", "backup", "--tick"},
	}
	zone, err := time.LoadLocation(nightly.TimeZone)
	if err != nil {
		t.Fatal(err)
	}
	now := time.Now().In(zone)
	before := time.Date(now.Year(), now.Month(), now.Day()-2, 4, 0, 0, 0, zone) // the zone's name can change during a day
	day := before.Format(time.DateOnly)
	for _, text := range []string{
		day + "T03:00:00Z", day + "T03:00Z", day, "04:00", "yesterday", "yesterday 04:00", "25h ago", "1d 1h", "26 hours", "25h 30m", "03:00 UTC", "4am Europe/Berlin",
		day + " 04:00 " + before.Format("MST"), "now",
	} {
		for _, c := range commands {
			args := append(append([]string{}, c...), text)
			if c[0] == "--table" {
				args = append(args, "--", "true")
			}
			if code := w.solotick(args...); code == exitCannotRun && !strings.Contains(w.err, "was not due from") {
				t.Errorf("%q: %s", args, w.err)
			}
		}
	}
	for _, text := range []string{"2h", "tomorrow", "tomorrow 09:00", "09:00", "in 3 days", "1d", "2099-01-01", "2099-01-01T09:00+01:00"} {
		if code := w.solotick("pause", "nightly", "--reason", "x", "--replace", "--until", text); code != exitOK || !strings.Contains(w.out, "is paused until 20") {
			t.Errorf("--until %s: %d, %s%s", text, code, w.out, w.err)
		}
	}
	for _, text := range []string{"1d", "2 hours", "1h 30m", "1h30m", "90 min"} {
		if code := w.solotick("pause", "nightly", "--reason", "x", "--replace", "--for", text); code != exitOK {
			t.Errorf("--for %s: %s", text, w.err)
		}
	}
	w.want(exitCannotRun, "pause nightly --reason x --replace --until yesterday", "--until", "in the past")
	w.want(exitCannotRun, "pause nightly --reason x --replace --for 2", "2m")
	w.want(exitCannotRun, "history nightly --from 01/02/2026", "2026-01-02 or 2026-02-01")
	w.want(exitCannotRun, "history nightly --from 2026-12-02 --to 2026-12-01", "before --from")
}

// A date selects that day's tick. A duration selects the last tick before that time.
func TestTimeInputResolvesToTick(t *testing.T) { inVirtualTime(t, testTimeInputResolvesToTick) }

func testTimeInputResolvesToTick(t *testing.T) {
	w := newWorld(t, nightly)
	zone, err := time.LoadLocation(nightly.TimeZone)
	if err != nil {
		t.Fatal(err)
	}
	yesterday := time.Now().In(zone).AddDate(0, 0, -1).Format(time.DateOnly)
	w.want(exitFailed, "why nightly --at yesterday", "nightly tick "+yesterday+" 04:00")
	w.want(exitFailed, "why nightly --at "+yesterday, "nightly tick "+yesterday+" 04:00")
	w.want(exitFailed, "why nightly --at 2026-01-10", "nightly tick 2026-01-10 04:00 CET (03:00 UTC)")
	w.want(exitFailed, "why nightly --at now", "nightly tick 20")
	w.want(exitCannotRun, "why report --at yesterday", "several times", yesterday)
	w.want(exitOK, "run nightly --tick 2026-01-10", "was completed", "2026-01-10 04:00 CET (03:00 UTC)")
	w.want(exitOK, "run nightly --from 2026-01-11 --to 2026-01-12", "2 of 2: 2026-01-12 04:00 CET")
	if w.solotick("history", "nightly", "--from", "2026-10-25 02:30"); !strings.Contains(w.err, "2026-10-25T02:30+02:00 or 2026-10-25T02:30+01:00") {
		t.Error(w.out, w.err)
	}
}

func TestMistypedYear(t *testing.T) { inVirtualTime(t, testMistypedYear) }

func testMistypedYear(t *testing.T) {
	w := newWorld(t)
	if _, err := w.Deliver(t.Context(), "sweeper", minute()); err != nil {
		t.Fatal(err)
	}
	for _, job := range []string{"sweeper", "report"} {
		if code := w.solotick("why", job, "--at", "2926-12-17 02:00 UTC"); code != exitFailed || !strings.Contains(w.out, job+" is not due yet: 2926-12-17") {
			t.Errorf("%d, %s%s", code, w.out, w.err)
		}
		for _, year := range []string{"1926", "1026"} {
			w.wantWhy(exitFailed, job+" --at "+year+"-12-17T12:00Z", "not_due", year+"-12-17", "year")
		}
		w.want(exitCannotRun, "run "+job+" --tick 2926-12-17T02:00Z", " years ahead")
	}
	w.wantWhy(exitFailed, "report --at 2926-12-17", "not_due", "2926-12-17")
	w.want(exitCannotRun, "run report --from 2926-12-17", "future")
	if code := w.solotick("run", "sweeper", "--from", "1026-12-17"); code != exitCannotRun || !strings.Contains(w.err, "more than 1000 ticks") {
		t.Errorf("%d, %s%s", code, w.out, w.err)
	}
}

func TestPrintedTimesAreValidInput(t *testing.T) { inVirtualTime(t, testPrintedTimesAreValidInput) }

func testPrintedTimesAreValidInput(t *testing.T) {
	w := newWorld(t)
	tick := minute().Add(-2 * time.Minute)
	if _, err := w.Deliver(t.Context(), "report", tick); err != nil {
		t.Fatal(err)
	}
	const moment = `(20\S+ \S+ \S+ \([^)]*\))`
	for command, form := range map[string]string{"history report": `completed .* tick ` + moment, "status report": `last done +` + moment, "status": `report +(\d\S*( \S+)? ago)`} {
		w.want(exitOK, command)
		found := regexp.MustCompile(form).FindStringSubmatch(w.out)
		if found == nil {
			t.Fatalf("%s has no time:\n%s", command, w.out)
		}
		if code := w.solotick("why", "report", "--json", "--at", found[1]); code != exitOK || !strings.Contains(w.out, `"reason": "completed"`) {
			t.Errorf("%s: %q is not understood: %s%s", command, found[1], w.out, w.err)
		}
	}
}

func TestWhyAcceptsEventTimeFromHistory(t *testing.T) {
	inVirtualTime(t, testWhyAcceptsEventTimeFromHistory)
}

func testWhyAcceptsEventTimeFromHistory(t *testing.T) {
	w := newWorld(t)
	tick := minute().Add(-5 * time.Minute)
	header := events.Header{Job: "report", Tick: tick, At: tick.Add(97 * time.Second)}
	if err := w.Publish(t.Context(), events.RunEnded{Header: header, Began: tick, Outcome: "completed"}); err != nil {
		t.Fatal(err)
	}
	w.want(exitOK, "history report")
	shown, _, _ := strings.Cut(strings.Split(w.out, "\n")[1], "  ")
	if code := w.solotick("why", "report", "--json", "--at", shown); code != exitOK || !strings.Contains(w.out, tick.Format(time.RFC3339)) {
		t.Errorf("--at %q: exit code %d: %s%s", shown, code, w.out, w.err)
	}
}
