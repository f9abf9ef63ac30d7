package cli

import (
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/toolkit/show"
)

// A time without a date, such as 02:00, can mean yesterday, so the output must show the date.
func TestOutputIncludesResolvedDate(t *testing.T) {
	digest := report
	digest.Name = "digest"
	digest.TimeZone = "Asia/Tokyo" // without daylight saving time, each time of day occurs once
	w := newWorld(t, digest)
	zone, err := time.LoadLocation(digest.TimeZone)
	if err != nil {
		t.Fatal(err)
	}
	w.want(exitOK, "run digest --tick "+minute().Format(time.RFC3339))
	ahead := minute().Add(time.Hour)
	yesterday := func(in *time.Location) (short, whole string) {
		at := ahead.In(in).AddDate(0, 0, -1)
		return at.Format("15:04"), show.Moment(at, in)
	}
	short, whole := yesterday(zone)
	w.want(exitFailed, "run digest --tick "+short, whole, "newer tick", "--force")
	w.want(exitCannotRun, "run digest --force --tick "+short, "the tick of "+whole, "--yes")
	w.want(exitOK, "run digest --force --yes --tick "+short, whole, "completed")
	w.want(exitOK, "why digest --at "+short, whole)
	w.want(exitOK, "pause digest --reason x --until "+short, "until "+show.Moment(ahead, zone))
	short, whole = yesterday(time.Local)
	w.want(exitOK, "--table locks exec digest --tick "+short+" -- true", whole, "not run")
	short, whole = yesterday(time.UTC)
	w.wantGolden("empty history", exitOK, "history sweeper --from "+short, whole)
}

// The other tests run in UTC.
func TestOutputIncludesLocalTime(t *testing.T) {
	newWorld(t)
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}

	for zone, want := range map[string]string{
		"Asia/Kolkata":     "2099-01-10 04:00 UTC (09:30 IST)",
		"Pacific/Honolulu": "2099-01-10 04:00 UTC (2099-01-09 18:00 HST)",
	} {
		pause := exec.CommandContext(t.Context(), self, "--stack", testStack, "pause", "sweeper", "--reason", "x", "--replace", "--until", "2099-01-10T04:00Z")
		pause.Env = append(os.Environ(), asCommand+"=yes", "TZ="+zone)
		if out, err := pause.CombinedOutput(); err != nil || !strings.Contains(string(out), want) {
			t.Errorf("%s: got %v, want %q in:\n%s", zone, err, want, out)
		}
	}
}
